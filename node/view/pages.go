package view

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/client"
)

// Query returns the query parameters for requesting one page of the API's device search with these columns.
// The argument typed is the search filter as the user entered it.
func (list Columns) Query(typed, cursor string, size int) url.Values {
	query := url.Values{"q": {typed}, "pageSize": {strconv.Itoa(size)}}
	if cursor != "" {
		query.Set("cursor", cursor)
	}
	var paths []string
	for _, c := range list {
		switch c.Order {
		case search.ByValue:
			paths = append(paths, c.Name)
		case search.ByAttribute:
			query.Set("withAttributes", "true")
		case search.ByGroup:
			query.Set("withGroups", "true")
		}
	}
	if len(paths) > 0 {
		query.Set("values", strings.Join(paths, ","))
	}
	return query
}

const (
	// pageSize is the number of devices that All requests per page.
	pageSize = 1000
	// retryPause is the delay before an incomplete page is requested again.
	retryPause = 200 * time.Millisecond
	// maxCountingTries and maxMissingTries limit how often an incomplete page of devices is requested. The
	// first applies while the server is still counting its devices, and the second while a node does not
	// respond.
	maxCountingTries, maxMissingTries = 300, 3
)

// A Getter sends a GET request to the API and decodes the JSON response into result.
type Getter func(path string, query url.Values, result any) error

// All returns an iterator that yields each device that matches the search exactly once, in the search's
// order. If the list cannot be read completely, the iterator ends with an error instead of omitting devices.
//
// Paging can skip a device whose sort value changes between two pages. All detects this by comparing the
// number of devices with the total that the API reports. It then reads the list again in a stable order, and
// yields the skipped devices last.
func (list Columns) All(ctx context.Context, get Getter, s search.Search) iter.Seq2[*api.FoundDevice, error] {
	return func(yield func(*api.FoundDevice, error) bool) {
		yielded := map[string]struct{}{}
		for _, search := range []search.Search{s, s.SortedBy(search.New, lwm2m.Path{})} {
			pages := 0
			total := int64(0)
			for cursor := ""; pages == 0 || cursor != ""; pages++ {
				page, err := readWholePage(ctx, get, list.Query(search.String(), cursor, pageSize))
				if err != nil {
					yield(nil, err)
					return
				}
				cursor = page.Cursor
				total = page.Count.Total
				for i := range page.Devices {
					d := &page.Devices[i]
					if _, repeated := yielded[d.ID]; repeated {
						continue
					}
					yielded[d.ID] = struct{}{}
					if !yield(d, nil) {
						return
					}
				}
			}
			if pages == 1 || int64(len(yielded)) >= total {
				return
			}
		}
	}
}

// readWholePage requests one page of the device search, and retries until all shards have contributed
// to it. It returns an error if the retry limits are reached.
func readWholePage(ctx context.Context, get Getter, query url.Values) (api.Found, error) {
	for try, missed := 1, 0; ; try++ {
		var page api.Found
		if err := get(platform.DevicesPath, query, &page); err != nil || page.None() {
			return page, err
		}
		reason := "The devices are still being counted."
		if len(page.Missing) > 0 {
			missed++
			reason = page.Missing[0].Reason
		}
		if try == maxCountingTries || missed == maxMissingTries {
			return page, &client.Error{Status: http.StatusServiceUnavailable, Message: "The device list would be incomplete. " + reason}
		}
		if !timing.Sleep(ctx, retryPause) {
			return page, fmt.Errorf("stopped waiting for the complete device list: %w", ctx.Err())
		}
	}
}
