package app_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// metersWithAttributes is a file as a German spreadsheet saves it, in Windows-1252.
const metersWithAttributes = "Endpoint ID;securityMode;attr.address;Attr.Customer;latitude;longitude\r\n" +
	"n1;NO_SEC;Hafenstra\xdfe 12;004711;53,5438;9,9661\r\n" +
	"n2;NO_SEC;=Deich 3;009;;\r\n" +
	"s1;NO_SEC;;;-33,5;-70\r\n"

// wantFound checks the names of the devices that a search filter finds, in order.
func (n node) wantFound(t *testing.T, typed, want string) {
	t.Helper()
	var names []string
	for cursor := ""; ; {
		found := must[api.Found](t)(n.find(typed, cursor))
		for _, d := range found.Devices {
			names = append(names, d.Name)
		}
		if cursor = found.Cursor; cursor == "" {
			break
		}
	}
	if got := strings.Join(names, " "); got != want {
		t.Errorf("%s finds %q, want %q", typed, got, want)
	}
}

// deviceWithAttributes returns the device with the given name as the search shows it.
func (n node) deviceWithAttributes(t *testing.T, name string) api.FoundDevice {
	t.Helper()
	n.wantFound(t, name, name)
	path := platform.DevicesPath + "?withAttributes=true&q=" + url.QueryEscape(name)
	var found api.Found
	check(t, json.Unmarshal(must[apptest.Reply](t)(n.api.Expect(200, "GET", path, "")).Body, &found))
	return found.Devices[0]
}

// wantDetails checks the attributes and the position of the device with the given name.
func (n node) wantDetails(t *testing.T, name, want string) {
	t.Helper()
	d := n.deviceWithAttributes(t, name)
	if got := fmt.Sprint(d.Attributes, " ", d.Position); got != want {
		t.Errorf("%s has %s, want %s", name, got, want)
	}
}

// runCommand runs a command of the program as the administrator, and returns its output.
func (n node) runCommand(t *testing.T, args ...string) string {
	t.Helper()
	env := map[string]string{cli.APIVariable: n.api.Base, cli.PasswordVariable: n.api.Password}
	var out strings.Builder
	system := cli.System{Out: &out, Err: &out, Getenv: func(name string) string { return env[name] }}
	if status := cli.Run(args[0], args[1:], system); status != cli.Done {
		t.Fatalf("dormouse %q ends with status %d: %s", args, status, &out)
	}
	return out.String()
}

func TestAttributesAreImportedFoundAndExported(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	dry := must[apptest.Reply](t)(n.api.Expect(200, "POST", bulkPath+"?dryRun=true&encoding=windows-1252", metersWithAttributes))
	if want := `"attr.address","attr.customer","latitude","longitude"],"lines":3`; !strings.Contains(string(dry.Body), want) {
		t.Errorf("the dry run gives %s", dry.Body)
	}
	op := n.upload(t, "POST", "?encoding=windows-1252", metersWithAttributes)
	if !strings.HasPrefix(op.Result, "3 created") {
		t.Fatal(op.Result, n.outcomes(t, op))
	}
	for typed, want := range map[string]string{
		"attr.customer:0047*": "n1", "attr.customer:4711": "", "attr:straße attr:12": "n1", "-attr.address:*": "s1",
		"hafen": "", "sort:attr.customer": "n2 n1 s1", "sort:-attr.customer": "n1 n2 s1",
	} {
		n.wantFound(t, typed, want)
	}
	shown := n.runCommand(t, "devices", "show", "n1") + n.runCommand(t, "devices", "find", "attr.customer:*")
	for _, want := range []string{
		"dormouse_Attributes:\n  address: \"Hafenstraße 12\"\n  customer: \"004711\"\n",
		"c8y_Position:\n  lat: 53.5438\n  lng: 9.9661\n", "ATTR.CUSTOMER", " 009\n",
	} {
		if !strings.Contains(shown, want) {
			t.Errorf("the commands do not print %s: %s", want, shown)
		}
	}

	exported := n.runCommand(t, "devices", "export")
	if !strings.Contains(exported, ";guarded against formulas;'=Deich 3;009;;") {
		t.Errorf("the export is %s", exported)
	}
	if op := n.upload(t, "POST", "?update=true", exported); op.Result != "3 duplicate" {
		t.Errorf("importing the export gives %s, %v", op.Result, n.outcomes(t, op))
	}
	other := start(t, settings(t.TempDir()), app.Options{})
	other.upload(t, "POST", "", exported)
	other.wantDetails(t, "n1", "map[address:Hafenstraße 12 customer:004711] &{53.5438 9.9661}")
	other.wantDetails(t, "n2", "map[address:=Deich 3 customer:009] <nil>")
	other.wantDetails(t, "s1", "map[] &{-33.5 -70}")
}

