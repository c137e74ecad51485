package app_test

import (
	"os"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

func TestWorkbookIsImported(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const path = "../core/table/testdata/libreoffice.xlsx"
	file := string(must[[]byte](t)(os.ReadFile(path)))
	n := start(t, settings(t.TempDir()), app.Options{})
	dry := must[apptest.Reply](t)(n.api.Expect(200, "POST", bulkPath+"?dryRun=true&format=xlsx", file))
	if !strings.Contains(string(dry.Body), `"lines":6,"faults":[{"line":7,"column":"endpoint id"`) {
		t.Errorf("the dry run gives %s", dry.Body)
	}
	must[apptest.Reply](t)(n.api.Expect(422, "POST", bulkPath, file[:len(file)/2]))
	if op := n.upload(t, "POST", "", file); !strings.HasPrefix(op.Result, "3 created, 3 error") {
		t.Fatal(op.Result, n.outcomes(t, op))
	}
	n.wantFound(t, "013579001234567 attr.customer:0815", "Große Straße")

	env := map[string]string{cli.APIVariable: n.api.Base, cli.PasswordVariable: n.api.Password}
	var out strings.Builder
	status := cli.Run("devices", []string{"import", path}, cli.System{Out: &out, Err: &out, Getenv: func(name string) string { return env[name] }})
	if status == cli.Done || !strings.Contains(out.String(), "3 duplicate") || !strings.Contains(out.String(), "line 8: keyed error") {
		t.Errorf("the command ends with status %d: %s", status, &out)
	}
	if op := n.upload(t, "DELETE", "", file); !strings.Contains(op.Result, "3 deleted") {
		t.Error(op.Result, n.outcomes(t, op))
	}
}

func TestDeviceIsAddedWithDetails(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	n.runCommand(t, "devices", "add", "n1", "attr.address= Mill  Lane 3", "Attr.Customer_No=007", "latitude=53,5", "longitude=-9.25")
	n.wantDetails(t, "n1", "map[address:Mill Lane 3 customerno:007] &{53.5 -9.25}")
	add := func(status int, query, fields string) string {
		body := `{"endpointId":"n2","securityMode":"NO_SEC",` + fields + "}"
		return string(must[apptest.Reply](t)(n.api.Expect(status, "POST", platform.RegistrationsPath+query, body)).Body)
	}
	for fields, want := range map[string]string{
		`"latitude":1`: "needs both coordinates", `"latitude":91,"longitude":1`: "-90 to 90", `"attributes":[]`: "JSON object",
		`"attributes":{"a":7}`: "must be a string", `"attributes":{"a b":"c"}`: "invalid name",
		`"attributes":{"a":"` + strings.Repeat("x", 129) + `"}`: "129 bytes",
	} {
		if dry, real := add(200, "?dryRun=true", fields), add(422, "", fields); !strings.Contains(dry, want) || !strings.Contains(real, want) {
			t.Errorf("%s gives %s and %s", fields, dry, real)
		}
	}
	add(201, "", `"attributes":{"a":"1","b":null},"latitude":0,"longitude":7.5`)
	add(409, "", `"attributes":{"a":"2"}`)
	n.wantDetails(t, "n2", "map[a:1] &{0 7.5}")
}
