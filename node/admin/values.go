package admin

import (
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// listValues lists the last values of a device: all, or those below ?path=.
// A page holds all that a device usually has unless the client says otherwise.
func (s *site) listValues(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	below, g := q.below(), q.paging(platform.MaxPageSize)
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.in(r).Values(r.Context(), id, below, g.page())
	item := func(dst []byte, v *platform.LastValue, _ string) []byte { return platform.AppendLastValue(dst, v) }
	return pageOf(r, platform.Values, mediaValues, g, list, item, err)
}
