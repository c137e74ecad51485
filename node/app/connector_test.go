package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// connector is the connector device of the tenant that the API is logged in to.
func (n node) connector(t testing.TB) platform.ManagedObject {
	t.Helper()
	var found []platform.ManagedObject
	check(t, apptest.Eventually(func() error {
		found = nil
		err := n.api.Each(platform.ObjectsPath+"?fragmentType=com_cumulocity_model_Agent", platform.ManagedObjects, func(item []byte) error {
			m, err := apptest.DecodeObject(item)
			found = append(found, m)
			return err
		})
		if err == nil && len(found) != 1 {
			err = fmt.Errorf("%d connector devices", len(found))
		}
		return err
	}))
	return found[0]
}

// command runs a command of a device to its end.
func (n node) command(t testing.TB, device ids.Object, text string) platform.Operation {
	t.Helper()
	op := must[platform.Operation](t)(n.api.Submit(device, text, ""))
	return must[platform.Operation](t)(n.api.Ended(op.ID))
}

// TestConnectorDevice: it is there by itself and stays, and does what its shell says.
func TestConnectorDevice(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	c := n.connector(t)
	address := platform.ObjectsPath + "/" + c.ID.String()
	n.refused(t, http.StatusConflict, "connector device", http.MethodDelete, address, "")
	for _, part := range []string{"c8y_IsDevice", "c8y_SupportedOperations"} {
		if !c.Has(part) {
			t.Errorf("it has no %s", part)
		}
	}

	d := n.device(t, "meter")
	m := n.object(t, d)
	for _, tc := range []struct {
		text   string
		status platform.Status
		result string
	}{
		{"help", platform.Successful, "migrateLwm2mDevices [ID,ID...]"},
		{"migrateLwm2mDevices", platform.Successful, "nothing to do"},
		{"migrateLwm2mDevices -d " + m.ID.String(), platform.Successful, "1 current"},
		{"migrateLwm2mDevices -sr 12345", platform.Failed, "There is no managed object with ID 12345."},
		{"invalidateRegistrationById AAAAAAAAAAAA\nhelp", platform.Failed, "There is no registration with the ID AAAAAAAAAAAA."},
		{"invalidateRegistrationsForEndpoint meter", platform.Successful, "must register again"},
		{"cleanupClusterTenantObjectsForEndpoint nobody", platform.Successful, "nothing to clean up"},
		{"cleanupClusterTenantObjectsForEndpoint meter", platform.Successful, "The endpoint name can be used again"},
	} {
		if op := n.command(t, c.ID, tc.text); op.Status != tc.status || !strings.Contains(op.Result, tc.result) || op.DeviceName != c.Name {
			t.Errorf("%s: %s %q %q %s", tc.text, op.Status, op.Result, op.Failure, op.DeviceName)
		}
	}
	body := string(platform.NewOperation{Device: c.ID, Text: "help\nread /3"}.Append(nil))
	n.refused(t, http.StatusUnprocessableEntity, "line 2, column 1: expected one of help", http.MethodPost, platform.OperationsPath, body)

	page := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.OperationsPath+"?pageSize=100&deviceId="+c.ID.String(), ""))
	list := must[apptest.Page](t)(apptest.DecodePage(page.Body, platform.Operations))
	if len(list.Items) != 8 {
		t.Errorf("%d operations are listed", len(list.Items))
	}
	first := must[platform.Operation](t)(platform.ParseOperation(list.Items[0]))
	must[apptest.Reply](t)(n.api.Expect(http.StatusNoContent, http.MethodDelete, platform.OperationsPath+"/"+first.ID.String(), ""))
	n.refused(t, http.StatusNotFound, "", http.MethodGet, platform.OperationsPath+"/"+first.ID.String(), "")
}

