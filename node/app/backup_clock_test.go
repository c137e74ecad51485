package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/ops/clock"
)

// A backup with a date in the future holds wrongly dated data, so it must not replace an older one.
func TestBackupsAreNotPrunedWhileTheClockIsAhead(t *testing.T) {
	t.Parallel()
	c := settings(t.TempDir())
	c.SealKeyFile = keyFile(t, 7)
	n, dir := start(t, c, app.Options{}), t.TempDir()+"/"
	made := must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, "/service/lwm2m-agent/tokens", `{"permissions":["backup:create"]}`))
	token := textOf(t, string(made.Body), "token")
	proxy := httputil.NewSingleHostReverseProxy(must[*url.URL](t)(url.Parse(n.api.Base)))
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.Request.URL.Path == clock.Path && r.StatusCode == http.StatusOK {
			ahead := httptest.NewRecorder()
			fmt.Fprint(ahead, `{"differenceSeconds":63072000}`)
			defer r.Body.Close()
			*r = *ahead.Result()
		}
		return nil
	}
	ahead := httptest.NewServer(proxy)
	defer ahead.Close()
	for _, step := range []struct{ api, want string }{{n.api.Base, "Saved"}, {ahead.URL, "removes none"}, {n.api.Base, "removed: 2"}} {
		var out strings.Builder
		env := map[string]string{cli.APIVariable: step.api, cli.TokenVariable: token}
		status := cli.Run("backup", []string{"--keep", "1", dir}, cli.System{Out: &out, Err: &out, Getenv: func(name string) string { return env[name] }})
		if status != cli.Done || !strings.Contains(out.String(), step.want) {
			t.Fatalf("got status %d and %q, want %q", status, &out, step.want)
		}
	}
}
