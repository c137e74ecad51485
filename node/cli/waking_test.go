package cli

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestTheWakeFlagNeedsAServerThatCanWake(t *testing.T) {
	for status, want := range map[int]error{http.StatusNotFound: errCannotWake, http.StatusForbidden: nil} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(node.Close)
		inv := &invocation{api: &nodeAPI{base: node.URL, token: "token"}}
		if err := inv.checkWakeFlag(true); !errors.Is(err, want) {
			t.Errorf("status %d: got %v, want %v", status, err, want)
		}
	}
}
