package admin

import (
	"encoding/base64"
	"net/http"
	"slices"

	"dormouse/node/api"
)

// maxWhole bounds the items that are read for one page of a list that is no longer than
// some ten thousands: users, tenants, device types.
const maxWhole = 1 << 17

// cut makes a page of a list that is read in its order, from behind a key on; "": from its
// beginning.
func cut[T any](p api.Page, read func(after string, limit int) ([]T, error), key func(*T) string) (l api.List[T], err error) {
	after, err := base64.RawURLEncoding.DecodeString(p.Cursor)
	if err != nil {
		return l, api.Refuse(api.ErrBadRequest, "The query parameter \"cursor\" is not a valid paging cursor for this list. Omit it to start at the first page.")
	}
	if p.Total {
		all, err := read("", maxWhole)
		if err != nil {
			return l, err
		}
		l.Total = int64(len(all))
	}
	skip := int(min(p.Skip, maxWhole))
	items, err := read(string(after), min(skip+p.Size+1, maxWhole))
	if err != nil {
		return l, err
	}
	items = items[min(skip, len(items)):]
	if len(items) > p.Size {
		items = items[:p.Size]
		l.Cursor = base64.RawURLEncoding.EncodeToString([]byte(key(&items[p.Size-1])))
	}
	l.Items = items
	return l, nil
}

// cutSorted is cut for a list that is at hand as a whole, in the order of its keys.
func cutSorted[T any](p api.Page, all []T, key func(*T) string) (api.List[T], error) {
	return cut(p, func(after string, _ int) ([]T, error) {
		return slices.DeleteFunc(slices.Clone(all), func(item T) bool { return key(&item) <= after }), nil
	}, key)
}

// sortedPageOf responds with one page of all, which is sorted by key, or returns err if that is not nil.
func sortedPageOf[T any](r *http.Request, name, media string, g paging, all []T, key func(*T) string, err error) (answer, error) {
	if err != nil {
		return answer{}, err
	}
	list, err := cutSorted(g.page(), all, key)
	return pageOf(r, name, media, g, list, appendJSON[T], err)
}
