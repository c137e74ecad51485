package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"dormouse/bench/device/secure"
	"dormouse/codec/platform"
	"dormouse/internal/util/parallel"
	"dormouse/internal/util/timing"
)

const (
	provisionWorkers = 128 // requests at the same time: a server commits together what comes together
	provisionTimeout = 30 * time.Second

	// A cluster answers 503 while a shard changes its leader. The waits between tries double.
	firstWait, longestWait = 50 * time.Millisecond, 30 * time.Second
)

var provisionClient = &http.Client{Timeout: provisionTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: provisionWorkers}}

// PostCredentials posts the credentials of n devices to the API at base
// ("http://127.0.0.1:8080"). Those that the server has already change nothing;
// where it has others of the same name or identity, and for all else that is no
// success, the first error ends it.
// A 503 is tried again for about a minute. It names no key.
func PostCredentials(ctx context.Context, base string, n int, of func(i int) secure.Credential) error {
	url := strings.TrimSuffix(base, "/") + platform.CredentialsPath
	return forEach(ctx, n, func(ctx context.Context, i int) error {
		c := of(i)
		body := platform.NewCredentials{Endpoint: c.Endpoint, Identity: c.Identity, Key: c.Key}.Append(nil)
		for wait := firstWait; ; wait *= 2 {
			status, err := post(ctx, url, c.Endpoint, body)
			if status != http.StatusServiceUnavailable || wait > longestWait {
				return err
			}
			if !timing.Sleep(ctx, wait) {
				return err
			}
		}
	})
}

// forEach calls do for 0 to n-1, many at a time, until the first error.
func forEach(ctx context.Context, n int, do func(ctx context.Context, i int) error) error {
	numbers := make([]int, n)
	for i := range numbers {
		numbers[i] = i
	}
	return parallel.UntilError(ctx, provisionWorkers, numbers, do)
}

func post(ctx context.Context, url, endpoint string, body []byte) (status int, err error) {
	status, _, err = Send(ctx, provisionClient, http.MethodPost, url, http.Header{"Content-Type": {"application/json"}}, body)
	if err != nil {
		return status, fmt.Errorf("provision: cannot upload the key of %s: %w", endpoint, err)
	}
	return status, nil
}
