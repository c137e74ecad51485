package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAnIncompleteChangeOfASelectionFails(t *testing.T) {
	const plan = `{"plan":["Suspend 2 devices: a and b."]}` + "\n"
	for _, c := range []struct {
		status         int
		response, want string
	}{
		{200, plan + `{"progress":{"changed":2}}`, "repeat the command"},
		{200, plan + `{"error":{"message":"The node is stopping."}}`, "The node is stopping"},
		{200, plan + `{"failure":{"endpoint":"b","message":"It is stuck."}}` + "\n" + `{"report":{"changed":1,"failed":1,"summary":"x"}}`, "b: It is stuck."},
		{404, `{"error":"x/y","message":"The API has no resource at the path /service/lwm2m-agent/deviceChanges/suspend."}`, "an earlier release"},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.response)
		}))
		var told strings.Builder
		system := System{In: strings.NewReader(""), Out: &told, Err: &told, Getenv: func(string) string { return "" }}
		status := Run("devices", []string{"suspend", "--filter", "*", "--api", node.URL}, system)
		node.Close()
		if status != Failed || !strings.Contains(told.String(), c.want) {
			t.Errorf("%s: status %d, %s", c.response, status, &told)
		}
	}
}
