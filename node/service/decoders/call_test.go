package decoders

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
)

// Each kind of response from a server on loopback gives the right result.
func TestCalls(t *testing.T) {
	elsewhere := 0
	stop := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/good":
			_, _ = w.Write([]byte(`{"success":true}`))
		case "/nothing":
			w.WriteHeader(http.StatusNoContent)
		case "/silent":
		case "/broken":
			http.Error(w, "it broke", http.StatusInternalServerError)
		case "/moved":
			http.Redirect(w, r, "/elsewhere", http.StatusPermanentRedirect)
		case "/elsewhere":
			elsewhere++
		case "/slow":
			_, _ = w.Write([]byte(`{"success":`))
			w.(http.Flusher).Flush()
			select {
			case <-r.Context().Done():
			case <-stop:
			}
		}
	}))
	defer server.Close()
	defer close(stop)
	targets, err := decoder.ParseTargets("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	allowed, barred := newClient(&Guard{Targets: targets}), newClient(&Guard{})
	for _, c := range []struct {
		path   string
		client *http.Client
		status int
		why    string
	}{
		{"/good", allowed, 200, ""},
		{"/nothing", allowed, 204, ""},
		{"/silent", allowed, 200, "Malformed"},
		{"/broken", allowed, 500, "The decoder service responded with 500 Internal Server Error: it broke."},
		{"/moved", allowed, 308, `to "/elsewhere"; redirects are not followed`},
		{"/slow", allowed, 200, "within 200ms"},
		{"/good", barred, 0, "--decoder-targets"},
	} {
		s := target{name: "d", url: server.URL + c.path, timeout: 200 * time.Millisecond}
		if c.path != "/slow" {
			s.timeout = time.Minute
		}
		r := s.call(t.Context(), c.client, "1", &decoder.Request{Path: lwm2m.NewPath(3, 0, 0)}, time.Now())
		if r.status != c.status || !strings.Contains(r.failure, c.why) || (r.failure == "") != (c.why == "") || (r.answer == nil) != (c.why != "") {
			t.Errorf("%s: %d %q, want %d %q", c.path, r.status, r.failure, c.status, c.why)
		}
	}
	if elsewhere > 0 {
		t.Error("a redirection was followed")
	}
}

// A response is an answer, a rejection, a failure about one value, or a failure of the decoder.
func TestWhoseFailure(t *testing.T) {
	const refusal = `{"success":false,"message":"too short"}`
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{200, refusal, "rejected"}, {400, refusal, "rejected"}, {422, refusal, "rejected"},
		{400, `{"success":true}`, "value"}, {400, "no", "value"}, {413, "", "value"}, {500, refusal, "value"}, {200, `{"events":[{}]}`, "value"},
		{401, refusal, "decoder"}, {404, "", "decoder"}, {429, refusal, "decoder"}, {500, "{}", "decoder"}, {503, refusal, "decoder"}, {200, "<html>", "decoder"},
	} {
		r, got := callResult{status: c.status, body: []byte(c.body)}, "decoder"
		switch err := r.parse(1, began); {
		case err == nil && r.answer.Refused:
			got = "rejected"
		case err == nil:
			got = "answered"
		case r.badValue:
			got = "value"
		}
		if got != c.want {
			t.Errorf("%d %s: %s, want %s", c.status, c.body, got, c.want)
		}
	}
}

// A literal address outside the targets is refused when it is entered, with the flag to set.
func TestBarredAddressNamesTheFlag(t *testing.T) {
	address := "http://127.0.0.1"
	err := (&Service{shared: &shared{}}).applyChange(&record{}, "", "d", &api.DecoderChange{URL: &address})
	const want = "url: the address is 127.0.0.1, which is not allowed for decoders; the operator of the node can allow it with --decoder-targets."
	if _, got := api.Describe(err); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
