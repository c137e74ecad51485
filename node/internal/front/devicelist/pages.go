package devicelist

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
	"dormouse/codec/words"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/client"
)

// Query returns the parameters of the API's search for one page with these columns.
func (list Columns) Query(typed, cursor string, size int) url.Values {
	query := url.Values{"q": {typed}, "pageSize": {strconv.Itoa(size)}}
	if cursor != "" {
		query.Set("cursor", cursor)
	}
	var paths []string
	for _, c := range list {
		switch c.Order {
		case words.ByValue:
			paths = append(paths, c.Name)
		case words.ByGroup:
			query.Set("withGroups", "true")
		}
	}
	if len(paths) > 0 {
		query.Set("values", strings.Join(paths, ","))
	}
	return query
}

const (
	// pageSize is how many devices All reads at a time.
	pageSize = 1000
	// retryPause is how long it waits before it asks again for a page that lacks devices.
	retryPause = 200 * time.Millisecond
	// maxCountingTries and maxMissingTries bound how often it does so while devices are being counted,
	// and while a node does not answer.
	maxCountingTries, maxMissingTries = 300, 3
)

// A Getter decodes the API's answer to a GET into result.
type Getter func(path string, query url.Values, result any) error

// All yields each device that a search finds exactly once, in its order. It ends with an error rather
// than leave devices out.
//
// A device whose value changes between two pages may move past the cursor. If fewer devices came than
// match, All reads the list again in an order in which none moves, and yields the missed ones last.
func (list Columns) All(ctx context.Context, get Getter, s words.Search) iter.Seq2[*backend.FoundDevice, error] {
	return func(yield func(*backend.FoundDevice, error) bool) {
		yielded := map[string]struct{}{}
		for _, search := range []words.Search{s, s.SortedBy(words.New, lwm2m.Path{})} {
			pages, total := 0, int64(0)
			for cursor := ""; pages == 0 || cursor != ""; pages++ {
				page, err := readWholePage(ctx, get, list.Query(search.String(), cursor, pageSize))
				if err != nil {
					yield(nil, err)
					return
				}
				cursor, total = page.Cursor, page.Count.Total
				for i := range page.Devices {
					d := &page.Devices[i]
					if _, repeated := yielded[d.ID]; repeated {
						continue
					}
					if yielded[d.ID] = struct{}{}; !yield(d, nil) {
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

// readWholePage reads a page, again and again until all shards have had a part in it.
func readWholePage(ctx context.Context, get Getter, query url.Values) (backend.Found, error) {
	for try, missed := 1, 0; ; try++ {
		var page backend.Found
		if err := get(platform.DevicesPath, query, &page); err != nil || page.None() {
			return page, err
		}
		reason := "They are still being counted."
		if len(page.Missing) > 0 {
			missed, reason = missed+1, page.Missing[0].Reason
		}
		if try == maxCountingTries || missed == maxMissingTries {
			return page, &client.Error{Status: http.StatusServiceUnavailable, Message: "The list would lack some devices. " + reason}
		}
		if !timing.Sleep(ctx, retryPause) {
			return page, fmt.Errorf("waiting for all devices: %w", ctx.Err())
		}
	}
}
