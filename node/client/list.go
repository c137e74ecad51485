package client

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"net/url"
	"time"
)

// defaultPageSize is the page size that List requests. The API's own default of 5 would need too many
// requests.
const defaultPageSize = "200"

// A Page is one page of a list.
type Page[T any] struct {
	Items []T
	// Next is the query that gets the following page. It is nil on the last page.
	Next url.Values
}

// GetPage reads one page of the list at path. The parameter member names the JSON field of the response
// that holds the items, such as "alarms" for /alarm/alarms.
func GetPage[T any](ctx context.Context, c *Client, path, member string, query url.Values) (Page[T], error) {
	var members map[string]json.RawMessage
	if err := c.Get(ctx, path, query, &members); err != nil {
		return Page[T]{}, err
	}
	if members[member] == nil {
		return Page[T]{}, fmt.Errorf("the response to GET %s does not contain the list %q", path, member)
	}
	var page Page[T]
	err := json.Unmarshal(members[member], &page.Items)
	if err == nil {
		page.Next, err = nextQuery(members, query)
	}
	if err != nil {
		return Page[T]{}, fmt.Errorf("cannot read the response to GET %s: %w", path, err)
	}
	return page, nil
}

// nextQuery returns the query for the page that follows a response, or nil after the last page. Most
// lists provide a link to the next page, while the device search provides a cursor. The link's host is
// ignored, because it may be wrong behind a proxy.
func nextQuery(members map[string]json.RawMessage, query url.Values) (url.Values, error) {
	var link, cursor string
	for name, text := range map[string]*string{"next": &link, "cursor": &cursor} {
		if raw := members[name]; raw != nil {
			if err := json.Unmarshal(raw, text); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	switch {
	case link != "":
		u, err := url.Parse(link)
		if err != nil {
			return nil, err
		}
		return url.ParseQuery(u.RawQuery)
	case cursor != "":
		next := url.Values{}
		maps.Copy(next, query)
		next.Set("cursor", cursor)
		return next, nil
	}
	return nil, nil
}

// List iterates over the items of all pages of a list. The arguments are those of [GetPage].
// Unless query has a pageSize, a page has 200 items.
func List[T any](ctx context.Context, c *Client, path, member string, query url.Values) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		next := url.Values{"pageSize": {defaultPageSize}}
		maps.Copy(next, query)
		for next != nil {
			page, err := GetPage[T](ctx, c, path, member, next)
			if err != nil {
				var none T
				yield(none, err)
				return
			}
			for _, item := range page.Items {
				if !yield(item, nil) {
					return
				}
			}
			next = page.Next
		}
	}
}

// queryOf builds a query from the parameters whose value is not empty.
func queryOf(parameters map[string]string) url.Values {
	query := url.Values{}
	for name, value := range parameters {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}

// formatTime formats t as an RFC 3339 timestamp in UTC, for use as a request parameter. It returns ""
// for the zero time.
func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}
