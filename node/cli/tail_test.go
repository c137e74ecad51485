package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// The command resumes behind the last whole event, escapes what a device sent, and ends when it is refused.
func TestTail(t *testing.T) {
	t.Parallel()
	const event = `data: {"type":"dormouse.event.created","subject":"7","time":"2026-01-02T03:04:05.006Z","data":{"text":"%s"}}`
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id := r.Header.Get("Last-Event-ID"); id != "" {
			http.Error(w, `{"error":"stream/Forbidden","message":"Refused after `+id+`."}`, http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "id: one\n\n"+event+"\nid: two\n\n"+event+"\nid: three\n", "\u009b31m\u202e\\n", "cut off")
	}))
	defer node.Close()
	var out, errs strings.Builder
	inv := &invocation{System: System{Out: escaper{&out}, Err: &errs}, flags: new(flagSet)}
	inv.api = &nodeAPI{base: node.URL, token: "token"}
	err := inv.tail(&tailFlags{kinds: []string{"events"}})
	if want := `2026-01-02T03:04:05.006Z  event.created           7  {"text":"\u009b31m\u202e\n"}` + "\n"; out.String() != want {
		t.Errorf("printed %q", out.String())
	}
	if err == nil || err.Error() != "Refused after two." || !strings.Contains(errs.String(), "reconnecting") {
		t.Errorf("ended with %v, after %q", err, errs.String())
	}
}
