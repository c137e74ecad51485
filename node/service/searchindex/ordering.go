package searchindex

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
)

// A SortKey is the value by which a device is sorted. It does not depend on the sort direction.
type SortKey struct {
	number uint64 // increases with a numeric value; otherwise textKey or missingKey
	text   string // the text if number is textKey, or the exact digits of a large integer
}

// These constants order the kinds of sort keys. In both ascending and descending order, devices with a
// numeric value come first, then those with a text, and then those without a value.
const (
	lastNumberKey = math.MaxUint64 - 2
	textKey       = math.MaxUint64 - 1
	missingKey    = math.MaxUint64
)

// NoKey is the sort key of a device that has no value for the attribute by which the list is sorted.
var NoKey = SortKey{number: missingKey}

// CountKey returns the sort key of a non-negative number.
func CountKey(n int64) SortKey { return SortKey{number: uint64(n)} }

// TimeKey returns the sort key of a time, with millisecond precision. It returns NoKey for the zero
// time.
func TimeKey(t time.Time) SortKey {
	if t.IsZero() {
		return NoKey
	}
	return CountKey(max(t.UnixMilli(), 0))
}

// StateKey returns the sort key of a device's connection state. States that need attention sort first.
func StateKey(s checkin.State) SortKey { return SortKey{number: ranks[stateIndex(s)]} }

// TextKey returns the sort key of a text, or NoKey if the text is empty. Only the first maxPlaceName
// bytes are significant.
func TextKey(text string) SortKey {
	if text == "" {
		return NoKey
	}
	return SortKey{textKey, text[:min(len(text), maxPlaceName)]}
}

const exact = 1 << 53 // a float64 represents all smaller integers exactly

// ValueKey returns the sort key of a resource value. Numbers of all types compare exactly with one
// another. An opaque value is sorted as the text or number that it most likely represents.
func ValueKey(v lwm2m.Value) SortKey {
	switch v.Kind() {
	case lwm2m.KindInteger, lwm2m.KindTime:
		key := floatKey(float64(v.Int()))
		if v.Int() >= exact || v.Int() <= -exact {
			key.text = strconv.FormatUint(uint64(v.Int()), 10) // these digits also sort correctly among negative numbers
		}
		return key
	case lwm2m.KindUnsigned:
		key := floatKey(float64(v.Uint()))
		if v.Uint() >= exact {
			key.text = v.String()
		}
		return key
	case lwm2m.KindFloat:
		return floatKey(v.Float64())
	case lwm2m.KindOpaque:
		number, text := v.Likely()
		if f, err := strconv.ParseFloat(text, 64); err == nil {
			v = lwm2m.Float(f)
		} else if text != "" {
			v = lwm2m.String(text)
		} else if number.Kind() != lwm2m.KindNone {
			v = number
		} else {
			break
		}
		return ValueKey(v)
	}
	key := TextKey(v.String())
	key.text = strings.Clone(key.text) // so that a column does not keep the rest of a long text
	return key
}

// Value returns the number or text from which ValueKey computed k. It returns the zero Value for NoKey.
func (k SortKey) Value() lwm2m.Value {
	switch k.number {
	case missingKey:
		return lwm2m.Value{}
	case textKey:
		return lwm2m.String(k.text)
	}
	f := math.Float64frombits(k.number &^ (1 << 63))
	if k.number < 1<<63 {
		f = math.Float64frombits(^k.number)
	}
	if k.text != "" {
		n, _ := strconv.ParseUint(k.text, 10, 64) // ValueKey wrote valid digits
		if f < 0 {
			return lwm2m.Integer(int64(n))
		}
		return lwm2m.Unsigned(n)
	}
	if f == math.Trunc(f) && math.Abs(f) < exact {
		return lwm2m.Integer(int64(f))
	}
	return lwm2m.Float(f)
}

