package search

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/attributes"
)

// Additional sort orders for device lists. Each starts with the lowest value or the earliest time.
const (
	ByID Order = New + 1 + iota
	ByState
	BySeen
	ByWaiting
	ByAlarms // the number of alarms that are not cleared
	ByBattery
	BySignal
	ByFirmware
	ByHardware
	ByType
	ByCell
	BySerial
	ByEndpoint
	ByGroup     // the name that sorts first among the groups that directly contain the device
	ByValue     // the last known value of Search.Resource
	ByAttribute // the value of the attribute Search.Attribute

	// descending is the bit that reverses an Order.
	descending Order = 1 << 7
)

// orderNames holds the name of each sort order as typed after "sort:". The order ByValue has no name, because
// the user types a resource path instead.
var orderNames = [ByValue]string{
	Next: "next", Name: "name", New: "new", ByID: "id", ByState: "state", BySeen: "seen", ByWaiting: "waiting", ByAlarms: "alarms",
	ByBattery: "battery", BySignal: "signal", ByFirmware: "fw", ByHardware: "hw", ByType: "type", ByCell: "cell", BySerial: "serial",
	ByEndpoint: "endpoint", ByGroup: "group",
}

// orderAliases maps alternative names that are accepted after "sort:" to their orders.
var orderAliases = map[string]Order{"firmware": ByFirmware, "hardware": ByHardware, "alarm": ByAlarms, "lastseen": BySeen, "groups": ByGroup}

// Ascending returns the order without its descending flag, so that it can be compared with the Order
// constants.
func (o Order) Ascending() Order { return o &^ descending }

// Descending reports whether the order is reversed, as in sort:-name.
func (o Order) Descending() bool { return o&descending != 0 }

// Reversed returns the order in the other direction.
func (o Order) Reversed() Order { return o ^ descending }

// String returns the order as it is typed after "sort:". For ByValue and ByAttribute, see Search.OrderName.
func (o Order) String() string { return o.format(lwm2m.Path{}, "") }

func (o Order) format(resource lwm2m.Path, attribute string) string {
	sign := ""
	if o.Descending() {
		sign = "-"
	}
	if o.Ascending() == ByAttribute {
		return sign + attributes.Prefix + attribute
	}
	if o.Ascending() >= ByValue {
		return sign + resource.String()
	}
	return sign + orderNames[o.Ascending()]
}

// OrderName returns the order as it is typed after "sort:", such as -battery or /3303/0/5700.
func (s *Search) OrderName() string { return s.Order.format(s.Resource, s.Attribute) }

// SortedBy returns a copy of the search with the sort order o. resource is used only if the order is
// ByValue.
func (s Search) SortedBy(o Order, resource lwm2m.Path) Search {
	if o.Ascending() != ByValue {
		resource = lwm2m.Path{}
	}
	if o.Ascending() != ByAttribute {
		s.Attribute = ""
	}
	s.Order = o
	s.Resource = resource
	s.Sorted = true
	return s
}

// Unsorted returns a copy of the search with its sort order reset to the default.
func (s Search) Unsorted() Search {
	s.Order = Next
	s.Resource = lwm2m.Path{}
	s.Attribute = ""
	s.Sorted = false
	return s
}

// ParseResource parses the path of a resource or resource instance. ok is false if text is not such a
// path.
func ParseResource(text string) (p lwm2m.Path, ok bool) {
	p, err := lwm2m.ParsePath(text)
	return p, err == nil && p.Len() >= 3
}

// parseOrder parses the sort order that follows "sort:" in a search filter. The result resource is set when
// sorting by a resource's value (ByValue). For invalid input, the result why is an error message, and the
// result suggest may hold the name that was probably meant.
func parseOrder(t text) (o Order, resource lwm2m.Path, suggest, why string) {
	name, reversed := strings.CutPrefix(strings.TrimPrefix(t.typed(), "="), "-")
	place, suggest, known := choose(name, orderNames[:])
	alias, isAlias := orderAliases[strings.ToLower(name)]
	path, isResource := ParseResource(name)
	switch {
	case known && !strings.HasPrefix(name, "-"):
		o = Order(place)
	case isAlias:
		o = alias
	case isResource:
		o = ByValue
		resource = path
	case suggest != "" && !strings.HasPrefix(name, "-"):
		if reversed {
			suggest = "-" + suggest
		}
		return 0, resource, suggest, fmt.Sprintf("sort: does not accept the value %q; did you mean %q?", t.typed(), suggest)
	default:
		return 0, resource, "", fmt.Sprintf("%q is not a valid sort order. Sort by %s, "+
			"by an attribute such as attr.customer, or by a resource such as /3303/0/5700.", t.typed(), strings.Join(orderNames[:], ", "))
	}
	if reversed {
		o = o.Reversed()
	}
	return o, resource, "", ""
}

// CompareVersions compares two firmware versions in the same way as a term such as fw:<4.2, and returns
// -1, 0 or 1. For example, 4.2-rc1 precedes 4.2, which precedes 4.10.
func CompareVersions(a, b string) int { return compareVersions(a, b) }

// CompareTexts compares a and b in natural order and returns -1, 0 or 1. It ignores case and compares
// runs of digits by their value, so "hall 2" precedes "Hall 10".
func CompareTexts(a, b string) int {
	for a != "" && b != "" {
		var order int
		if isDigit(a[0]) && isDigit(b[0]) {
			var x, y piece
			x, a = cutPiece(a)
			y, b = cutPiece(b)
			order = x.compare(y)
		} else {
			x, m := utf8.DecodeRuneInString(a)
			y, n := utf8.DecodeRuneInString(b)
			a = a[m:]
			b = b[n:]
			order = cmp.Compare(unicode.ToLower(x), unicode.ToLower(y))
		}
		if order != 0 {
			return order
		}
	}
	return cmp.Compare(len(a), len(b))
}
