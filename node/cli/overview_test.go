package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestIncompleteOverviewFails(t *testing.T) {
	for response, want := range map[string]int{`{}`: Done, `{"missing":[{"shards":[3],"reason":"The node does not respond."}]}`: Failed} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, response) }))
		getenv := func(name string) string { return map[string]string{APIVariable: node.URL}[name] }
		for _, arguments := range [][]string{nil, {"--json"}} {
			var out, told strings.Builder
			status := Run("overview", arguments, System{Out: &out, Err: &told, Getenv: getenv})
			if status != want || out.Len() == 0 {
				t.Errorf("%s %q: status %d, want %d\n%s%s", response, arguments, status, want, &out, &told)
			}
		}
		node.Close()
	}
}
