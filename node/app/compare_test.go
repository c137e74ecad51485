package app_test

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// One device is made like another by way of a profile. A device works its operations off in
// order, so an ask waits for those before it.
func TestCompareInATerminal(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	n.device(t, "model")
	n.device(t, "copy")
	run := typed(t, n)
	for _, step := range []struct {
		line   string
		status int
		says   string
	}{
		{"ask model cwrite /1/0/2 60 /3/0/14 Z", cli.Done, ""},
		{"compare copy model --read", cli.Done, "model: operation"},
		{"ask model read /3/0/0", cli.Done, ""},
		{"ask copy read /3/0/0", cli.Done, ""},
		{"compare copy model", cli.Done, `/3/0/14 "UTC Offset" "+02:00" "Z" different`},
		{"profiles save a/b model", cli.Done, "Number of values: 2"},
		{"profiles save a/b copy", cli.Failed, "already"},
		{"profiles list", cli.Done, "a/b model"},
		{"profiles show a/b", cli.Done, "/1/0/2 Integer 60"},
		{"compare copy profile:a/b three --write", cli.Usage, "not a valid path"},
		{"compare copy profile:a/b /3 --write", cli.Done, "operation"},
		{"ask copy read /3/0/14", cli.Done, "Offset: Z"},
		{"compare copy profile:a/b", cli.Done, "1 same, 0 different, 1 known for only one side"},
		// A value that a command may have changed is not known until the device reports it again.
		{"ask copy write /3/0/14 Z", cli.Done, ""},
		{"compare copy profile:a/b", cli.Done, "1 same"},
		{"ask copy write /3/0/14 +05:00", cli.Done, ""},
		{"compare copy profile:a/b", cli.Done, `"Z" "Z" out of date`},
		{"compare model copy /3", cli.Done, `"Z" "Z" out of date`},
		{"ask copy read /3/0/14", cli.Done, ""},
		{"compare copy profile:a/b", cli.Done, `"+05:00" "Z" different`},
		{"bulk run --device model execute /3/0/5", cli.Done, "warning: execute /3/0/5 is Factory Reset"},
		{"profiles remove a/b", cli.Done, "removed"},
		{"compare copy profile:a/b", cli.Failed, "no profile"},
		{"compare copy nobody", cli.Failed, "no device"},
	} {
		out, told := run(step.status, "", strings.Fields(step.line)...)
		if !strings.Contains(strings.Join(strings.Fields(out+told), " "), step.says) {
			t.Fatalf("dormouse %s:\n%s%swant %s", step.line, out, told, step.says)
		}
	}
	must[apptest.Reply](t)(n.api.Expect(http.StatusBadRequest, http.MethodGet, platform.DeviceAddress("copy", "compare"), ""))
	for _, body := range []string{`{"name":"x"}`, `{"device":"model"}`, `{"name":"x","device":"model","replce":true}`} {
		must[apptest.Reply](t)(n.api.Expect(http.StatusUnprocessableEntity, http.MethodPost, api.ProfilesPath, body))
	}
}
