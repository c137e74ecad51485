package client_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/client"
)

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

// collect returns one text for each item of a list.
func collect[T any](list iter.Seq2[T, error], text func(T) string) (all []string) {
	for item, err := range list {
		check(err)
		all = append(all, text(item))
	}
	return all
}

func errorOf[T any](_ T, err error) error { return err }

func TestDevices(t *testing.T) {
	ctx := t.Context()
	wanted := client.NewDevice{Endpoint: "urn:a/b c", Name: "Cellar", PSKIdentity: "cellar", PSK: []byte("0123456789abcdef"), Fields: map[string]any{"type": "pump"}, IdempotencyKey: "cellar"}
	id := must(admin.AddDevice(ctx, wanted))
	equal(t, "repeated", must(admin.AddDevice(ctx, wanted)), id)
	equal(t, "name in use", client.StatusCode(errorOf(admin.AddDevice(ctx, client.NewDevice{Endpoint: wanted.Endpoint}))), 409)
	equal(t, "ID", must(admin.DeviceID(ctx, wanted.Endpoint)), id)

	check(admin.Do(ctx, http.MethodPut, platform.ObjectsPath+"/"+id, map[string]any{"c8y_Hardware": 7, "c8y_Firmware": map[string]any{"name": 1, "version": "2"}}, nil))
	check(admin.Do(ctx, http.MethodPost, platform.ObjectsPath, map[string]any{"name": "Cellar door", "type": "pump"}, nil))
	d := must(admin.Device(ctx, id))
	equal(t, "device", []string{d.Name, d.Endpoint, d.Registration.SecurityMode, d.Firmware.Version, string(d.Members["c8y_Hardware"])}, []string{"Cellar", "urn:a/b c", "PSK", "2", "7"})
	for f, want := range map[client.DeviceFilter][]string{{Type: "pump"}: {id}, {Text: "cell"}: {id}, {Type: "pump", Text: "attic"}: nil} {
		equal(t, fmt.Sprint(f), collect(admin.Devices(ctx, f), func(d *client.Device) string { return d.ID }), want)
	}

	for _, none := range []string{"", ".", "..", id + "/childDevices"} {
		equal(t, "reading "+none, client.StatusCode(errorOf(admin.Device(ctx, none))), 404)
		equal(t, "deleting "+none, client.StatusCode(admin.DeleteDevice(ctx, none)), 404)
	}
	check(admin.DeleteDevice(ctx, id))
	equal(t, "deleted", client.StatusCode(errorOf(admin.DeviceID(ctx, wanted.Endpoint))), 404)
}

func TestOperationsAndFirmware(t *testing.T) {
	ctx := t.Context()
	device := must(admin.AddDevice(ctx, client.NewDevice{Endpoint: "asleep"}))
	var made struct{ ID string }
	check(admin.Do(ctx, http.MethodPost, platform.ObjectsPath, map[string]any{"type": platform.PackageType, "name": "meter", "c8y_Filter": map[string]string{"type": "meter"}}, &made))
	equal(t, "package", must(admin.FirmwarePackage(ctx, made.ID)).Name, "meter")
	equal(t, "packages", len(must(admin.FirmwarePackages(ctx, "meter")).Packages), 1)
	equal(t, "packages of another type", len(must(admin.FirmwarePackages(ctx, "pump")).Packages), 0)

	request := client.Request{Command: "read /3", Fragments: map[string]any{"description": 5, "Id": "mine"}, IdempotencyKey: "read"}
	read := must(admin.CreateOperation(ctx, device, request))
	equal(t, "repeated", must(admin.CreateOperation(ctx, device, request)).ID, read.ID)
	equal(t, "reason", must(admin.Operation(ctx, read.ID)).Waiting.Reason, platform.WaitsForFirst)
	firmware := platform.FirmwareUpdate{Name: "meter", Version: "2", URL: "coap://127.0.0.1/2.bin"}
	update := must(admin.CreateOperation(ctx, device, client.Request{Firmware: &firmware, Description: "spring"}))
	equal(t, "update", []any{update.Firmware, update.Description}, []any{firmware, "spring"})
	check(admin.CancelOperation(ctx, read.ID))
	equal(t, "cancelled", must(admin.WaitForOperation(ctx, read.ID)).FailureReason, "cancelled")

	for _, c := range []struct {
		filter client.OperationFilter
		want   []string
	}{
		{client.OperationFilter{}, []string{read.ID, update.ID}},
		{client.OperationFilter{NewestFirst: true}, []string{update.ID, read.ID}},
		{client.OperationFilter{Statuses: []string{client.Failed, client.Successful}}, []string{read.ID}},
		{client.OperationFilter{Fragment: platform.FirmwareFragment}, []string{update.ID}},
		{client.OperationFilter{To: read.Created}, nil},
		{client.OperationFilter{From: update.Created.Add(time.Second)}, nil},
	} {
		c.filter.DeviceID = device
		equal(t, fmt.Sprint(c.filter), collect(admin.Operations(ctx, c.filter), func(o *client.Operation) string { return o.ID }), c.want)
	}
}

