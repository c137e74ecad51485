package app_test

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

func TestImportNamesItsEncoding(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	const polish = "ID;securityMode;name\r\nKr\xeata;NO_SEC;Wroc\xb3aw\r\n"
	const turkish = "ID;securityMode;name\r\nDa\xf0;NO_SEC;\xdei\xfeli\r\n"
	const form = "--x\r\nContent-Disposition: form-data; name=file; filename=a.csv\r\nContent-Type: text/csv; charset=windows-1254\r\n\r\n" +
		turkish + "\r\n--x--\r\n"
	send := func(status int, method, query, file, contentType string) []byte {
		t.Helper()
		return must[apptest.Reply](t)(n.api.Expect(status, method, bulkPath+query, file, "Content-Type", contentType)).Body
	}
	run := func(method, query, file, contentType string) (exported string) {
		t.Helper()
		accepted := send(http.StatusAccepted, method, query, file, contentType)
		op := n.ended(t, must[platform.Operation](t)(platform.ParseOperation(accepted)).ID)
		if op.Status != platform.Successful {
			t.Fatalf("%s with %s: %+v", method, contentType, op)
		}
		return string(must[apptest.Reply](t)(n.api.Expect(http.StatusOK, "GET", bulkPath, "")).Body)
	}

	for _, c := range []struct{ method, query, want string }{
		{"POST", "", "line 2 is not valid UTF-8"},
		{"POST", "?dryRun=true", "line 2 is not valid UTF-8"},
		{"POST", "?format=wakaama", "line 2 is not valid UTF-8"},
		{"DELETE", "", "line 2 is not valid UTF-8"},
		{"POST", "?encoding=polish", "is unknown"},
	} {
		got := send(http.StatusUnprocessableEntity, c.method, c.query, polish, "text/csv")
		if !strings.Contains(string(got), c.want) {
			t.Errorf("%s %s: %s", c.method, c.query, got)
		}
	}
	send(http.StatusOK, "POST", "?dryRun=true", polish, "text/csv; charset=windows-1250")
	run("POST", "", polish, "text/csv; charset=windows-1250")
	exported := run("POST", "", form, "multipart/form-data; boundary=x")
	for _, name := range []string{"Kręta", "Wrocław", "Dağ", "Şişli"} {
		if !strings.Contains(exported, name) {
			t.Errorf("%s is missing in %s", name, exported)
		}
	}
	exported = run("DELETE", "?encoding=windows-1250", polish, "text/csv; charset=utf-8")
	if strings.Contains(exported, "Kręta") || !strings.Contains(exported, "Dağ") {
		t.Errorf("after the deletion, the export is %s", exported)
	}
}
