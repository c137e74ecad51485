package interop

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

// stamps are members that a client writes back and that are the server's own, whatever a body
// says of them; secrets show nowhere.
var stamps = []string{"id", "self", "creationTime", "lastUpdated", "lastPasswordChange", "passwordStrength", "password", "adminPass", "lwm2mPskKey", "newPassword"}

// bodies are the requests that take a JSON object, each with the members that the platform
// and its client know, and one that nobody does.
var bodies = []struct {
	name, method, path, body string
	shown                    string // where the answer of the next GET is; "": where the answer says
	members                  string // names and values
}{
	{"settings of oneself", "PUT", "/user/currentUser", `{}`, "/user/currentUser", users},
	{"a user", "PUT", "/user/management/users/ann", `{}`, "/user/management/users/ann", users},
	{"a new user", "POST", "/user/management/users", `{"userName":"new%d","password":"a word that nobody guesses"}`, "", users},
	{"a tenant", "PUT", "/tenant/tenants/acme", `{}`, "/tenant/tenants/acme", tenants},
	{"a new tenant", "POST", "/tenant/tenants", `{"id":"new%d"}`, "", tenants},
	{"an object", "PUT", "/inventory/managedObjects/{thing}", `{}`, "/inventory/managedObjects/{thing}", objects},
	{"a new object", "POST", "/inventory/managedObjects", `{}`, "", objects},
	{"a device", "PUT", "/inventory/managedObjects/{device}", `{}`, "/inventory/managedObjects/{device}", objects},
	{"a file", "PUT", "/inventory/managedObjects/{file}", `{}`, "/inventory/managedObjects/{file}", objects},
	{"an external ID", "POST", "/identity/globalIds/{thing}/externalIds", `{"type":"t","externalId":"e%d"}`, "", `{"strange":1}`},
	{"an operation", "POST", "/devicecontrol/operations", `{"deviceId":"{device}","c8y_Command":{"text":"read /3"}}`, "", operations},
	{"a restart", "POST", "/devicecontrol/operations", `{"deviceId":"{device}","c8y_Restart":{}}`, "", operations},
	{"an operation of an agent", "POST", "/devicecontrol/operations", `{"deviceId":"{thing}","c8y_Relay":{"relayState":"OPEN"}}`, "", operations},
	{"what became of an operation", "PUT", "/devicecontrol/operations/{operation}", `{"status":"PENDING"}`, "/devicecontrol/operations/{operation}", operations},
	{"what an agent says", "PUT", "/devicecontrol/operations/{kept}", `{"status":"EXECUTING"}`, "/devicecontrol/operations/{kept}", operations},
	{"a key", "PUT", "/service/lwm2m-agent/credentials/keyed", `{"lwm2mPskId":"one","lwm2mPskKey":"00010203"}`, "/service/lwm2m-agent/credentials/keyed", `{"strange":1,"endpointId":"keyed","lwm2mPskId":"two"}`},
	{"a token", "POST", "/service/lwm2m-agent/tokens", `{}`, "answer", `{"strange":1,"label":"l","permissions":["inventory:read"],"userName":"ann"}`},
	{"suspension", "PUT", "/service/lwm2m-agent/devices/{device}/suspension", `{"suspended":false}`, "answer", `{"strange":1}`},
}

const (
	users = `{"userName":"ann","displayName":"D","firstName":"F","lastName":"L","email":"a@example.org","phone":"1","enabled":true,"customProperties":{"columns":["a"],"language":"de"},
		"shouldResetPassword":true,"sendPasswordResetEmail":true,"twoFactorAuthenticationEnabled":true,"supportUserEnabled":true,"newsletter":true,"owner":"o","delegatedBy":"d",
		"applications":[{"id":"1"}],"groups":{"references":[{"group":{"id":3}}]},"roles":{"references":[{"role":{"id":"ROLE_X"}}]},"devicePermissions":{"1":["*:*"]},"strange":1}`
	tenants = `{"domain":"acme.example.org","company":"C","contactName":"N","contactPhone":"1","adminName":"boss","adminEmail":"a@example.org","status":"SUSPENDED","parent":"other",
		"allowCreateTenants":true,"storageLimitPerDevice":5,"tenantPolicyId":"5","sendPasswordResetEmail":true,"customProperties":{"quotas":{"devices":5,"operations":0,"storedBytes":0,"requestsPerSecond":0},"x":1},
		"applications":{"references":[{"application":{"id":"1"}}]},"strange":1}`
	objects = `{"name":"N","type":"T","owner":"O","c8y_Notes":"x","strange":1,"c8y_IsBinary":{},"contentType":"text/html","length":5,"lwm2mEndpoint":"else","c8y_IsDevice":{"x":1},
		"c8y_SupportedOperations":["c8y_X"],"c8y_Availability":{"status":"X"},"c8y_Connection":{"status":"X"},"c8y_LwM2MRegistration":{},"c8y_RequiredAvailability":{"responseInterval":5}}`
	operations = `{"description":"D","deliveryType":"SMS","retry":true,"bulkOperationId":5,"profileId":"5","strange":1,"c8y_Notes":{"a":1},"c8y_Firmware":{"name":"n","version":"1","url":"u"}}`
)