func TestBulkOperations(t *testing.T) {
	ctx := t.Context()
	device := must(admin.AddDevice(ctx, client.NewDevice{Endpoint: "one-of-many"}))
	start := time.Now().Add(time.Hour).Truncate(time.Second)
	b := must(admin.CreateBulkOperation(ctx, client.BulkOptions{DeviceIDs: []string{device}, Start: start, Pause: 1500 * time.Millisecond, Note: "night"}, client.Request{Command: "read /3"}))
	equal(t, "created", []any{b.Start.Equal(start), b.Ramp, b.Note, b.Summary()}, []any{true, 1.5, "night", "read /3"})
	check(apptest.Eventually(func() error {
		if must(admin.BulkOperation(ctx, b.ID)).Details.Selecting {
			return errors.New("still selecting")
		}
		return nil
	}))
	deviceID := func(d *platform.BulkDevice) string { return d.ID }
	equal(t, "devices", collect(admin.BulkDevices(ctx, b.ID), deviceID), []string{device})
	equal(t, "failed devices", collect(admin.BulkDevices(ctx, b.ID, client.Failed), deviceID), nil)

	check(admin.CancelBulkOperation(ctx, b.ID))
	note := func(b *platform.BulkOperation) string { return b.Note }
	equal(t, "not cancelled", collect(admin.BulkOperations(ctx, client.BulkFilter{}), note), nil)
	equal(t, "all", collect(admin.BulkOperations(ctx, client.BulkFilter{WithCancelled: true}), note), []string{"night"})
}

func TestMeasurementsOverSeveralPages(t *testing.T) {
	ctx := t.Context()
	device := must(admin.AddDevice(ctx, client.NewDevice{Endpoint: "counter"}))
	begin := time.Now().Add(-time.Hour).Truncate(time.Second)
	var posted []any
	var want []string
	for i := range 450 {
		n := int64(1<<62 + i) // no float64 holds it
		want = append(want, fmt.Sprint(n))
		posted = append(posted, map[string]any{
			"source": map[string]string{"id": device}, "type": "count", "time": begin.Add(time.Duration(i) * time.Second),
			"pulses": map[string]any{"n": map[string]any{"value": n}},
		})
	}
	check(admin.Do(ctx, http.MethodPost, platform.MeasurementsPath, map[string]any{"measurements": posted}, nil))
	number := func(m *client.Measurement) string { return m.Values[0].Number.String() }
	equal(t, "all", collect(admin.Measurements(ctx, client.MeasurementFilter{DeviceID: device}), number), want)
	some := client.MeasurementFilter{DeviceID: device, Type: "count", Fragment: "pulses", Series: "n", From: begin.Add(time.Second), To: begin.Add(3 * time.Second)}
	equal(t, "range", collect(admin.Measurements(ctx, some), number), want[1:3])
	newest := ""
	for m, err := range admin.Measurements(ctx, client.MeasurementFilter{DeviceID: device, NewestFirst: true}) {
		check(err)
		newest = number(m)
		break
	}
	equal(t, "newest", newest, want[449])
}

// transport answers requests without a network.
type transport http.HandlerFunc

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	f(w, r)
	return w.Result(), nil
}

func mockClient(f transport) *client.Client {
	return must(client.New(client.Config{URL: "http://node.test/", Token: "secret", Transport: f}))
}

