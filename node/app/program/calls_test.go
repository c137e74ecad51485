package program

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"dormouse/node/cli"
)

// recordingAPI knows one device and one operation, answers 404 to all else, and records the requests.
type recordingAPI struct {
	url      string
	mu       sync.Mutex
	requests strings.Builder
}

func newRecordingAPI(t *testing.T) *recordingAPI {
	api := new(recordingAPI)
	server := httptest.NewServer(api)
	t.Cleanup(server.Close)
	api.url = server.URL
	return api
}

func (api *recordingAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	login, _, basic := r.BasicAuth()
	if !basic {
		login = r.Header.Get("Authorization")
	}
	api.mu.Lock()
	fmt.Fprintf(&api.requests, "%s: %s %s %s\n", login, r.Method, r.URL, body)
	api.mu.Unlock()
	switch {
	case strings.HasPrefix(r.URL.Path, "/identity/"):
		fmt.Fprint(w, `{"externalId":"m1","type":"c8y_Serial","managedObject":{"id":"7"}}`)
	case strings.HasPrefix(r.URL.Path, "/devicecontrol/operations"):
		fmt.Fprint(w, `{"id":"9","deviceId":"7","status":"PENDING","creationTime":"2026-01-31T12:00:00.000Z","operations":[]}`)
	default:
		http.NotFound(w, r)
	}
}

// call runs a command line. In it, URL is the API's address, _ is a blank inside a word, and ~ is
// an empty word. It returns the requests that the command made.
func (api *recordingAPI) call(line, input string) (status int, out, errOut, requests string) {
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.NewReplacer("URL", api.url, "PSK_", "PSK_", "_", " ", "~", "").Replace(args[i])
	}
	env := map[string]string{cli.APIVariable: api.url, cli.TokenVariable: "t"}
	var o, e strings.Builder
	status = run(args, cli.System{In: strings.NewReader(input), Out: &o, Err: &e, Getenv: func(name string) string { return env[name] }})
	api.mu.Lock()
	defer api.mu.Unlock()
	defer api.requests.Reset()
	return status, o.String(), e.String(), api.requests.String()
}

// The releases took all these ways to write a call, so scripts may use them.
func TestSpellingsOfOneCall(t *testing.T) {
	api := newRecordingAPI(t)
	for _, c := range []struct {
		request string // a part of what each line must send
		lines   []string
	}{
		{"ann: GET /devicecontrol/operations?dateFrom=1970-01-01T00%3A00%3A00.000Z&deviceId=7&pageSize=17&", []string{
			"operations list m1 --last 16 --user ann --json",
			"operations list m1 -last 16 -user ann -json -api URL",
			"operations list m1 -last=16 -user=ann -json=true -api=URL",
			"operations --json --last 16 --user ann list m1",
			"operations -json list --last=0x10 m1 --user ann",
			"operations --last 3 --json=0 --user bob list m1 --last 16 --json=T --user ann",
			"operations --json --last 16 --user ann -- list m1",
			"operations --json --last 16 --user ann list -- m1",
			"operation list --device m1 --last 16 --user ann --json --",
		}},
		{"Bearer t: GET /devicecontrol/operations?dateFrom=1970-01-01T00%3A00%3A00.000Z&pageSize=51&", []string{
			"operations list", "operations list --json=false", "operations -json=0 list", "operations list --user ~",
		}},
		{"list: GET /devicecontrol/operations/9", []string{"operations --user list show 9", "operations show -user list 9"}},
		{"--json: GET /devicecontrol/operations/9", []string{"operations --user --json show 9", "operations show 9 -user=--json"}},
		{"-h: GET /devicecontrol/operations/9", []string{"operations --user -h show 9", "operations show 9 --user=-h"}},
		{"/c8y_Serial/--help", []string{"devices show -- --help", "devices -- show --help"}},
		{`"text":"write -r /3/0/1 -5 -.5 - -1e3"`, []string{
			"ask --no-wait m1 write -r /3/0/1 -5 -.5 - -1e3",
			"ask m1 write -r -no-wait /3/0/1 -5 -.5 - -1e3",
			"ask m1 --no-wait -- write -r /3/0/1 -5 -.5 - -1e3",
			"ask m1 write_-r_/3/0/1_-5_-.5_-_-1e3 --no-wait",
		}},
		{`"text":"exec /3/0/4 --json -- -x"`, []string{"ask --no-wait m1 exec /3/0/4 -- --json -- -x"}},
		{`"text":"read /3\nread /4"`, []string{"ask m1 - --no-wait", "ask --no-wait m1 -- -", "ask -no-wait m1 read_/3 read_/4"}},
		{`"note":"-5 degrees","operationPrototype":{"c8y_Command":{"text":"write /3/0/1 -5"}}`, []string{
			"bulk run --filter * --note -5_degrees write /3/0/1 -5",
			"bulk -note=-5_degrees -filter * run write /3/0/1 -5",
		}},
		{`"deviceIds":["7","7"]`, []string{"bulk run --device a --device b,c read /3", "bulk -device a run read /3 -device=b,c"}},
		{"format=leshan&update=true read /3", []string{"devices import - --format leshan --update", "devices -update -format=leshan import -"}},
	} {
		var first string
		for i, line := range c.lines {
			status, out, errOut, requests := api.call(line, "read /3\nread /4\n")
			got := fmt.Sprint(status, "\n", out, errOut, requests)
			if i == 0 {
				first = got
			}
			if status == cli.Usage || !strings.Contains(requests, c.request) || got != first {
				t.Errorf("%s:\n%s\nwant %s, as in\n%s", line, got, c.request, first)
			}
		}
	}
}

// None of these calls reaches a node.
func TestExitStatuses(t *testing.T) {
	api := newRecordingAPI(t)
	for want, lines := range map[int][]string{
		cli.Done: {
			"-h", "-help", "--data x --help", "-v", "-V", "-version", "version --json", "manual x", "help", "help -h", "help device", "help devices nosuch",
			"devices help", "devices -h", "devices --h", "devices -help", "devices --help=false", "devices nosuch -h", "devices --json -h --nosuch",
			"devices remove m1 --help", "ask m1 read /3 -h", "config -shards=8", "config --shards 8 -h", "ready -h", "completion help", "test-device -list",
		},
		cli.Failed: {"--nosuch", "--data", "--shards x", "--node doctor --nosuch", "--replace devices", "--api URL devices list", "--", "config x", "ready --nosuch"},
		cli.Usage: {
			"nosuch", "~", "help nosuch", "completion", "completion bash zsh", "devices", "devices ~", "devices nosuch", "devices list a b", "devices show", "devices show ~",
			"devices list --nosuch", "devices --nosuch -h", "devices list ---json", "devices list -=x", "devices list --json=yes", "devices list --json=", "devices list --group",
			"devices list --group -- x", "devices list -5", "devices list --api x", "operations --last x -h", "firmware list --wait x", "ask", "ask m1", "ask m1 read -x",
			"ask m1 read /3 --timeout -5s", "bulk show -5", "members drain a --json", "credentials list --replace", "certs init --dir x --name a", "certs init --dir x --api URL",
			"unsafe-recover", "backup", "restore a b",
		},
	} {
		for _, line := range lines {
			status, out, errOut, requests := api.call(line, "")
			if status != want || requests != "" || (out != "") != (want == cli.Done) || want != cli.Done && errOut == "" {
				t.Errorf("%s: status %d, want %d\n%s%s%s", line, status, want, out, errOut, requests)
			}
		}
	}
}