// What a node acknowledges it has: each member of a request is in the answer of the next GET,
// or refused by its name.
func TestWhatIsAcknowledgedIsKept(t *testing.T) {
	suite.Integration(t)
	n := start(t)
	must := func(status int, method, path, body string) map[string]json.RawMessage {
		t.Helper()
		r, err := n.Expect(status, method, path, body)
		if err != nil {
			t.Fatal(err)
		}
		return membersOf(t, r.Body)
	}
	text := func(raw json.RawMessage) string { return strings.Trim(string(raw), `"`) }
	must(201, "POST", "/user/management/users", `{"userName":"ann","password":"a word that nobody guesses"}`)
	must(201, "POST", "/tenant/tenants", `{"id":"acme"}`)
	must(201, "POST", "/service/lwm2m-agent/credentials", `{"endpointId":"keyed","lwm2mPskId":"one","lwm2mPskKey":"00010203"}`)
	device := text(must(201, "POST", "/service/lwm2m-agent/deviceRegistration", `{"endpointId":"meter","securityMode":"NO_SEC"}`)["id"])
	thing := text(must(201, "POST", "/inventory/managedObjects", `{"name":"relay","c8y_IsDevice":{}}`)["id"])
	const form = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"f\"\r\nContent-Type: text/plain\r\n\r\nbytes\r\n--b--\r\n"
	file, err := n.Expect(201, "POST", "/inventory/binaries", form, "Content-Type", "multipart/form-data; boundary=b")
	if err != nil {
		t.Fatal(err)
	}
	fill := strings.NewReplacer("{device}", device, "{thing}", thing, "{file}", text(membersOf(t, file.Body)["id"]),
		"{operation}", text(must(201, "POST", "/devicecontrol/operations", `{"deviceId":"`+device+`","c8y_Command":{"text":"read /3"}}`)["id"]),
		"{kept}", text(must(201, "POST", "/devicecontrol/operations", `{"deviceId":"`+thing+`","c8y_Relay":{}}`)["id"]))
	serial := 0
	for _, b := range bodies {
		said := membersOf(t, []byte(b.members))
		for _, name := range slices.Sorted(maps.Keys(said)) {
			body := b.body
			if serial++; strings.Contains(body, "%d") {
				body = fmt.Sprintf(body, serial)
			}
			request := membersOf(t, []byte(fill.Replace(body)))
			request[name] = said[name]
			whole, err := json.Marshal(request)
			if err != nil {
				t.Fatal(err)
			}
			check(t, n.API, b.name+", "+name, b.method, fill.Replace(b.path), fill.Replace(b.shown), name, string(whole))
		}
	}
}

// check sends one body, and looks for one member of it.
func check(t *testing.T, api *apptest.API, what, method, path, shown, name, body string) {
	t.Helper()
	r, err := api.Do(method, path, body)
	if err != nil {
		t.Fatal(err)
	}
	if r.Status >= 400 {
		if r.Status >= 500 || !strings.Contains(string(r.Body), name) && name != "adminName" && name != "userName" {
			t.Errorf("%s: refused without its name: %d %s", what, r.Status, r.Body)
		}
		return
	}
	if shown == "" {
		shown = r.Header.Get("Location")
	}
	if shown != "answer" {
		if r, err = api.Expect(http.StatusOK, "GET", shown, ""); err != nil {
			t.Errorf("%s: %v", what, err)
			return
		}
	}
	if slices.Contains(stamps, name) {
		return
	}
	var want, got any
	if json.Unmarshal(membersOf(t, []byte(body))[name], &want) != nil || json.Unmarshal(membersOf(t, r.Body)[name], &got) != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s: acknowledged, and shown as %v, not %v", what, got, want)
	}
}

func membersOf(t *testing.T, body []byte) (m map[string]json.RawMessage) {
	t.Helper()
	if err := json.Unmarshal(body, &m); err != nil {
		t.Fatalf("%v: %s", err, body)
	}
	return m
}
