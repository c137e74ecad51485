package words

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"dormouse/codec/lwm2m"
)

// Further orders. Each begins with the lowest value or the earliest time.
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
	ByGroup // the first name among the groups that hold the device directly
	ByValue // the last value of Search.Resource

	// descending is the bit that turns an order round.
	descending Order = 1 << 7
)

// orderNames are the orders as they are typed. ByValue is typed as a path.
var orderNames = [ByValue]string{
	Next: "next", Name: "name", New: "new", ByID: "id", ByState: "state", BySeen: "seen", ByWaiting: "waiting", ByAlarms: "alarms",
	ByBattery: "battery", BySignal: "signal", ByFirmware: "fw", ByHardware: "hw", ByType: "type", ByCell: "cell", BySerial: "serial",
	ByEndpoint: "endpoint", ByGroup: "group",
}

// orderAliases are other names that people give to orders.
var orderAliases = map[string]Order{"firmware": ByFirmware, "hardware": ByHardware, "alarm": ByAlarms, "lastseen": BySeen, "groups": ByGroup}

// Ascending returns the order without its direction, which is one of the constants.
func (o Order) Ascending() Order { return o &^ descending }

// Descending reports that the order is turned round, as by sort:-name.
func (o Order) Descending() bool { return o&descending != 0 }

// Reversed returns the order in the other direction.
func (o Order) Reversed() Order { return o ^ descending }

// String returns the order as it is typed after "sort:". For ByValue, see Search.OrderName.
func (o Order) String() string { return o.format(lwm2m.Path{}) }

func (o Order) format(resource lwm2m.Path) string {
	sign := ""
	if o.Descending() {
		sign = "-"
	}
	if o.Ascending() >= ByValue {
		return sign + resource.String()
	}
	return sign + orderNames[o.Ascending()]
}

// OrderName returns the order as it is typed after "sort:", such as -battery or /3303/0/5700.
func (s *Search) OrderName() string { return s.Order.format(s.Resource) }

// SortedBy returns the search with another order. resource counts only for ByValue.
func (s Search) SortedBy(o Order, resource lwm2m.Path) Search {
	if o.Ascending() != ByValue {
		resource = lwm2m.Path{}
	}
	s.Order, s.Resource, s.Sorted = o, resource, true
	return s
}

// Unsorted returns the search without its order.
func (s Search) Unsorted() Search {
	s.Order, s.Resource, s.Sorted = Next, lwm2m.Path{}, false
	return s
}

// ParseResource reads the path of a resource or of a resource instance.
func ParseResource(text string) (p lwm2m.Path, ok bool) {
	p, err := lwm2m.ParsePath(text)
	return p, err == nil && p.Len() >= 3
}

// parseOrder reads the value of sort:. If why is not empty, it says what is wrong.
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
		o, resource = ByValue, path
	case suggest != "" && !strings.HasPrefix(name, "-"):
		if reversed {
			suggest = "-" + suggest
		}
		return 0, resource, suggest, fmt.Sprintf("sort: has no value %q; did you mean %q?", t.typed(), suggest)
	default:
		return 0, resource, "", fmt.Sprintf("%q is no order. Sort by %s, or by a resource such as /3303/0/5700.", t.typed(), strings.Join(orderNames[:], ", "))
	}
	if reversed {
		o = o.Reversed()
	}
	return o, resource, "", ""
}

// CompareVersions orders versions as fw:<4.2 does: 4.2-rc1, 4.2, 4.10.
func CompareVersions(a, b string) int { return compareVersions(a, b) }

// CompareTexts orders texts whatever their case, and runs of digits by their value: "hall 2" comes
// before "Hall 10".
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
			a, b, order = a[m:], b[n:], cmp.Compare(unicode.ToLower(x), unicode.ToLower(y))
		}
		if order != 0 {
			return order
		}
	}
	return cmp.Compare(len(a), len(b))
}
