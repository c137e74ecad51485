package cli

import (
	"archive/zip"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/devicetypes/devicetypestest"
	"dormouse/node/service/fleet/fleettest"
)

// TestTypes: files, the standard input and JSON that is typed do what the API does, and tell
// what became of it.
func TestTypes(t *testing.T) {
	server := httptest.NewServer(admin.NewHandler(admin.Options{
		Access: accesstest.Everybody{}, Backend: fleettest.New(t).Backend, Protocols: devicetypestest.New(),
	}))
	defer server.Close()
	types := func(status int, in string, args ...string) (out, told string) {
		t.Helper()
		var o, e strings.Builder
		got := Run("types", args, System{strings.NewReader(in), &o, &e, func(name string) string { return map[string]string{APIVariable: server.URL}[name] }})
		if got != status {
			t.Fatalf("types %q: status %d, want %d: %s%s", args, got, status, o.String(), e.String())
		}
		return o.String(), e.String()
	}
	says := func(text string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(text, part) {
				t.Errorf("%q is not in\n%s", part, text)
			}
		}
	}
	file := func(name, text string) string {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	recorded, _ := types(Done, "", "add", "3303", "--dry-run")
	says(recorded, "3303 Temperature 1.1: would be created")
	recorded, refused := types(Failed, "", "add", "3303", "39999", "16", "--version", "1.0")
	says(recorded, "3303 Temperature 1.0: created", "records Sensor Value as Temperature.SensorValue")
	says(refused, "39999: ", "no object 39999", "were not stored, 1 of 3: 39999.")
	t.Chdir(t.TempDir())
	if err := os.WriteFile("3304", []byte(devicetypestest.Pump), 0o600); err != nil {
		t.Fatal(err)
	}
	recorded, _ = types(Done, "", "add", "3304", "--dry-run")
	says(recorded, "40000 Pump")
	pump := file("pump.xml", devicetypestest.Pump)
	out, _ := types(Done, "", "add", pump, "--dry-run")
	says(out, "40000 Pump 1.0: would be created")
	types(Failed, "", "show", "40000")
	out, told := types(Failed, "", "add", file("bad.xml", "<LWM2M/>"), pump)
	says(out, "40000 Pump 1.0: created\n")
	says(told, "bad.xml: Nothing was stored", "were not stored, 1 of 2: ")
	out, told = types(Done, strings.NewReplacer("outlet", "inlet", "<Operations>RW<", "<Operations>WR?<").Replace(devicetypestest.Pump), "add", "-")
	says(out, "changed", `1 "Pressure": description “at the outlet” becomes “at the inlet”`)
	says(told, "line ", `resource 2 "Set Point"`)

	var packed strings.Builder
	archive, folder := zip.NewWriter(&packed), filepath.Dir(pump)
	if err := errors.Join(os.WriteFile(filepath.Join(folder, "bad.xml"), nil, 0o600), archive.AddFS(os.DirFS(folder)), archive.Close()); err != nil {
		t.Fatal(err)
	}
	for _, several := range []string{folder, file("maker.zip", packed.String())} {
		out, told = types(Failed, "", "add", several, "--dry-run")
		says(out+told, "40000 Pump 1.0: would be changed", "The following files or objects would not be stored, 1 of 2: "+several+"/bad.xml.")
	}
	_, told = types(Failed, "", "add", t.TempDir())
	says(told, "contains no .xml file")

	// A dry run predicts what the real run does with one ID in several files.
	const object = `<LWM2M><Object><Name>A</Name><ObjectID>33001</ObjectID><Resources><Item ID="1"><Name>x</Name><Operations>R</Operations><Type>Float</Type></Item></Resources></Object></LWM2M>`
	a, b := file("a.xml", object), file("b.xml", strings.NewReplacer(">A<", ">B<", `"1"`, `"2"`).Replace(object))
	out, _ = types(Done, "", "add", a, b, "--dry-run", "--replace")
	says(out, "33001 B 1.0: would be changed")
	for _, flags := range [][]string{{"--dry-run"}, nil} {
		out, told = types(Failed, "", append([]string{"add", a, b, a}, flags...)...)
		if flags != nil {
			says(told, "b.xml: ", `is already defined as "A"`, "; use --replace to add")
		} else {
			says(told, "b.xml: ", `existing object definition "A"`, ". Use --replace to store")
		}
		if got := strings.ReplaceAll(out, "would be ", ""); got != "33001 A 1.0: created\n33001 A 1.0: unchanged\n" {
			t.Errorf("with %v: %s", flags, out)
		}
	}
	_, told = types(Failed, "", "add", b, "--dry-run")
	says(told, "would be rejected")

	// The files of a folder have no order, so none overwrites another.
	folder = filepath.Dir(a)
	for name, text := range map[string]string{"a2.xml": object + "\n", "old.xml": strings.Replace(object, "Float", "String", 1)} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, told = types(Failed, "", "add", folder)
	if says(told, "a2.xml contains a different definition of version 1.0 of object 33001", "were not stored, 1 of 3: "); strings.Count(out, "unchanged") != 2 {
		t.Error(out)
	}

	const mapping = `{"event":{"type":"t","text":"x"}}`
	types(Done, "", "set", "40000", "1", mapping)
	types(Done, mapping, "set", "40000", "2", "-", "--version", "1.0")
	types(Done, "", "set", "40000", "2", file("mapping.json", "\ufeff"+mapping))
	_, told = types(Failed, "", "set", "40000", "1", `{"event":{}}`)
	says(told, "event.type: is required")
	out, _ = types(Done, "", "show", "40000")
	says(out, "40000 Pump 1.0, own", "Pressure", mapping)
	out, _ = types(Done, "", "list")
	says(out, "OBJECT", "built in", "40000   1.0      Pump", "own")
	types(Done, "", "remove", "40000", "1")
	types(Failed, "", "remove", "40000", "1")
	types(Done, "", "remove", "40000")
	types(Failed, "", "remove", "3")
	for _, args := range [][]string{{}, {"add"}, {"show"}, {"show", "x"}, {"set", "1", "2"}, {"set", "1", "70000", "{}"}, {"show", "3", "--version", "x"}} {
		_, told := types(Usage, "", args...)
		says(told, "Usage:")
	}
}