func TestSecondImportOfAttributes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	n.upload(t, "POST", "?encoding=windows-1252", metersWithAttributes)
	n.device(t, "unconfigured")
	const header = "ID;securityMode;NAME;attr.customer;attr.floor;latitude;longitude\n"
	for _, step := range []struct{ query, line, outcome string }{
		{"", "n1;NO_SEC;;0815;;1;2", "duplicate endpoint id is already registered, and differs: attr.customer, latitude, longitude"},
		{"?update=true", "n1;;;;;;", "duplicate endpoint id is already registered"},
		{"?update=true", "n1;;renamed;4711;;;", "error attr.customer lacks the leading zeros"},
		{"?update=true", "n1;;;;2;;", "updated changed: attr.floor"},
		{"?update=true", "n2;;n2 renamed;;;1;2", "updated changed: NAME, latitude, longitude"},
		{"?update=true", "unconfigured;;;07;;;", "updated changed: attr.customer"},
		{"?update=true", "nowhere;;;07;;;", "error securityMode is missing"},
	} {
		outcome := n.outcomes(t, n.upload(t, "POST", step.query, header+step.line))[2]
		if got := strings.Join(strings.Fields(strings.Join(outcome[1:], " ")), " "); !strings.HasPrefix(got, step.outcome) {
			t.Errorf("%s%s: %s, want %s", step.line, step.query, got, step.outcome)
		}
	}
	n.wantDetails(t, "n1", "map[address:Hafenstraße 12 customer:004711 floor:2] &{53.5438 9.9661}")
	n.wantDetails(t, "n2 renamed", "map[address:=Deich 3 customer:009] &{1 2}")
	n.wantDetails(t, "unconfigured", "map[customer:07] <nil>")
}

