package api

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"dormouse/bench/device/secure"
	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
)

const (
	provisionWorkers = 128 // requests at the same time: a server commits together what comes together
	provisionTimeout = 30 * time.Second
	maxRefusal       = 200 // bytes of an answer that are shown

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
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	next := make(chan int)
	var running sync.WaitGroup
	for range min(provisionWorkers, n) {
		running.Go(func() {
			for i := range next {
				if err := do(ctx, i); err != nil {
					cancel(err)
				}
			}
		})
	}
	for i := 0; i < n && ctx.Err() == nil; i++ {
		next <- i
	}
	close(next)
	running.Wait()
	return context.Cause(ctx)
}

func post(ctx context.Context, url, endpoint string, body []byte) (status int, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return 0, fmt.Errorf("provision: cannot upload the key of %s: %w", endpoint, err)
	}
	r.Header.Set("Content-Type", "application/json")
	Authorize(r)
	answer, err := provisionClient.Do(r)
	if err != nil {
		return 0, fmt.Errorf("provision: cannot upload the key of %s: %w", endpoint, err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, platform.MaxCollection))
	switch {
	case err != nil:
		return 0, fmt.Errorf("provision: cannot read the response to the key upload for %s: %w", endpoint, err)
	case answer.StatusCode/100 != 2:
		return answer.StatusCode, fmt.Errorf("provision: the key upload for %s failed with "+
			"the status %s: %.*s", endpoint, answer.Status, maxRefusal, text)
	}
	return answer.StatusCode, nil
}