// floatKey returns the sort key of f, an integer that sorts in the same order as the float. It returns
// NoKey for NaN.
func floatKey(f float64) SortKey {
	switch bits := math.Float64bits(f); {
	case math.IsNaN(f):
		return NoKey
	case f < 0:
		return SortKey{number: ^bits}
	default:
		return SortKey{number: bits | 1<<63}
	}
}

// An Ordering computes and compares the positions (Place values) of devices in the sort order of a
// search. Devices with equal values are sorted by ascending ID in both directions.
type Ordering struct {
	order        search.Order
	compareTexts func(a, b string) int
	attribute    string // the attribute to sort by, for search.ByAttribute
}

// NewOrdering returns the ordering of a search.
func NewOrdering(s *search.Search) Ordering {
	switch by := s.Order.Ascending(); {
	case by == search.Name, s.Loose && !s.Sorted:
		return Ordering{s.Order, strings.Compare, ""}
	case by == search.ByFirmware || by == search.ByValue && holdsVersion(s.Resource):
		return Ordering{s.Order, search.CompareVersions, ""}
	}
	return Ordering{s.Order, search.CompareTexts, s.Attribute}
}

// holdsVersion reports whether p is a standard resource that holds a firmware, hardware or software
// version.
func holdsVersion(p lwm2m.Path) bool {
	switch [2]uint16{p.Object(), p.Resource()} {
	case [2]uint16{3, 3}, [2]uint16{3, 18}, [2]uint16{3, 19}, [2]uint16{5, 7}, [2]uint16{9, 1}:
		return true
	}
	return false
}

// Compare returns a negative number if p sorts before q in this ordering, a positive number if it sorts
// after q, and 0 if they are equal.
func (o Ordering) Compare(p, q Place) int {
	if p.Key != q.Key {
		return cmp.Compare(p.Key, q.Key)
	}
	if p.Name != q.Name {
		order := o.compareTexts(p.Name, q.Name)
		if order != 0 && o.order.Descending() {
			return -order
		} else if order != 0 {
			return order
		}
	}
	return cmp.Compare(p.ID, q.ID)
}

// PlaceOf returns the position in this ordering of the device with the given ID and sort key.
func (o Ordering) PlaceOf(id ids.Object, key SortKey) Place {
	if o.order.Descending() && key.number <= lastNumberKey {
		key.number = lastNumberKey - key.number
	}
	if key.text != "" { // JSON would alter invalid UTF-8 when the Place is sent to another node
		key.text = strings.ToValidUTF8(key.text, "")
	}
	return Place{Key: key.number, Name: key.text, ID: id}
}

// Place returns the device's position in this ordering, using only the data in its table. It supports
// all sort orders except those by battery, signal, group or resource value.
func (o Ordering) Place(e *Entry) Place {
	var key SortKey
	by := o.order.Ascending()
	s := &e.row.status
	switch by {
	case search.Next, search.Name, search.New:
		p := e.Place(by)
		if o.order.Descending() {
			p.Key = ^p.Key
		}
		return p
	case search.ByID:
		key.number = min(uint64(e.ID()), lastNumberKey)
	case search.ByState:
		key.number = ranks[s.state]
	case search.BySeen:
		key = CountKey(int64(s.heard)*1000 + int64(s.heardMillis))
		if s.heard == 0 {
			key = NoKey
		}
	case search.ByWaiting:
		key.number = uint64(s.waiting)
	case search.ByAlarms:
		key.number = uint64(s.openAlarms)
	case search.ByFirmware:
		key = TextKey(e.shared(sharedFirmware))
	case search.ByHardware:
		key = TextKey(e.shared(sharedHardware))
	case search.ByType:
		key = TextKey(e.kind())
	case search.ByCell:
		key = TextKey(e.shared(sharedCell))
	case search.BySerial:
		key = TextKey(e.own(ownSerial))
	case search.ByAttribute:
		key = TextKey(e.Attributes().Get(o.attribute))
	case search.ByEndpoint:
		key = TextKey(e.own(ownEndpoint))
	}
	return o.PlaceOf(e.ID(), key)
}
