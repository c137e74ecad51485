package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// caller sends requests that must succeed.
type caller struct {
	t   testing.TB
	api *apptest.API
}

const tenantPassword = "a word that nobody guesses"

// tenantAt is the administrator of a tenant at a node.
func tenantAt(t testing.TB, m *mate, tenant string) caller {
	return caller{t, m.api.As(tenant+"/boss", tenantPassword)}
}

// createTenant makes a tenant, and returns its administrator.
func createTenant(t testing.TB, m *mate, tenant string) caller {
	t.Helper()
	caller{t, m.api}.post("/tenant/tenants", `{"id":%q,"company":"Co","adminName":"boss","adminPass":%q}`, tenant, tenantPassword)
	c := tenantAt(t, m, tenant)
	awaitStatus(t, c.api, http.StatusOK, http.MethodGet, "/user/currentUser", "")
	return c
}

// do sends a request, and returns the body of the answer.
func (c caller) do(method, path, body string, header ...string) []byte {
	c.t.Helper()
	r := must[apptest.Reply](c.t)(c.api.Do(method, path, body, append([]string{"Accept", "application/json, */*"}, header...)...))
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

func idOf(answer []byte) string {
	var made struct{ ID json.RawMessage }
	_ = json.Unmarshal(answer, &made) // some answers are empty
	return strings.Trim(string(made.ID), `"`)
}

// addDevice adds a device without DTLS to the tenant, and lets it register.
func (c caller) addDevice(at *mate, name string) (*apptest.Device, ids.Object) {
	c.t.Helper()
	c.post(registrations, `{"endpointId":%q,"securityMode":"NO_SEC"}`, name)
	d := device(c.t, at.coap(), name)
	return d, must[ids.Endpoint](c.t)(apptest.EndpointOf(d.Location)).Object()
}

// sourceAndTime are the first members of a measurement, an event or an alarm.
func sourceAndTime(source any, ago time.Duration) string {
	return fmt.Sprintf(`"source":{"id":"%v"},"time":%q`, source, time.Now().Add(-ago).UTC().Format(time.RFC3339))
}

func sendValue(t testing.TB, d *apptest.Device, path lwm2m.Path, value float64) {
	t.Helper()
	code, err := d.Send(lwm2m.Node{Path: path, Value: lwm2m.Float(value)})
	check(t, expected(code, coap.Changed, err))
}

// await waits until the answer to a GET contains a text.
func (c caller) await(path, text string) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		r, err := c.api.Expect(http.StatusOK, http.MethodGet, path, "")
		if err == nil && !strings.Contains(string(r.Body), text) {
			err = fmt.Errorf("%s has no %s: %.2000s", path, text, r.Body)
		}
		return err
	}))
}

// temperatures are the values of the measurements that a query finds, sorted.
func (c caller) temperatures(query string) (values []float64) {
	c.t.Helper()
	for _, item := range c.list(platform.MeasurementsPath, "&type=c8y_Temperature"+query) {
		m := must[platform.Measurement](c.t)(platform.ParseMeasurement(item))
		values = append(values, must[float64](c.t)(strconv.ParseFloat(m.Values[0].String(), 64)))
	}
	slices.Sort(values)
	return values
}

// list returns the items of a list that fits one page.
func (c caller) list(path, query string) []json.RawMessage {
	c.t.Helper()
	var members map[string]json.RawMessage
	check(c.t, json.Unmarshal(must[[]byte](c.t)(readSettled(c.api, path+"?pageSize=2000"+query)), &members))
	for _, member := range members {
		var items []json.RawMessage
		if json.Unmarshal(member, &items) == nil {
			return items
		}
	}
	c.t.Fatalf("%s is no list", path)
	return nil
}

func (c caller) expectStatus(status int, method, path, body string) {
	c.t.Helper()
	if _, err := c.api.Expect(status, method, path, body); err != nil {
		c.t.Errorf("%s: %v", c.api.User, err)
	}
}

// readSettled gets a resource. It repeats the request only for 503, which a change of
// leaders may cause.
func readSettled(api *apptest.API, path string) (body []byte, err error) {
	_ = apptest.Eventually(func() error { // its last error is err
		var r apptest.Reply
		r, err = api.Expect(http.StatusOK, http.MethodGet, path, "")
		if body = r.Body; r.Status == http.StatusServiceUnavailable {
			return err
		}
		return nil
	})
	return body, err
}

// awaitStatus repeats a request, with pauses, until it gets a status.
func awaitStatus(t testing.TB, api *apptest.API, status int, method, path, body string) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		<-time.After(lookEvery)
		_, err := api.Expect(status, method, path, body)
		return err
	}))
}