func TestInvalidateEndsOnlyTheRegistrationOfThatID(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	c, d := n.connector(t), n.device(t, "meter")
	id, former := n.object(t, d).ID, d.Location
	check(t, d.Register())
	isRegistered := func() bool {
		body := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.ObjectsPath+"/"+id.String(), "")).Body
		return strings.Contains(string(body), `"registered":true`)
	}
	if op := n.command(t, c.ID, "invalidateRegistrationById /"+former); op.Status != platform.Failed || !strings.Contains(op.Result, "no registration") || !isRegistered() {
		t.Errorf("with the former ID: %s %q", op.Status, op.Result)
	}
	if op := n.command(t, c.ID, "invalidateRegistrationById /"+d.Location); op.Status != platform.Successful || isRegistered() {
		t.Errorf("with the present ID: %s %q", op.Status, op.Result)
	}
}

// TestCancelledFile: what is done stays, and the rest is not begun.
func TestCancelledFile(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	reply := must[apptest.Reply](t)(n.api.Expect(http.StatusAccepted, http.MethodPost, bulkPath, bulkFile(50_000)))
	op := must[platform.Operation](t)(platform.ParseOperation(reply.Body))
	for !strings.Contains(op.Result, "created") {
		op = must[platform.Operation](t)(n.api.Operation(op.ID))
	}
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPut, platform.OperationsPath+"/"+op.ID.String(), `{"status":"FAILED"}`))
	ended := n.ended(t, op.ID)
	told := n.outcomes(t, ended)
	if ended.Failure != "cancelled" || len(told) == 0 || len(told) > 49_000 {
		t.Errorf("%s %q with %d outcomes", ended.Status, ended.Failure, len(told))
	}
	if again := n.upload(t, http.MethodPost, "", bulkFile(10)); again.Result != "9 duplicate" && !strings.Contains(again.Result, "duplicate") {
		t.Errorf("the next file: %s", again.Result)
	}
}

// TestUploads: what a file may be, and what is answered to others.
func TestUploads(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	const form = "--x\r\nContent-Disposition: form-data; name=\"object\"\r\n\r\n{}\r\n--x\r\nContent-Disposition: form-data; name=\"file\"; filename=\"m.csv\"\r\n\r\nID;securityMode\nformed;NO_SEC\n\r\n--x--\r\n"
	reply := must[apptest.Reply](t)(n.api.Expect(http.StatusAccepted, http.MethodPost, bulkPath, form, "Content-Type", "multipart/form-data; boundary=x"))
	op := n.ended(t, must[platform.Operation](t)(platform.ParseOperation(reply.Body)).ID)
	if op.Status != platform.Successful || op.Result != "1 created" || !strings.Contains(op.Text, "m.csv") || !strings.HasSuffix(reply.Header.Get("Location"), op.ID.String()) {
		t.Errorf("%+v, %v", op, reply.Header)
	}
	if op = n.upload(t, http.MethodPost, "", "ID;securityMode;PATH\ng1;NO_SEC;plant/hall\ng2;NO_SEC;plant/hall\ng3;NO_SEC;plant\n"); op.Result != "3 created" {
		t.Errorf("%+v", op)
	}
	if page, names := n.page(t, platform.ObjectsPath+"?type=c8y_DeviceGroup"); len(names) != 1 {
		t.Errorf("groups %q, %+v", names, page)
	}
	n.upload(t, http.MethodDelete, "", "ID\ng1\ng2\ng3\n")
	if op = n.upload(t, http.MethodPost, "?format=leshan", `[{"endpoint":"moved","tls":{"mode":"psk","details":{"identity":"i","key":"01"}}},{"endpoint":"x","tls":{"mode":"other"}}]`); op.Result != "1 created, 1 error" {
		t.Errorf("%+v", op)
	}
	if op = n.upload(t, http.MethodPost, "?format=wakaama", "[Server]\nid=1\nuri=coap://h\nsecurity=NoSec\n[Endpoint]\nName=waked\nServer=1\n"); op.Result != "1 created" {
		t.Errorf("%+v", op)
	}
	if op = n.upload(t, http.MethodPost, "?format=leshan", "no store"); op.Status != platform.Failed || !strings.Contains(op.Failure, "neither JSON nor") {
		t.Errorf("%+v", op)
	}
	n.refused(t, http.StatusUnprocessableEntity, "contains no known column", http.MethodPost, bulkPath, "a;b\n")
	n.refused(t, http.StatusUnprocessableEntity, "empty", http.MethodPost, bulkPath+"?format=leshan", "")
	n.refused(t, http.StatusBadRequest, "must be xlsx, csv, leshan or wakaama", http.MethodPost, bulkPath+"?format=xml", "a")
	n.refused(t, http.StatusRequestEntityTooLarge, "the limit of 10000000 bytes", http.MethodPost, bulkPath, "ID;securityMode\n"+strings.Repeat("x", 10_000_000))
	n.refused(t, http.StatusNotFound, "no results", http.MethodGet, bulkPath+"/5/results", "")

	for _, keys := range []bool{false, true} {
		file := string(must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, fmt.Sprintf("%s?keys=%v", bulkPath, keys), "")).Body)
		if lines := strings.Count(file, "\r\n"); lines != 4 || strings.Contains(file, ";i;01;") != keys {
			t.Errorf("%d lines: %s", lines, file)
		}
		if !keys {
			continue
		}
		n.upload(t, http.MethodDelete, "", file)
		if op := n.upload(t, http.MethodPost, "", file); op.Result != "3 created" {
			t.Errorf("what was exported is imported: %s", op.Result)
		}
	}
}

