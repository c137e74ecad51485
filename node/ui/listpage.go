package ui

import (
	"maps"
	"net/url"
	"strconv"
)

// listPager leads through a list of the API by its cursor. The template "list-pager" writes it.
type listPager struct{ First, Next string }

// listPage reads the page of a list that the address names.
func listPage[T any](v *visit, path string, query url.Values, list string) (items []T, p listPager, err error) {
	here := v.URL.Query()
	asked := url.Values{"pageSize": {strconv.Itoa(perPage)}, "cursor": here["after"]}
	maps.Copy(asked, query)
	items, cursor, err := listed[T](v, path, list, asked)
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
