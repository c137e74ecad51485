package search

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/attributes"
)

// Search is a parsed search filter for devices. The zero Search matches every device and sorts by the
// next expected check-in.
type Search struct {
	Words   []Word // the conditions, all of which must match
	Order   Order
	Unknown []Unknown
	// Doubtful lists the terms such as region:north, which are searched for in names although they look like conditions.
	// Only the devices can tell: such a term is unknown if no device has that text.
	Doubtful []Unknown

	Resource  lwm2m.Path // the resource to sort by if Order is ByValue
	Attribute string     // the attribute to sort by if Order is ByAttribute
	Sorted    bool       // the filter has a sort: term, even if it names the default order

	// WithValues and WithGroups request additional data for each matching device: the last known values
	// of these resources, and the device's groups. They are not part of the filter's text.
	WithValues []lwm2m.Path
	WithGroups bool
	// Mode and Bound decide which groups the names in the filter stand for. String does not include them.
	Mode  Mode
	Bound BoundGroups
	// FormerText is a term of a stored filter that was a text without a key when it was stored, and now has a key.
	FormerText string
	Evaluation
	// Current makes the first page wait until the statuses that the filter tests are current for all devices.
	// Otherwise, they may be minutes old. String does not include this field.
	Current bool
	// NamesOnly requests only the ID, the name and the endpoint name of each matching device.
	NamesOnly bool
	// WithAttributes requests the attributes of each matching device, even if NamesOnly is set.
	WithAttributes bool
	// Loose asks the backend to look for the terms without a key anywhere in a device's names, serial number and
	// attributes. Unless Sorted is set, the best matches come first. Match and String ignore this field.
	Loose bool
}

// Evaluation has what the evaluation of a search depends on besides its text and its groups. Nodes send it to each other
// from format level 9 on.
type Evaluation struct {
	// IsStored is true for a Selection. A value that names a device then also matches the devices that have replaced it.
	IsStored bool `json:"isStored,omitempty"`
	// Exact lists the included texts without a key that match only the device with that endpoint name.
	Exact []string `json:"exact,omitempty"`
	// OnDoubt says what becomes of a device that an exclusion may cover.
	OnDoubt OnDoubt `json:"onDoubt,omitempty"`
}

// GroupTerms returns the terms that name groups.
func (s *Search) GroupTerms() []Word {
	return slices.DeleteFunc(slices.Clone(s.Words), func(w Word) bool { return w.Key != Group })
}

// GroupValues returns the values of all search terms that select device groups, such as Harbour in
// group:Harbour.
func (s *Search) GroupValues() (values []Value) {
	for _, w := range s.Words {
		if w.Key == Group {
			values = append(values, w.Values...)
		}
	}
	return values
}

// Word is one term of a search filter, such as state:late or -fw:4.2,4.3.
type Word struct {
	Key    Key
	Not    bool
	Values []Value    // alternatives, of which one must match
	Path   lwm2m.Path // the resource to test if Key is LastValue

	Attribute string // the attribute to test if Key is Attribute; empty to test all attributes
}

// Value is one value that a search term compares a device's attribute with. The term's Key determines
// which fields are used.
type Value struct {
	Text  string
	Open  bool // the value ends with an asterisk, so Text is a prefix
	Op    Op
	Count int64         // for the keys that compare a number, and the ID for the keys Line and ID
	Age   time.Duration // for the keys Seen, NextCheckIn and Added
	Place int           // an index into StateValues (State), Severities (Alarm), AllCauses (Refused) or DesiredStates (Desired)

	number lwm2m.Value // for the key LastValue, if Text is a number or a Boolean
}

// Unknown describes a term that could not be evaluated as it was meant.
type Unknown struct {
	Word    string `json:"word"`              // the term as it was typed
	Suggest string `json:"suggest,omitempty"` // a suggested replacement for the invalid part
	Text    string `json:"text"`              // an explanation for the user
}

// Key identifies the device attribute that a search term tests.
type Key uint8

// The keys of search terms. Free stands for a term without a key, which matches the beginnings of words
// in a device's name, endpoint name or serial number.
const (
	Free Key = iota
	State
	Group
	Type
	Cell
	Node
	Firmware
	Hardware
	Battery
	Seen
	Waiting
	Alarm
	Refused
	Revision     // the hardware revision
	Desired      // whether the device matches its desired state
	LastValue    // typed as a resource path
	Attribute    // typed as attr.NAME or attr; shares the bit of Free in Needs
	PreSharedKey // the state of the device's keys; shares the bit of Desired in Needs
	Line         // a device and those that have replaced it; shares the bit of Free in Needs
	DeviceName   // shares the bit of Free in Needs
	Serial       // shares the bit of Free in Needs
	ID           // shares the bit of Free in Needs
	Signal       // the signal strength in dBm
	NextCheckIn  // shares the bit of Seen in Needs
	Added        // the time of creation; shares the bit of Seen in Needs
	AlarmCount   // the number of open alarms; shares the bit of Alarm in Needs
	Endpoint     // the exact endpoint name; shares the bit of Free in Needs
	sorted       // the sort: term, which is not a condition
	keys
)

// names holds the name of each key as it is typed in a search filter.
var names = [keys]string{State: "state", Group: "group", Type: "type", Cell: "cell", Node: "node", Firmware: "fw", Hardware: "hw",
	Battery: "battery", Seen: "seen", Waiting: "waiting", Alarm: "alarm", Refused: "refused", Revision: "hwrev", Desired: "desired",
	Attribute: "attr", PreSharedKey: "key", Line: "line", Endpoint: "endpoint", sorted: "sort",
	DeviceName: "name", Serial: "serial", ID: "id", Signal: "signal", NextCheckIn: "next", Added: "new", AlarmCount: "alarms"}

