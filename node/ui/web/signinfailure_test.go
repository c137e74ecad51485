package web

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/node/service/login"
)

func TestSignInNamesALostMajority(t *testing.T) {
	message, status := signInFailure(login.ErrNotCurrent)
	if status != http.StatusServiceUnavailable || !strings.Contains(message, "majority") || strings.Contains(message, "overloaded") {
		t.Errorf("the sign-in fails with %d: %s", status, message)
	}
}
