package web

import (
	"maps"
	"net/url"
	"strconv"
)

// Pager holds the links to the first and the next page of a list. The template "list-pager"
// shows them.
type Pager struct{ First, Next string }

// LoadPagedList reads the page of a list that the URL parameter "after" selects, and returns the
// links to the first and the next page.
func LoadPagedList[T any](v *Visit, path string, query url.Values, list string) (items []T, p Pager, err error) {
	pageQuery := v.URL.Query()
	apiQuery := url.Values{"pageSize": {strconv.Itoa(PageSize)}, "cursor": pageQuery["after"]}
	maps.Copy(apiQuery, query)
	items, cursor, err := GetListPage[T](v, path, list, apiQuery)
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

// RowsPerList is the page size of the lists of operations, alarms and messages.
const RowsPerList = 50

// PageSize is the number of rows on a page of most lists.
const PageSize = 50