func TestAttributesAreValidatedOnEveryWrite(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	meter := n.device(t, "meter")
	device := platform.ObjectsPath + "/" + n.object(t, meter).ID.String()
	created := must[apptest.Reply](t)(n.api.Expect(201, "POST", platform.ObjectsPath, `{"name":"hall"}`))
	hall := platform.ObjectsPath + "/" + textOf(t, string(created.Body), "id")
	for path, method := range map[string]string{
		device: "PUT", hall: "PUT", platform.ObjectsPath: "POST", hall + "/childAssets": "POST",
	} {
		r := must[apptest.Reply](t)(n.api.Expect(422, method, path, `{"name":"x","dormouse_Attributes":{"customer":4711}}`))
		if !strings.Contains(string(r.Body), "dormouse_Attributes.customer must be a string") {
			t.Errorf("%s %s: %s", method, path, r.Body)
		}
	}
	must[apptest.Reply](t)(n.api.Expect(200, "PUT", device, `{"dormouse_Attributes":{"customer":" 007 ","empty":""}}`))
	n.wantDetails(t, "meter", "map[customer:007] <nil>")

	decoder := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"dataFragments":[{"key":"dormouse_Attributes/floor","value":" 2nd "}]}`)
	}))
	defer decoder.Close()
	decode(t, n.api, decoder.URL, map[int]string{5700: "floors"})
	must[coap.Code](t)(meter.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(1)}))
	check(t, apptest.Eventually(func() error {
		r, err := n.api.Expect(200, "GET", device, "")
		if err == nil && !strings.Contains(string(r.Body), `"dormouse_Attributes":{"customer":"007","floor":"2nd"}`) {
			err = fmt.Errorf("the decoder's attribute is not stored in normalized form: %s", r.Body)
		}
		return err
	}))
}

func TestAttributesSurviveARegisterARestoreAndAMove(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c, dir := settings(t.TempDir()), t.TempDir()
	c.Shards = 2
	n := start(t, c, app.Options{})
	n.upload(t, "POST", "?encoding=windows-1252", metersWithAttributes)
	const attributes = "map[address:Hafenstraße 12 customer:004711]"
	meter := n.device(t, "n1")
	check(t, meter.Register())
	n.upload(t, "POST", "?update=true", "ID;registrationLifetime\nn1;600\n")
	n.wantDetails(t, "n1", attributes+" &{53.5438 9.9661}")

	// A position that the device reports replaces the fixed position.
	objects := meter.New(coap.Confirmable, coap.POST, meter.Location)
	objects.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
	objects.Payload = []byte("</6/0>")
	ask(t, meter.Client, objects)
	_, err := meter.Send(lwm2m.Node{Path: lwm2m.NewPath(6, 0, 0), Value: lwm2m.Float(54)},
		lwm2m.Node{Path: lwm2m.NewPath(6, 0, 1), Value: lwm2m.Float(10)})
	check(t, err)
	n.wantDetails(t, "n1", attributes+" &{54 10}")

	backup := filepath.Join(dir, "full.tar")
	n.runCommand(t, "backup", backup, "--seal-key-file", copySealKey(t, c.Data))
	check(t, n.Stop())
	c.Data, c.SealKeyFile = filepath.Join(dir, "data"), filepath.Join(c.Data, "seal.key")
	n.runCommand(t, "restore", backup, "--data", c.Data, "--seal-key-file", c.SealKeyFile)
	n = start(t, c, app.Options{})
	n.wantDetails(t, "n1", attributes+" &{54 10}")

	must[apptest.Reply](t)(n.api.Expect(201, "POST", "/tenant/tenants", `{"id":"acme"}`))
	n.runCommand(t, "devices", "move", "n1", "acme")
	acme := node{n.App, n.api.As("acme/"+boss, apptest.AdminPassword)}
	acme.wantDetails(t, "n1", attributes+" &{54 10}")
	n.wantFound(t, "attr:hafen", "")

	// Each tenant's export has only the columns of its own devices.
	acme.upload(t, "POST", "?update=true", "ID;attr.contract\nn1;K-1\n")
	for tenant, want := range map[node]string{
		acme: ";remark;attr.address;attr.contract;attr.customer;latitude;longitude;wakeNumber\r\n",
		n:    ";remark;attr.address;attr.customer;latitude;longitude;wakeNumber\r\n",
	} {
		if file := must[apptest.Reply](t)(tenant.api.Expect(200, "GET", bulkPath, "")).Body; !strings.Contains(string(file), want) {
			t.Errorf("the export lacks %q: %s", want, file)
		}
	}
}

// sameAttributes imports devices with attributes at one node, and finds, sorts and exports them at each node.
func sameAttributes(t *testing.T, nodes []node) {
	file, want := "ID;securityMode;attr.customer\n", ""
	for i := range 12 {
		file, want = file+fmt.Sprintf("tap-%d;NO_SEC;00%d\n", i, 20-i), fmt.Sprint("tap-", i, " ")+want
	}
	nodes[0].upload(t, "POST", "", file)
	for _, n := range nodes {
		n.wantFound(t, "attr.customer:00* sort:attr.customer", strings.TrimSpace(want))
		n.wantDetails(t, "tap-7", "map[customer:0013] <nil>")
		if exported := n.runCommand(t, "devices", "export"); !strings.Contains(exported, ";;0013;\r\n") {
			t.Errorf("the export is %s", exported)
		}
	}
}