func TestErrors(t *testing.T) {
	wrongPassword := must(client.New(client.Config{URL: nodeURL, User: "management/nobody", Password: "wrong"}))
	equal(t, "login", client.StatusCode(errorOf(wrongPassword.Device(t.Context(), "1"))), 401)
	for body, want := range map[string]client.Error{
		`{"error":"a/b","message":"No leader."}`: {Status: 503, Kind: "a/b", Message: "No leader.", RetryAfter: 2 * time.Second},
		"<h1>Moved</h1>":                         {Status: 302, Message: "Found. <h1>Moved</h1>", RetryAfter: 2 * time.Second},
	} {
		err := mockClient(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "2")
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(want.Status)
			io.WriteString(w, body)
		}).Get(t.Context(), "/x", nil, nil)
		want.Body = body
		equal[error](t, body, err, &want)
	}
	for _, address := range []string{"", "127.0.0.1:8080", "ftp://node.test", "http://a:b@node.test", "http://node.test?x"} {
		if _, err := client.New(client.Config{URL: address}); err == nil {
			t.Errorf("New accepts %q", address)
		}
	}
	c := mockClient(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{"items":[]}`) })
	for want, err := range map[string]error{
		"slash":                     c.Get(t.Context(), ".other.test/", nil, nil),
		"does not contain the list": errorOf(client.GetPage[int](t.Context(), c, "/x", "things", nil)),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestListShrinksPagesAndStaysWithItsNode(t *testing.T) {
	var asked []string
	c := mockClient(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.URL.String())
		equal(t, "login", r.Header.Get("Authorization"), "Bearer secret")
		switch q := r.URL.Query(); {
		case q.Get("pageSize") != "1":
			w.Header().Set(api.MaxPageSizeHeader, "1")
			w.WriteHeader(http.StatusUnprocessableEntity)
		case q.Get("cursor") == "":
			io.WriteString(w, `{"items":["a"],"next":"http://inner.test/x?pageSize=1&cursor=b"}`)
		case q.Get("cursor") == "b":
			io.WriteString(w, `{"items":[],"cursor":"c"}`)
		default:
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	var got []string
	for item, err := range client.List[string](t.Context(), c, "/x", "items", nil) {
		got = append(got, fmt.Sprint(item, client.StatusCode(err)))
	}
	equal(t, "items", got, []string{"a0", "503"})
	const at = "http://node.test/x?"
	equal(t, "requests", asked, []string{at + "pageSize=200", at + "pageSize=1", at + "cursor=b&pageSize=1", at + "cursor=c&pageSize=1"})
	equal(t, "a page by number", client.StatusCode(c.Get(t.Context(), "/x", url.Values{"pageSize": {"9"}, "currentPage": {"2"}}, nil)), 422)
}

func TestWaitingEndsWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		c := mockClient(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{"status":"PENDING"}`) })
		equal(t, "error", errorOf(c.WaitForOperation(ctx, "1")), context.DeadlineExceeded)
	})
}

func TestWaitingOutlastsARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		statuses := []int{0, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusOK, http.StatusNotFound}
		c := must(client.New(client.Config{URL: "http://node.test", Transport: restartingNode{&statuses}}))
		equal(t, "status", must(c.WaitForOperation(t.Context(), "1")).Status, client.Successful)
		equal(t, "a deleted operation", client.StatusCode(errorOf(c.WaitForOperation(t.Context(), "1"))), http.StatusNotFound)
	})
}

func TestWaitingEndsAtAPermanentFailure(t *testing.T) {
	plain := httptest.NewServer(http.NotFoundHandler())
	defer plain.Close()
	outdated := httptest.NewUnstartedServer(http.NotFoundHandler())
	outdated.TLS = &tls.Config{MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS10}
	outdated.StartTLS()
	defer outdated.Close()
	untrusted := httptest.NewTLSServer(http.NotFoundHandler())
	defer untrusted.Close()
	for what, address := range map[string]string{
		"https to a plain port":    "https://" + plain.Listener.Addr().String(),
		"no common TLS version":    outdated.URL,
		"an untrusted certificate": untrusted.URL,
		"an invalid port":          "http://127.0.0.1:99999",
	} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		_, err := must(client.New(client.Config{URL: address})).WaitForOperation(ctx, "1")
		if err == nil || ctx.Err() != nil {
			t.Errorf("%s: the wait ended with %v, want the failure of the first request", what, err)
		}
		cancel()
	}
}

// restartingNode responds with each of the statuses in turn. For the status 0, it refuses the connection.
type restartingNode struct{ statuses *[]int }

func (n restartingNode) RoundTrip(*http.Request) (*http.Response, error) {
	status := (*n.statuses)[0]
	*n.statuses = (*n.statuses)[1:]
	if status == 0 {
		return nil, syscall.ECONNREFUSED
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(`{"status":"SUCCESSFUL"}`))}, nil
}
