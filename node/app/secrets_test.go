package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// A secret reaches the device by every way, and no answer of the API has it.
func TestSecretsAreShownNowhere(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	d, secret := n.device(t, "meter"), lwm2m.NewPath(11, 0, 6)
	id := n.object(t, d).ID
	call := func(status int, method, path, body string) string {
		t.Helper()
		return string(must[apptest.Reply](t)(n.api.Expect(status, method, path, body)).Body)
	}
	arrives := func(want string, prod func() error) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			if got := d.Value(secret).String(); got != want {
				return fmt.Errorf("the device has %q, want %q: %w", got, want, prod())
			}
			return nil
		}))
	}
	wait := func() error { return nil }
	device := platform.DevicesPath + "/" + id.String()
	call(http.StatusOK, http.MethodPut, device+"/messages", `{"recording":true}`)

	op := n.run(t, id, "write /11/0/6 hunter1\nobserve /11/0/6\ncoap {\"method\":\"get\",\"uri\":\"/11/0\"}")
	arrives("hunter1", wait)
	if !strings.HasPrefix(op.Text, "write /11/0/6 ********\n") || !strings.Contains(op.Result, "/11/0/6 Secret: ********") {
		t.Errorf("%+v", op)
	}
	check(t, d.Notify(secret))
	if _, err := d.Send(lwm2m.Node{Path: lwm2m.NewPath(24, 0, 8), Value: lwm2m.Opaque([]byte("hunter2"))}); err != nil {
		t.Fatal(err)
	}
	blanked := `{"c8y_Command":{"text":"write /11/0/6 ********"}`
	n.refused(t, http.StatusUnprocessableEntity, "enter the secret again", http.MethodPost, platform.OperationsPath, blanked+`,"deviceId":"`+id.String()+`"}`)
	one := platform.OperationsPath + "/" + op.ID.String()
	call(http.StatusOK, http.MethodPut, one, call(http.StatusOK, http.MethodGet, one, ""))

	// A bulk operation keeps its secret when a client sends back what it read.
	bulk := `{"filter":"*","operationPrototype":`
	n.refused(t, http.StatusUnprocessableEntity, "enter the secret again", http.MethodPost, platform.BulkOperationsPath, bulk+blanked+`}}`)
	call(http.StatusCreated, http.MethodPost, platform.BulkOperationsPath, bulk+`{"c8y_Command":{"text":"write /11/0/6 hunter3\nread /9"}},"startDate":"2999-01-01T00:00:00Z"}`)
	shown := `"operationPrototype":{"c8y_Command":{"text":"write /11/0/6 ********\nread /9"}}`
	call(http.StatusOK, http.MethodPut, platform.BulkOperationAddress(1), `{"startDate":"2020-01-01T00:00:00Z",`+shown+`}`)
	arrives("hunter3", wait)
	check(t, apptest.Eventually(func() error {
		if got := call(http.StatusOK, http.MethodGet, platform.BulkOperationAddress(1), ""); !strings.Contains(got, `"generalStatus":"FAILED"`) {
			return fmt.Errorf("%s", got)
		}
		return nil
	}))
	d.Set(secret, lwm2m.String("lost"))
	call(http.StatusCreated, http.MethodPost, platform.BulkOperationsPath, `{"failedParentId":1,`+shown+`}`)
	arrives("hunter3", wait)

	// So do the commands after registration.
	call(http.StatusOK, http.MethodPut, platform.PostOperationsPath, `{"text":"write /11/0/6 hunter4"}`)
	call(http.StatusOK, http.MethodPut, platform.PostOperationsPath, `{"text":"read /3/0/0\nwrite /11/0/6 ********"}`)
	n.refused(t, http.StatusUnprocessableEntity, "enter the secret again", http.MethodPut, platform.PostOperationsPath, `{"text":"write /11/1/6 ********"}`)
	arrives("hunter4", func() error { return d.Register() })

	call(http.StatusNoContent, http.MethodDelete, one, "")
	for _, path := range []string{
		platform.OperationsPath + "?pageSize=100", platform.BulkOperationsPath, platform.BulkOperationAddress(1) + "/devices", platform.PostOperationsPath,
		device + "/values", device + "/messages", device + "/messages.pcapng", platform.EventsPath, platform.AlarmsPath, platform.AuditPath + "?pageSize=100",
	} {
		if got := call(http.StatusOK, http.MethodGet, path, ""); strings.Contains(got, "hunter") || strings.Contains(got, "68756e746572") {
			t.Errorf("%s shows %s", path, got)
		}
	}
}