// keyNames lists the keys whose misspellings make a term invalid. It must not grow, because an invalid term is left out,
// so that a stored filter with such a text would select more devices.
var keyNames = slices.Concat(names[State:LastValue], names[Endpoint:])

// columnKeys lists the keys that format level 9 has added for the columns of the device list.
var columnKeys = names[DeviceName:Endpoint]

func (k Key) String() string { return names[k] }

// IsName reports whether the key selects devices by their names.
func (k Key) IsName() bool { return k == Free || k == Endpoint || k == Line }

// Order is the sort order of a device list.
type Order uint8

// The basic sort orders. Next sorts by the next expected check-in with late devices first, Name sorts
// by name, and New sorts by creation time with the newest first.
const (
	Next Order = iota
	Name
	New
)

// Severities lists the values that the search key "alarm:" accepts, from most to least severe.
var Severities = [...]string{"critical", "major", "minor", "warning"}

// Causes lists the values that the search key "refused:" accepts. They are the reasons why the server can
// reject a known device.
var Causes = [...]string{"wrong_key", "no_key", "plain_coap", "bootstrap_plain", "bootstrap_secure"}

// CertificateCauses lists the certificate-related reasons for rejecting a device that the search key
// "refused:" accepts.
var CertificateCauses = []string{"revoked", "expired", "unknown_ca"}

// AllCauses lists all reasons for rejecting a device that the search key "refused:" accepts: [Causes]
// followed by [CertificateCauses] and the causes of format levels 7 and 8.
var AllCauses = slices.Concat(Causes[:], CertificateCauses, []string{endedKey, bootstrapClosed})

// DesiredStates lists the values that the search key "desired:" accepts. They describe whether a device
// matches its desired state.
var DesiredStates = [...]string{"none", "same", "unknown", "drifted", "givenUp"}

// Op is the comparison operator of a value in a search term.
type Op uint8

// The comparison operators of search terms.
const (
	Equal Op = iota
	Less
	LessEqual
	Greater
	GreaterEqual
	Unclear // for Firmware: the version is unknown, or its order depends on more than numbers
)

var ops = [...]string{Equal: "", Less: "<", LessEqual: "<=", Greater: ">", GreaterEqual: ">=", Unclear: "?"}

// allows reports whether the result of a comparison satisfies the operator. The argument order is negative,
// zero or positive if the device's value is less than, equal to or greater than the value in the search term.
func (op Op) allows(order int) bool {
	switch op {
	case Less:
		return order < 0
	case LessEqual:
		return order <= 0
	case Greater:
		return order > 0
	case GreaterEqual:
		return order >= 0
	}
	return order == 0
}

// Needs is the set of device attributes that a search tests, with one bit per Key.
type Needs uint32

// Has reports whether the set contains the key k.
func (n Needs) Has(k Key) bool { return n&k.need() != 0 }

// Without returns the set without the given keys.
func (n Needs) Without(keys ...Key) Needs {
	for _, k := range keys {
		n &^= k.need()
	}
	return n
}

// HasStatus reports whether the set contains a key whose result changes with a device's messages, or with their absence.
func (n Needs) HasStatus() bool {
	return slices.ContainsFunc([]Key{State, Waiting, Battery, Signal, Seen, Alarm, Refused, Desired}, n.Has)
}

// need returns the bit of a key in Needs. The keys for names and attributes all need the texts that belong to one device alone.
func (k Key) need() Needs {
	switch k {
	case Attribute, Endpoint, Line, DeviceName, Serial, ID:
		k = Free
	case NextCheckIn, Added:
		k = Seen
	case AlarmCount:
		k = Alarm
	case PreSharedKey:
		k = Desired
	}
	return 1 << k
}

// Needs returns the set of keys that the search's conditions use.
func (s *Search) Needs() (n Needs) {
	for i := range s.Words {
		n |= s.Words[i].Key.need()
	}
	return n
}

// String returns the search filter in canonical form, regardless of how it was typed. Invalid terms are
// omitted.
func (s *Search) String() string {
	var dst []byte
	for i := range s.Words {
		dst = append(s.Words[i].append(dst), ' ')
	}
	if s.Order != Next || s.Sorted {
		return string(dst) + "sort:" + s.OrderName()
	}
	if len(dst) == 0 {
		return ""
	}
	return string(dst[:len(dst)-1])
}

// append appends the term to dst in canonical form.
func (w *Word) append(dst []byte) []byte {
	if w.Not {
		dst = append(dst, '-')
	}
	if w.Key == LastValue {
		return w.appendLastValue(dst)
	}
	if w.selectsGroupsByID() {
		return w.appendGroupIDs(dst)
	}
	if w.Attribute != "" {
		dst = append(dst, attributes.Prefix+w.Attribute+":"...)
	} else if w.Key != Free {
		dst = append(append(dst, names[w.Key]...), ':')
	}
	for i, v := range w.Values {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, ops[v.Op]...)
		switch {
		case w.Key == Free && strings.ContainsAny(v.Text, "≤≥≠"): // without quotes, this would be parsed as a condition
			dst = appendQuoted(dst, v.Text)
		case w.Key == Signal:
			dst = strconv.AppendInt(dst, v.Count, 10)
		case v.Text != "" || !v.Open:
			dst = appendText(dst, v.Text)
		}
		if v.Open {
			dst = append(dst, '*')
		}
	}
	return dst
}
