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

func TestCommandsRefuseWhatAnEarlierReleaseWouldGetWrong(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.Method {
		case http.MethodGet:
			fmt.Fprint(w, `{"level":8}`)
		case http.MethodPost:
			w.WriteHeader(http.StatusUnprocessableEntity)
			fmt.Fprint(w, `{"error":"x/y","message":"Unknown field \"includeReplaced\". The valid fields are until, zone, deleted."}`)
		default:
			t.Errorf("the node got %s %s", r.Method, r.URL)
		}
	}))
	defer node.Close()
	for _, line := range []string{"tenants remove acme --from-archive", "devices erase meter --deleted --until now --include-replaced"} {
		var told strings.Builder
		system := System{In: strings.NewReader(""), Out: &told, Err: &told, Getenv: func(string) string { return "" }}
		words := strings.Fields(line + " --api " + node.URL)
		status := Run(words[0], words[1:], system)
		if status != Failed || !strings.Contains(told.String(), "inish the upgrade") {
			t.Errorf("%s: status %d, %s", line, status, &told)
		}
	}
}
