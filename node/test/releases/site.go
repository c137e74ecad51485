package releases

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// Site describes a running node and its surroundings. The addresses must be the same for Store and for Resume.
type Site struct {
	API                   *apptest.API // logged in as the first administrator
	CoAP, DTLS, Bootstrap netip.AddrPort

	Services netip.AddrPort // a free TCP port for the webhook and the decoder services
	Device   netip.AddrPort // a free UDP port for the device whose DTLS session is bound to its address

	Now     func() time.Time // the node's clock
	Restart func()           // stops all nodes and starts them again; only Store calls it

	ArchiveFolder string                // the directory of the Parquet archive
	Archive       func(flags ...string) // runs `dormouse archive` for that directory, with the program that the node has
}

// password is the password of all users that Store creates.
const password = "a word that nobody guesses"

// caller sends requests that must succeed.
type caller struct {
	t   *testing.T
	api *apptest.API
}

// administratorOf returns a caller that is logged in as a tenant's administrator.
func administratorOf(t *testing.T, api *apptest.API, tenant string) caller {
	if tenant == "management" {
		return caller{t, api}
	}
	return caller{t, api.As(tenant+"/boss", password)}
}

// createTenant creates a tenant, and returns its administrator.
func (c caller) createTenant(tenant string) caller {
	c.t.Helper()
	c.post("/tenant/tenants", `{"id":%q,"company":"Co","adminName":"boss","adminPass":%q}`, tenant, password)
	administrator := administratorOf(c.t, c.api, tenant)
	administrator.awaitStatus(http.StatusOK, http.MethodGet, "/user/currentUser")
	return administrator
}

// do sends a request, and returns the body of the response.
func (c caller) do(method, path, body string, header ...string) []byte {
	c.t.Helper()
	r, err := c.api.Do(method, path, body, append([]string{"Accept", "application/json, */*"}, header...)...)
	check(c.t, err)
	if r.Status >= http.StatusMultipleChoices {
		c.t.Fatalf("%s: %s %s: %d %s", c.api.User, method, path, r.Status, r.Body)
	}
	return r.Body
}

// post creates something, and returns its ID if it has one.
func (c caller) post(path, body string, args ...any) string {
	c.t.Helper()
	return idOf(c.do(http.MethodPost, path, fmt.Sprintf(body, args...)))
}

func idOf(response []byte) string {
	var created struct{ ID json.RawMessage }
	_ = json.Unmarshal(response, &created) // some responses are empty
	return strings.Trim(string(created.ID), `"`)
}

// await waits until the response to a GET contains a text.
func (c caller) await(path, text string) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		r, err := c.api.Expect(http.StatusOK, http.MethodGet, path, "")
		if err == nil && !strings.Contains(string(r.Body), text) {
			err = fmt.Errorf("%s does not contain %s: %.2000s", path, text, r.Body)
		}
		return err
	}))
}

// awaitStatus repeats a request without a body until it gets a status.
func (c caller) awaitStatus(status int, method, path string) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		_, err := c.api.Expect(status, method, path, "")
		return err
	}))
}

func (c caller) expectStatus(status int, method, path, body string) {
	c.t.Helper()
	_, err := c.api.Expect(status, method, path, body)
	if err != nil {
		c.t.Errorf("%s: %v", c.api.User, err)
	}
}

// get reads a resource. It repeats the request only after the status 503, which a change of leaders can cause.
func (c caller) get(path string) (body []byte, err error) {
	_ = apptest.Eventually(func() error { // its last error is err
		var r apptest.Reply
		r, err = c.api.Expect(http.StatusOK, http.MethodGet, path, "")
		body = r.Body
		if r.Status == http.StatusServiceUnavailable {
			return err
		}
		return nil
	})
	return body, err
}

// decode reads a resource into a value.
func (c caller) decode(path string, value any) {
	c.t.Helper()
	check(c.t, json.Unmarshal(must[[]byte](c.t)(c.get(path)), value))
}

// eventually waits until a condition returns no error.
func (c caller) eventually(condition func() error) {
	c.t.Helper()
	check(c.t, apptest.Eventually(condition))
}

// list returns the items of a list that fits into one page. Each parameter of the query begins with "&".
func (c caller) list(path, query string) []json.RawMessage {
	c.t.Helper()
	var fields map[string]json.RawMessage
	check(c.t, json.Unmarshal(must[[]byte](c.t)(c.get(path+"?pageSize=2000"+query)), &fields))
	for _, field := range fields {
		var items []json.RawMessage
		err := json.Unmarshal(field, &items)
		if err == nil {
			return items
		}
	}
	c.t.Fatalf("%s is not a list", path)
	return nil
}

// submit queues a command, and returns the path of its operation.
func (c caller) submit(device, command, idempotencyKey string) string {
	c.t.Helper()
	id := must[ids.Object](c.t)(ids.ParseObject(device))
	operation := must[platform.Operation](c.t)(c.api.Submit(id, command, idempotencyKey))
	return platform.OperationsPath + "/" + operation.ID.String()
}

// run queues a command, waits until its operation has a status, and returns the operation's path.
func (c caller) run(device, command string, status platform.Status) string {
	c.t.Helper()
	operation := c.submit(device, command, "")
	c.awaitOperation(operation, status)
	return operation
}

func (c caller) awaitOperation(path string, status platform.Status) {
	c.t.Helper()
	c.await(path, fmt.Sprintf(`"status":"%v"`, status))
}

// awaitDevice returns the ID of the device with an endpoint name.
func (c caller) awaitDevice(escapedName string) string {
	c.t.Helper()
	path := "/identity/externalIds/c8y_Serial/" + escapedName
	c.awaitStatus(http.StatusOK, http.MethodGet, path)
	var found struct{ ManagedObject struct{ ID string } }
	check(c.t, json.Unmarshal(c.do(http.MethodGet, path, ""), &found))
	return found.ManagedObject.ID
}

// awaitConnector returns the ID of the tenant's connector device, which a node creates shortly after the tenant.
func (c caller) awaitConnector() string {
	c.t.Helper()
	const query = "&fragmentType=com_cumulocity_model_Agent"
	c.await(platform.ObjectsPath+"?"+query, `"com_cumulocity_model_Agent":`)
	return idOf(c.list(platform.ObjectsPath, query)[0])
}

// sendUntilEvent repeats a Send until an event of the given type exists, because a new mapping reaches the
// device's node only after a moment.
func (c caller) sendUntilEvent(eventType string, send func()) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		send()
		if len(c.list(platform.EventsPath, "&type="+eventType)) == 0 {
			return fmt.Errorf("the value creates no event of the type %s", eventType)
		}
		return nil
	}))
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func must[T any](t testing.TB) func(T, error) T {
	return func(value T, err error) T {
		t.Helper()
		check(t, err)
		return value
	}
}
