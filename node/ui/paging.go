package ui

import (
	"maps"
	"net/url"
	"strconv"
)

// listPager holds the links to the first and the next page of a list. The template "list-pager"
// shows them.
type listPager struct{ First, Next string }

// getPagedList reads the page of a list that the URL parameter "after" selects, and returns the
// links to the first and the next page.
func getPagedList[T any](v *visit, path string, query url.Values, list string) (items []T, p listPager, err error) {
	here := v.URL.Query()
	asked := url.Values{"pageSize": {strconv.Itoa(pageSize)}, "cursor": here["after"]}
	maps.Copy(asked, query)
	items, cursor, err := getListPage[T](v, path, list, asked)
	here.Del("saved")
	if here.Has("after") {
		here.Del("after")
		p.First = v.URL.EscapedPath() + "?" + here.Encode()
	}
	if cursor != "" {
		here.Set("after", cursor)
		p.Next = v.URL.EscapedPath() + "?" + here.Encode()
	}
	return items, p, err
}
