package lifecycletest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// client sends requests that must succeed.
type client struct {
	t   *testing.T
	api *apptest.API
	// refusals, if it is set, collects the failed requests, which otherwise end the test.
	refusals *[]string
}

func (c client) fail(format string, args ...any) {
	c.t.Helper()
	if c.refusals == nil {
		c.t.Fatalf(format, args...)
	}
	*c.refusals = append(*c.refusals, fmt.Sprintf(format, args...))
}

// do sends a request, confirms all of its effects, and returns the body of the response.
func (c client) do(method, path, body string, header ...string) []byte {
	c.t.Helper()
	var effects []platform.Effect
	for {
		confirmed := platform.ConfirmationOf(effects)
		all := slices.Concat([]string{"Accept", "application/json, */*"}, header)
		if confirmed != "" {
			all = append(all, platform.ConfirmHeader, confirmed)
		}
		r := must[apptest.Reply](c.t)(c.api.Do(method, path, body, all...))
		if r.Status < http.StatusMultipleChoices {
			return r.Body
		}
		effects = append(effects, platform.ParseUnconfirmed(r.Body)...)
		if platform.ConfirmationOf(effects) == confirmed {
			c.fail("%s: %s %s: %d %s", c.api.User, method, path, r.Status, r.Body)
			return nil
		}
	}
}

// post creates something, and returns its ID if it has one.
func (c client) post(path, body string, args ...any) (id string) {
	c.t.Helper()
	return idOf(c.do(http.MethodPost, path, fmt.Sprintf(body, args...)))
}

func (c client) put(path, body string, args ...any) {
	c.t.Helper()
	c.do(http.MethodPut, path, fmt.Sprintf(body, args...))
}

func (c client) delete(path string) {
	c.t.Helper()
	c.do(http.MethodDelete, path, "")
}

// await waits until the response to a GET contains a text, and returns that response.
func (c client) await(path, text string) (body []byte) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		r, err := c.api.Expect(http.StatusOK, http.MethodGet, path, "")
		body = r.Body
		if err == nil && !strings.Contains(string(body), text) {
			err = fmt.Errorf("%s does not contain %s: %.1000s", path, text, body)
		}
		return err
	}))
	return body
}

// list returns the items of all pages of a list.
func (c client) list(path, name string) (items [][]byte) {
	c.t.Helper()
	check(c.t, c.api.Each(path+"?pageSize=2000", name, func(item []byte) error {
		items = append(items, item)
		return nil
	}))
	return items
}

// submit queues a command, and returns the path of its operation.
func (c client) submit(d device, command string) string {
	c.t.Helper()
	return platform.OperationsPath + "/" + c.post(platform.OperationsPath, `{"deviceId":%q,"c8y_Command":{"text":%q}}`, d.ID, command)
}

func idOf(response []byte) string {
	var created struct{ ID json.RawMessage }
	_ = json.Unmarshal(response, &created) // some responses are empty
	return strings.Trim(string(created.ID), `"`)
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