// The secrets of an uploaded definition stay hidden when it is deleted.
func TestSecretsOutliveTheirDefinition(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	id := n.object(t, n.device(t, "meter")).ID
	call := func(status int, method, path, body string) string {
		t.Helper()
		return string(must[apptest.Reply](t)(n.api.Expect(status, method, path, body)).Body)
	}
	const write, blanked = "write /33000/0/0 hunter1", "write /33000/0/0 ********"
	shows := func(want string) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			if got := call(http.StatusOK, http.MethodPost, platform.CommandsPath, `{"text":"`+write+`"}`); !strings.Contains(got, want) {
				return fmt.Errorf("the definitions in force show %s", got)
			}
			return nil
		}))
	}
	password := model.Resource{Name: "Password", Type: lwm2m.KindString, Operations: model.Read | model.Write}
	file := model.AppendDDF(nil, []*model.Object{{ID: 33000, Name: "Login", Version: lwm2m.V1_0, LwM2MVersion: lwm2m.V1_0, Resources: []model.Resource{password}}})
	call(http.StatusCreated, http.MethodPost, api.ProtocolsPath, string(file))
	shows(blanked)
	n.run(t, id, write)
	call(http.StatusCreated, http.MethodPost, platform.BulkOperationsPath, `{"filter":"*","operationPrototype":{"c8y_Command":{"text":"`+write+`"}},"startDate":"2999-01-01T00:00:00Z"}`)
	call(http.StatusOK, http.MethodPut, platform.PostOperationsPath, `{"text":"`+write+`"}`)

	call(http.StatusNoContent, http.MethodDelete, api.ProtocolsPath+"/33000", "")
	shows(blanked)
	password.Name = "Greeting"
	file = model.AppendDDF(nil, []*model.Object{{ID: 33000, Name: "Login", Version: lwm2m.V1_0, LwM2MVersion: lwm2m.V1_0, Resources: []model.Resource{password}}})
	n.refused(t, http.StatusConflict, "reveal-secrets", http.MethodPost, api.ProtocolsPath, string(file))
	must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, api.ProtocolsPath, string(file), platform.ConfirmHeader, "reveal-secrets"))
	call(http.StatusNoContent, http.MethodDelete, api.ProtocolsPath+"/33000", "")
	shows(write)
	call(http.StatusOK, http.MethodPut, platform.BulkOperationAddress(1), `{"note":"later"}`)
	call(http.StatusOK, http.MethodPut, platform.PostOperationsPath, `{"text":"read /3/0/0\n`+blanked+`"}`)
	n.refused(t, http.StatusUnprocessableEntity, "enter the secret again", http.MethodPost, platform.OperationsPath, `{"c8y_Command":{"text":"`+blanked+`"},"deviceId":"`+id.String()+`"}`)
	for _, path := range []string{platform.OperationsPath, platform.BulkOperationsPath, platform.PostOperationsPath, platform.AuditPath} {
		if got := call(http.StatusOK, http.MethodGet, path+"?pageSize=100", ""); strings.Contains(got, "hunter") || !strings.Contains(got, blanked) {
			t.Errorf("%s shows %s", path, got)
		}
	}
}

// Who may not use a route has its effect by no other one.
func TestRightsHoldOnEveryWay(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	expect := func(api *apptest.API, status int, method, path, body string, header ...string) string {
		t.Helper()
		return string(must[apptest.Reply](t)(api.Expect(status, method, path, body, header...)).Body)
	}
	expect(n.api, http.StatusCreated, http.MethodPost, "/user/management/users", `{"userName":"otto","password":"a long password 1","accessRoles":["operator"]}`)
	operator := n.api.As("management/otto", "a long password 1")
	id := textOf(t, expect(n.api, http.StatusCreated, http.MethodPost, platform.RegistrationsPath,
		`{"endpointId":"meter","securityMode":"PSK","lwm2mPskId":"meter","lwm2mPskKey":"5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5b","lwm2mRequestTimeout":30000}`), "id")

	command := func(text string) string {
		return `{"deviceId":"` + n.connector(t).ID.String() + `","c8y_Command":{"text":"` + text + `"}}`
	}
	for _, text := range []string{`help\nCLEANUPclusterTenantObjectsForEndpoint meter`, "invalidateRegistrationsForEndpoint meter", "migrateLwm2mDevices"} {
		expect(operator, http.StatusForbidden, http.MethodPost, platform.OperationsPath, command(text))
	}
	expect(operator, http.StatusCreated, http.MethodPost, platform.OperationsPath, command("help"))

	object := platform.ObjectsPath + "/" + id
	for _, change := range []string{`{"fwUpdateURL":"http://example.com/a"}`, `{"lwm2mRequestTimeout":null}`, `{"fwResetStateMachineOnStart":false}`} {
		expect(operator, http.StatusForbidden, http.MethodPut, object, change)
	}
	expect(operator, http.StatusOK, http.MethodPut, object, expect(operator, http.StatusOK, http.MethodGet, object, ""))
	expect(operator, http.StatusOK, http.MethodPut, object, `{"name":"Cellar","site":"north"}`)

	token := textOf(t, expect(n.api, http.StatusCreated, http.MethodPost, "/service/lwm2m-agent/tokens", `{"label":"settings","permissions":["device:admin"]}`), "token")
	for change, status := range map[string]int{
		`{"lwm2mPskKey":"6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6c"}`:   http.StatusForbidden,
		`{"securityMode":"NO_SEC"}`:                            http.StatusForbidden,
		`{"securityMode":"PSK","lwm2mRequestTimeout":"40000"}`: http.StatusOK,
	} {
		expect(n.api, status, http.MethodPut, platform.RegistrationAddress(id), change, "Authorization", "Bearer "+token)
	}

	expect(n.api, http.StatusCreated, http.MethodPost, platform.OperationsPath, command("cleanupClusterTenantObjectsForEndpoint meter"))
	check(t, apptest.Eventually(func() error {
		if log := expect(n.api, http.StatusOK, http.MethodGet, platform.AuditPath+"?activity=device.released", ""); !strings.Contains(log, "/meter/release") {
			return fmt.Errorf("the audit has %s", log)
		}
		return nil
	}))
}
