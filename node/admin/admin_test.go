package admin_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/login"
)

// world is a server on loopback over an in-memory node.
type world struct {
	*testing.T
	node    *fleettest.Node
	started time.Time
	url     string
	login   string // Authorization, "" for none

	people *login.Service // of inhabited
}

func newWorld(t *testing.T, change ...func(*admin.Options)) *world {
	t.Helper()
	return newWorldOn(t, fleettest.New(t), change...)
}

func newWorldOn(t *testing.T, node *fleettest.Node, change ...func(*admin.Options)) *world {
	t.Helper()
	w := &world{T: t, node: node, started: time.Now()}
	o := admin.Options{Access: accesstest.Everybody{}, Backend: w.node.Backend}
	for _, f := range change {
		f(&o)
	}
	server := httptest.NewServer(admin.NewHandler(o))
	t.Cleanup(server.Close)
	w.url = server.URL
	return w
}

// reply is an answer as a test looks at it.
type reply struct {
	status int
	header http.Header
	body   string
}

// do sends a request; headers are "Name: value". A body is JSON unless the
// headers say otherwise.
func (w *world) do(method, path, body string, headers ...string) reply {
	w.Helper()
	req, err := http.NewRequest(method, w.url+path, strings.NewReader(body))
	if err != nil {
		w.Fatal(err)
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	if w.login != "" {
		req.Header.Set("Authorization", w.login)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		if name == "Host" {
			req.Host = value
		}
		req.Header.Set(name, value)
	}
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		w.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		w.Fatal(err)
	}
	r := reply{resp.StatusCode, resp.Header, string(text)}
	checkAnswer(w.T, req, r)
	return r
}

// want does a request and checks its status.
func (w *world) want(status int, method, path, body string, headers ...string) reply {
	w.Helper()
	r := w.do(method, path, body, headers...)
	if r.status != status {
		w.Fatalf("%s %s %s: %d %s, want %d", method, path, body, r.status, r.body, status)
	}
	if status >= 400 && method != http.MethodHead {
		f, err := platform.ParseFault([]byte(r.body))
		if err != nil || f.Message == "" || !strings.HasSuffix(f.Error, "/"+http.StatusText(status)) || !strings.HasPrefix(f.Info, "https://") {
			w.Errorf("%s %s: the error %s is not of the platform's shape: %v", method, path, r.body, err)
		}
	}
	return r
}

// decorate wraps the backend of every tenant.
func decorate(o *admin.Options, wrap func(api.Backend) api.Backend) {
	inner := o.Backend
	o.Backend = func(tenant string) api.Backend { return wrap(inner(tenant)) }
}

// device adds a device that has not connected yet, and returns its ID.
func (w *world) device(name string) string {
	w.Helper()
	r := w.want(201, "POST", platform.RegistrationsPath, `{"endpointId":"`+name+`","securityMode":"NO_SEC"}`)
	return member(w.T, r.body, "id")
}

// object creates a managed object that is not an LwM2M device, and returns its ID.
func (w *world) object(name string) string {
	w.Helper()
	return member(w.T, w.want(201, "POST", platform.ObjectsPath, `{"name":"`+name+`"}`).body, "id")
}

var timestamp = regexp.MustCompile(`"\d{4}-\d\d-\d\dT[\d:.]+Z"`)

// maskTimes replaces each time in a response with "TIME", provided that it lies between the start of the test and now.
func (w *world) maskTimes(body string) string {
	return timestamp.ReplaceAllStringFunc(body, func(quoted string) string {
		at, err := time.Parse(time.RFC3339, strings.Trim(quoted, `"`))
		if err != nil || at.Before(w.started.Truncate(time.Second)) || at.After(time.Now()) {
			return quoted
		}
		return `"TIME"`
	})
}

// sorted sorts the words of a list whose order the API does not define.
func sorted(list string) string {
	return strings.Join(slices.Sorted(strings.FieldsSeq(list)), " ")
}

// operation queues a command and returns the operation's ID.
func (w *world) operation(device, text string) string {
	w.Helper()
	quoted, _ := json.Marshal(text)
	r := w.want(201, "POST", platform.OperationsPath, fmt.Sprintf(`{"deviceId":%q,"c8y_Command":{"text":%s}}`, device, quoted))
	return member(w.T, r.body, "id")
}

func member(t *testing.T, body, name string) string {
	t.Helper()
	f, err := platform.ParseFragments([]byte(body))
	if err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	s, err := f.Text(name)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// page lists a collection and returns it.
func (w *world) page(path, name string) (c platform.Page[json.RawMessage]) {
	w.Helper()
	body := []byte(w.want(200, "GET", path, "").body)
	var members platform.Members
	err := errors.Join(json.Unmarshal(body, &c), json.Unmarshal(body, &members))
	if err != nil || members[name] == nil {
		w.Fatalf("%s has no list %s: %v", path, name, err)
	}
	return c
}

// listed is the named member of every item of a collection, joined by blanks.
func (w *world) listed(path, name, of string) string {
	w.Helper()
	var list []string
	for _, item := range w.page(path, name).Items {
		list = append(list, member(w.T, string(item), of))
	}
	return strings.Join(list, " ")
}
