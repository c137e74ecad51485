package fleet

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/searchindex"
)

// The resources that are shown for every device in a search result.
var batteryLevel, signalStrength = lwm2m.NewPath(3, 0, 9), lwm2m.NewPath(4, 0, 2)

// isBasicOrder reports whether o is one of the basic sort orders of the device list: by next contact, by name,
// or the newest device first.
func isBasicOrder(o search.Order) bool { return o <= search.New }

// checkSearch returns an error if a search shows or sorts by a resource that holds a secret. Sorting is forbidden
// because the order of the devices would reveal information about the secret.
func (f *Fleet) checkSearch(s *search.Search) error {
	for _, path := range shownResources(s) {
		if f.env.ModelOf(f.whose.tenant).Secret(path) {
			return api.Refuse(api.ErrUnprocessable, "The resource %s holds a secret, so a list cannot show it or be sorted by it.", path)
		}
	}
	return nil
}

// shownResources returns the resources whose values a search result includes: the requested resources,
// plus the resource by which the search sorts.
func shownResources(s *search.Search) []lwm2m.Path {
	if s.Order.Ascending() == search.ByValue && !slices.Contains(s.WithValues, s.Resource) {
		return append(slices.Clone(s.WithValues), s.Resource)
	}
	return s.WithValues
}

// sortResource returns the resource by whose values a search sorts, if there is one.
func (l *searcher) sortResource() (r searchindex.Resource, found bool) {
	switch s := &l.search; s.Order.Ascending() {
	case search.ByBattery:
		return searchindex.Resource{Path: batteryLevel, Reading: true}, true
	case search.BySignal:
		return signalReading, true
	case search.ByValue:
		return l.columnResource(s.Resource), true
	}
	return r, false
}

// placeInTable returns a device's position in the search's sort order, computed from its entry e in the
// in-memory device table. If the search sorts by a resource, the argument values supplies that resource's
// last known values for the devices of the shard.
func (l *searcher) placeInTable(e *searchindex.Entry, values *searchindex.ValueCursor) searchindex.Place {
	switch {
	case l.loose != nil && !l.search.Sorted:
		place := l.ordering.PlaceOf(e.ID(), searchindex.TextKey(e.Name()))
		place.Key = uint64(l.rank)<<16 | uint64(len(place.Name)) // puts meter-9 before meter-10
		return place
	case values.Column != nil:
		return l.ordering.PlaceOf(e.ID(), values.Key(e.ID()))
	case l.search.Order.Ascending() == search.ByGroup:
		first := ""
		for _, id := range e.Groups() {
			if name := l.args.Tree[id].Name; name != "" && (first == "" || search.CompareTexts(name, first) < 0) {
				first = name
			}
		}
		return l.ordering.PlaceOf(e.ID(), searchindex.TextKey(first))
	}
	return l.ordering.Place(e)
}

// placeAsShown computes a device's position in the sort order from the data that its result row d displays.
// That data comes from the store, and may be newer than the in-memory table from which the device was
// selected. The argument value is the device's last known value of the resource that the search sorts by. The
// result is nil if no re-sorting is done: for sort keys that are never stale in the table, and for the time
// of the next check-in.
func (l *searcher) placeAsShown(id ids.Object, d *api.FoundDevice, value lwm2m.Value) *searchindex.Place {
	integerKey := func(n *int64) searchindex.SortKey {
		if n == nil {
			return searchindex.NoKey
		}
		return searchindex.ValueKey(lwm2m.Integer(*n))
	}
	key := searchindex.NoKey
	switch l.search.Order.Ascending() {
	case search.ByState:
		key = searchindex.StateKey(checkin.State(d.State))
	case search.BySeen:
		key = searchindex.TimeKey(d.LastContact)
	case search.ByWaiting:
		key = searchindex.CountKey(d.Waiting)
	case search.ByAlarms:
		key = searchindex.CountKey(d.OpenAlarms())
	case search.ByBattery:
		key = integerKey(d.Battery)
	case search.BySignal:
		key = integerKey(d.Signal)
	case search.ByValue:
		key = l.sortedBy.Key(value)
	case search.ByGroup:
		if len(d.Groups) > 0 {
			key = searchindex.TextKey(d.Groups[0])
		}
	default:
		return nil
	}
	return new(l.ordering.PlaceOf(id, key))
}

// sortAsShown re-sorts a finished page by the values that its rows display, which may be newer than the
// values by which the devices were selected.
func sortAsShown(page []rankedDevice, o searchindex.Ordering) {
	slices.SortFunc(page, func(a, b rankedDevice) int { return o.Compare(*cmp.Or(a.Shown, &a.Place), *cmp.Or(b.Shown, &b.Place)) })
}

// cursorPrefix returns the bytes that identify a search's sort order at the start of a pagination
// cursor, so that a list with another order rejects the cursor.
func cursorPrefix(s *search.Search) []byte {
	if s.Order.Ascending() == search.ByValue {
		return lwm2m.AppendPath([]byte{byte(s.Order)}, s.Resource)
	}
	if s.Order.Ascending() == search.ByAttribute {
		return append([]byte{byte(s.Order), byte(len(s.Attribute))}, s.Attribute...)
	}
	return []byte{byte(s.Order)}
}

// encodeSearchCursor returns the pagination cursor for position p. For a basic sort order the position
// is encoded as JSON. For other orders, its key, ID and text are encoded in binary.
func encodeSearchCursor(p searchindex.Place, s *search.Search) string {
	cursor := cursorPrefix(s)
	if isBasicOrder(s.Order) {
		cursor = append(cursor, raw(p)...)
	} else {
		cursor = append(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(cursor, p.Key), uint64(p.ID)), p.Name...)
	}
	return base64.RawURLEncoding.EncodeToString(cursor)
}

// parseSearchCursor decodes a pagination cursor into a position. It returns nil for an empty cursor,
// and api.ErrBadRequest if the cursor is malformed or belongs to another sort order.
func parseSearchCursor(cursor string, s *search.Search) (*searchindex.Place, error) {
	if cursor == "" {
		return nil, nil
	}
	raw, err := base64.RawURLEncoding.DecodeString(cursor)
	raw, sameOrder := bytes.CutPrefix(raw, cursorPrefix(s))
	var p searchindex.Place
	switch {
	case err != nil || len(cursor) > api.MaxSearchCursor || !sameOrder:
	case isBasicOrder(s.Order):
		if json.Unmarshal(raw, &p) == nil {
			return &p, nil
		}
	case len(raw) >= 16:
		return &searchindex.Place{Key: binary.BigEndian.Uint64(raw), ID: ids.Object(binary.BigEndian.Uint64(raw[8:])), Name: string(raw[16:])}, nil
	}
	return nil, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list.", cursor)
}
