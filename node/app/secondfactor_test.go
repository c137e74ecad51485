package app_test

import (
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/login"
)

// enrolAdmin returns the recovery codes.
func enrolAdmin(t *testing.T, n node) []string {
	var enrolment login.Enrolment
	check(t, json.Unmarshal(caller{t, n.api}.do("POST", login.FactorPath, ""), &enrolment))
	codes, _ := typed(t, n)(0, "", "second-factor", "confirm", must[string](t)(totp.GenerateCode(enrolment.Secret, time.Now())))
	return strings.Fields(codes)
}

func TestNoRouteAcceptsThePasswordOfAnEnrolledUser(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	routes := (&proof{scopeWorld: &scopeWorld{t: t, admin: n.api}}).routes()
	routes = append(routes, documentedRoute{method: "GET", path: "/metrics"}, documentedRoute{method: "GET", path: "/debug/pprof/"})
	enrolAdmin(t, n)
	wildcard := regexp.MustCompile(`\{[^}]*\}`)
	for _, r := range routes {
		if r.Security != nil && len(r.Security) == 0 {
			continue
		}
		reply := must[apptest.Reply](t)(n.api.Do(r.method, wildcard.ReplaceAllString(r.path, "1"), ""))
		if reply.Status != http.StatusUnauthorized {
			t.Errorf("%s %s: %d", r.method, r.path, reply.Status)
		}
	}

	// These routes are open, because the login is in the body.
	form := url.Values{"grant_type": {"PASSWORD"}, "username": {"admin"}, "password": {apptest.AdminPassword}}.Encode()
	must[apptest.Reply](t)(n.api.Expect(http.StatusUnauthorized, "POST", "/tenant/oauth", form, "Content-Type", "application/x-www-form-urlencoded"))
	token := base64.StdEncoding.EncodeToString([]byte("management/admin:" + apptest.AdminPassword))
	handshake := `[{"channel":"/meta/handshake","version":"1.0","ext":{"com.cumulocity.authn":{"token":"` + token + `"}}}]`
	for _, path := range []string{"/notification/realtime", "/notification/operations", "/cep/realtime"} {
		must[apptest.Reply](t)(n.api.Expect(http.StatusUnauthorized, "POST", path, handshake))
	}
}

// tokensCommand returns a function that runs `dormouse tokens` as admin, and the environment of that command.
func tokensCommand(t *testing.T, n node) (run func(want int, arguments ...string) string, environment map[string]string) {
	environment = map[string]string{"DORMOUSE_API": "http://" + n.HTTP().String(), "DORMOUSE_PASSWORD": apptest.AdminPassword}
	run = func(want int, arguments ...string) string {
		t.Helper()
		var out, messages strings.Builder
		system := cli.System{In: strings.NewReader(""), Out: &out, Err: &messages, Getenv: func(name string) string { return environment[name] }}
		status := cli.Run("tokens", arguments, system)
		if status != want {
			t.Fatalf("tokens %v: status %d: %s", arguments, status, &messages)
		}
		return strings.TrimSpace(out.String())
	}
	return run, environment
}

func TestEnrolledUserChangesSettingsOnAFullDisk(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n, disk := onDisk(t)
	n.leave(t, disk, fullMark/4, http.StatusServiceUnavailable, "The disk is full")
	typed(t, n)(cli.Done, "", "retention", "add", "MEASUREMENT", "30")
	code := enrolAdmin(t, n)[0]
	run, environment := tokensCommand(t, n)
	environment[cli.CodeVariable] = code
	run(cli.Done, "add", "scripts")
	run(cli.Failed, "list")
}

func TestEnrolledUserCreatesATokenAtTheCommandLine(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	code := enrolAdmin(t, n)[0]
	run, environment := tokensCommand(t, n)
	run(cli.Failed, "list")
	environment[cli.CodeVariable] = code
	token := run(cli.Done, "add", "scripts")
	run(cli.Failed, "list")
	environment[cli.TokenVariable] = token
	run(cli.Done, "list")
}

func TestAuditExportKeepsTextAsText(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	const name = "=1+1,\n\"@Zähler\""
	caller{t, n.api}.do("POST", platform.ObjectsPath, string(must[[]byte](t)(json.Marshal(map[string]string{"name": name}))))
	var out string
	check(t, apptest.Eventually(func() error { // the entry is written after the response
		out, _ = typed(t, n)(0, "", "audit", "export", "--from", "1h")
		if !strings.Contains(out, "Zähler") {
			return errors.New("the export lacks the new object:\n" + out)
		}
		return nil
	}))
	rows := must[[][]string](t)(csv.NewReader(strings.NewReader(out)).ReadAll())
	var changes []struct{ Attribute, NewValue any }
	check(t, json.Unmarshal([]byte(rows[1][7]), &changes))
	values := map[any]any{}
	for _, c := range changes {
		values[c.Attribute] = c.NewValue
	}
	if values["name"] != name {
		t.Errorf("the export is\n%s", out)
	}
	out, _ = typed(t, n)(0, "", "audit", "export", "--to", "1h", "--format", "jsonl")
	if out != "" {
		t.Errorf("entries from before the first start: %s", out)
	}
}