// TestDevicesByFile: `dormouse devices` sends a file and prints what is not done, and what
// it exports it can import.
func TestDevicesByFile(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := func(status int, in string, args ...string) (out string) {
		t.Helper()
		var printed, told strings.Builder
		got := cli.Run("devices", args, cli.System{In: strings.NewReader(in), Out: &printed, Err: &told, Getenv: func(name string) string {
			return map[string]string{cli.APIVariable: n.api.Base, cli.PasswordVariable: apptest.AdminPassword}[name]
		}})
		if got != status {
			t.Errorf("devices %q: status %d, want %d: %s%s", args, got, status, &printed, &told)
		}
		return printed.String()
	}
	if out := run(cli.Failed, "ID;securityMode\na;NO_SEC\nb;OSCORE\n", "import", "-"); !strings.HasPrefix(out, "line 3: b error: securityMode ") || !strings.Contains(out, "PSK_GENERATED") {
		t.Error(out)
	}
	run(cli.Done, `[{"endpoint":"c","tls":{"mode":"psk","details":{"identity":"i","key":"0a"}}}]`, "import", "-", "--format", "leshan")
	file := run(cli.Done, "", "export", "--keys")
	run(cli.Done, file, "remove-all", "-")
	run(cli.Done, file, "import", "-")
	run(cli.Failed, "a;b", "import", "-")
	run(cli.Failed, "", "import", t.TempDir()+"/none")
}

// TestFilesAtAnyNode: whatever node gets a file, the one that leads the connector device
// works it off, and every node has its results.
func TestFilesAtAnyNode(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	first := start(t, memberOf(t.TempDir(), "a"), app.Options{})
	nodes := []node{first, start(t, memberOf(t.TempDir(), "b", first.ClusterAddress().String()), app.Options{})}
	awaitBalance(t, nodes)
	for i, n := range nodes {
		file := strings.ReplaceAll(bulkFile(99), "urn:dev:os:4200", fmt.Sprint("node", i))
		file = strings.ReplaceAll(strings.ReplaceAll(file, "meter-", fmt.Sprint("meter", i, "-")), "first;", fmt.Sprint("first", i, ";"))
		op := n.upload(t, http.MethodPost, "", file)
		if told := nodes[1-i].outcomes(t, op); op.Result != "98 created" || len(told) != 98 {
			t.Errorf("node %d: %s, %d outcomes at the other one", i, op.Result, len(told))
		}
		if op := n.command(t, n.connector(t).ID, "migrateLwm2mDevices\ninvalidateRegistrationsForEndpoint nobody"); op.Status != platform.Failed || !strings.Contains(op.Result, "nothing to do") {
			t.Errorf("node %d: %+v", i, op)
		}
	}
}
