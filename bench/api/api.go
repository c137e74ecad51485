package api

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

const (
	page    = 2000 // objects per page, the most there may be
	timeout = 30 * time.Second
	workers = 8 // connections that are kept to a server
)

var client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: workers}}

// Call is one request of the API, whose answer must be a success. body is nil
// for none.
func Call(ctx context.Context, method, url string, body []byte) ([]byte, error) {
	return call(ctx, method, url, "application/json", body)
}

func call(ctx context.Context, method, url, contentType string, body []byte) ([]byte, error) {
	return callWithin(ctx, timeout, method, url, contentType, body)
}

func callWithin(ctx context.Context, patience time.Duration, method, url, contentType string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	status, response, err := Send(ctx, client, method, url, http.Header{"Content-Type": {contentType}}, body)
	if err != nil && status != 0 {
		return nil, statusError{status, err}
	}
	return response, err
}

// Send makes one authorized request with the given client, and returns the status and the body of the response. A status
// that is no success is also an error. The status is 0 if no complete response has arrived.
func Send(ctx context.Context, c *http.Client, method, url string, header http.Header, body []byte) (status int, response []byte, err error) {
	r, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return 0, nil, fmt.Errorf("api: the request %s %s is not valid", method, platform.MaskURL(url)) // err quotes the URL
	}
	maps.Copy(r.Header, header)
	Authorize(r)
	answer, err := c.Do(r)
	if err != nil {
		return 0, nil, fmt.Errorf("api: %w", err)
	}
	defer answer.Body.Close()
	response, err = io.ReadAll(io.LimitReader(answer.Body, platform.MaxCollection))
	if err != nil {
		return 0, nil, fmt.Errorf("api: the request %s %s failed: %w", method, r.URL.Redacted(), err)
	}
	if answer.StatusCode/100 != 2 {
		err = fmt.Errorf("api: the request %s %s failed with the status %s: %.200s", method, r.URL.Redacted(), answer.Status, response)
	}
	return answer.StatusCode, response, err
}

// statusError is an answer that is no success.
type statusError struct {
	status int
	error
}

// Objects pages through the inventory of the API at base
// ("http://127.0.0.1:8080") and returns those of the wanted names that are there.
func Objects(ctx context.Context, base string, wanted map[string]bool) (map[string]ids.Object, error) {
	found := map[string]ids.Object{}
	for number := 1; ; number++ {
		body, err := Call(ctx, http.MethodGet, fmt.Sprintf("%s%s?pageSize=%d&currentPage=%d", base, platform.ObjectsPath, page, number), nil)
		if err != nil {
			return nil, err
		}
		var c platform.Page[platform.ManagedObjectJSON]
		err = json.Unmarshal(body, &c)
		if err != nil {
			return nil, fmt.Errorf("api: cannot read the inventory: %w", err)
		}
		for _, m := range c.Items {
			id, err := ids.ParseObject(m.ID)
			if err != nil {
				return nil, fmt.Errorf("api: cannot read the inventory: %w", err)
			}
			if wanted[m.Name] {
				found[m.Name] = id
			}
		}
		if len(c.Items) < page || len(found) == len(wanted) {
			return found, nil
		}
	}
}
