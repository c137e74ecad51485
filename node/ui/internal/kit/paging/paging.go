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
	pageQuery := v.URL.Query()
	apiQuery := url.Values{"pageSize": {strconv.Itoa(pageSize)}, "cursor": pageQuery["after"]}
	maps.Copy(apiQuery, query)
	items, cursor, err := getListPage[T](v, path, list, apiQuery)
	pageQuery.Del("saved")
	if pageQuery.Has("after") {
		pageQuery.Del("after")
		p.First = v.URL.EscapedPath() + "?" + pageQuery.Encode()
	}
	if cursor != "" {
		pageQuery.Set("after", cursor)
		p.Next = v.URL.EscapedPath() + "?" + pageQuery.Encode()
	}
	return items, p, err
}
