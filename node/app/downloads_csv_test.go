package app_test

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// People get CSV with a byte order mark, programs get it without, and nobody gets a formula.
func TestCSVDownloads(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	sent := must[apptest.Reply](t)(n.api.Expect(http.StatusAccepted, http.MethodPost, api.BulkPath, "endpoint id;securityMode\n=A1;NO_SEC\n"))
	op := must[platform.Operation](t)(n.api.Ended(must[platform.Operation](t)(platform.ParseOperation(sent.Body)).ID))
	get := func(path, accept string) string {
		return string(must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, path, "", "Accept", accept)).Body)
	}
	for _, c := range [][3]string{
		{api.BulkPath, "", "\r\n'=A1;"},
		{api.ResultsAddress(op.ID), "", "\r\n2;'=A1;created;"},
		{platform.RegistrationsPath + "/template?kind=psk", "", "endpoint id"},
		{platform.MeasurementsPath, "?format=csv", "time,"},
	} {
		program, person := get(c[0], "text/csv"), get(c[0]+c[1], "text/html,*/*;q=0.8")
		if person != "\ufeff"+program || !strings.Contains(program, c[2]) {
			t.Errorf("%s: a program gets %q, a person %q", c[0], program, person)
		}
	}
}
