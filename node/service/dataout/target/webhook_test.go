package target

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/decoder"
	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/feed"
)

var loopbackEnv = Env{Guard: &outbound.Guard{Targets: decoder.Targets{netip.MustParsePrefix("127.0.0.1/32")}}}

// batchOf returns a message for each device. Its ID is its index.
func batchOf(devices ...ids.Object) (batch []feed.Message) {
	for i, device := range devices {
		batch = append(batch, feed.Message{ID: strconv.Itoa(i), Source: "/s", Type: "t", Device: device, Time: time.Unix(0, 0), Data: []byte(`{}`)})
	}
	return batch
}

func openHook(t *testing.T, members string, handler http.HandlerFunc) Target {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	hook, err := Open(parseConfig(t, `"type":"webhook","url":"`+server.URL+`",`+members), loopbackEnv)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(hook.Close)
	return hook
}

func TestWebhookRequest(t *testing.T) {
	hook := openHook(t, `"secret":"SECRET","headers":{"x-key":"k"}`, func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		const want = `{"specversion":"1.0","id":"0","source":"/s","type":"t","subject":"7","time":"1970-01-01T00:00:00.000Z","datacontenttype":"application/json","data":{}}`
		at, _ := strconv.ParseInt(r.Header.Get("webhook-timestamp"), 10, 64)
		if string(body) != want || r.Header.Get("X-Key") != "k" || r.Header.Get("Content-Type") != "application/cloudevents+json" ||
			r.Header.Get("webhook-signature") != decoder.Sign(decoder.KeyOf(testSecret), "0", time.Unix(at, 0), body) {
			t.Errorf("got %v\n%s", r.Header, body)
		}
	})
	if n, err := hook.Send(t.Context(), batchOf(7)); n != 1 || err != nil {
		t.Errorf("got %d, %v", n, err)
	}
}

func TestWebhookAnswers(t *testing.T) {
	for _, c := range []struct {
		status           int
		retryAfter, body string
		want             error
	}{
		{status: 204},
		{400, "", "no\r\n\x1b[0m \xff Bearer hunter2, hunter2", &RefusedError{"the webhook responded with 400 Bad Request: no [0m …, …", 1}},
		{413, "", strings.Repeat("é", 9000), &RefusedError{"the webhook responded with 413 Request Entity Too Large: " + strings.Repeat("é", 160) + "…", 1}},
		{410, "", "", &GoneError{"the webhook responded with 410 Gone"}},
		{429, "7", "", &BusyError{"the webhook responded with 429 Too Many Requests", 7 * time.Second}},
		{503, "99999999999999999999", "", &BusyError{"the webhook responded with 503 Service Unavailable", time.Hour}},
		{503, "Fri, 01 Jan 2100 00:00:00 GMT", "", &BusyError{"the webhook responded with 503 Service Unavailable", time.Hour}},
		{404, "-1", "", errors.New("the webhook responded with 404 Not Found")},
		{307, "", "", errors.New("the webhook responded with 307 Temporary Redirect, but redirects are not followed: enter the final URL")},
	} {
		hook := openHook(t, `"headers":{"Authorization":"Bearer hunter2"}`, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/" {
				t.Error("a redirect was followed")
			}
			w.Header().Set("Location", "/elsewhere")
			w.Header().Set("Retry-After", c.retryAfter)
			w.WriteHeader(c.status)
			io.WriteString(w, c.body)
		})
		if _, err := hook.Send(t.Context(), batchOf(1)); !reflect.DeepEqual(err, c.want) {
			t.Errorf("%d: got %#v, want %#v", c.status, err, c.want)
		}
	}
}

func TestWebhookBatches(t *testing.T) {
	sizes, seen := make(chan int, 10), make(chan string, 10)
	hook := openHook(t, `"batch":3`, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		sizes <- strings.Count(string(body), "specversion")
		seen <- r.Header.Get("webhook-id")
		if strings.Contains(string(body), "bad") {
			w.WriteHeader(http.StatusUnprocessableEntity)
		}
	})
	batch := batchOf(1, 1, 1, 1, 1, 1, 1, 1, 1)
	batch[4].Data = []byte(`{"a":"` + strings.Repeat("x", maxBatchBytes) + `"}`)
	batch[6].Data = []byte(`{"bad":1}`)
	n, err := hook.Send(t.Context(), batch)
	if refusal, ok := errors.AsType[*RefusedError](err); n != 5 || !ok || refusal.Among != 3 {
		t.Errorf("got %d, %#v", n, err)
	}
	if got := fmt.Sprint(<-sizes, <-sizes, <-sizes, <-sizes, len(sizes)); got != "3 1 1 3 0" {
		t.Errorf("the requests had %s messages", got)
	}
	first := <-seen
	for len(seen) > 0 {
		<-seen
	}
	hook.Send(t.Context(), batch[:3])
	hook.Send(t.Context(), batch[:2])
	if same, shorter := <-seen, <-seen; same != first || shorter == first {
		t.Errorf("the IDs are %s, then %s for the same messages and %s for fewer", first, same, shorter)
	}
}
