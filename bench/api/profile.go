package api

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

// CPUProfile has the server profile itself for whole seconds, and returns the file for `go tool pprof`.
func CPUProfile(ctx context.Context, base string, length time.Duration) ([]byte, error) {
	url := fmt.Sprintf("%s/debug/pprof/profile?seconds=%d", base, length/time.Second)
	return callWithin(ctx, length+timeout, http.MethodGet, url, "application/json", nil)
}
