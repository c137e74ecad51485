package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestTheEndOfAnImportIsNoticedSoon(t *testing.T) {
	for waited, want := range map[time.Duration]time.Duration{
		0:                       15 * time.Millisecond,
		2400 * time.Millisecond: 100 * time.Millisecond,
		time.Hour:               500 * time.Millisecond,
	} {
		if got := filePollPause(waited); got != want {
			t.Errorf("after %v, the pause is %v, want %v", waited, got, want)
		}
	}
}

func TestAnImportOutwaitsTheQuotaOfRequests(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch requests.Add(1) {
		case 1:
			io.WriteString(w, `{"id":"4711","deviceId":"1","status":"PENDING"}`)
		case 2:
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
		case 3:
			io.WriteString(w, `{"id":"4711","deviceId":"1","status":"SUCCESSFUL"}`)
		default:
			io.WriteString(w, "line;endpoint;result;column;reason;code\n2;a;created;;;\n")
		}
	}))
	defer server.Close()
	var told strings.Builder
	system := System{strings.NewReader("ID\na\n"), io.Discard, &told, func(string) string { return "" }}
	if status := Run("devices", []string{"import", "-", "--api", server.URL}, system); status != Done {
		t.Errorf("status %d: %s", status, &told)
	}
}
