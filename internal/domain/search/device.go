package search

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/filter"
)

// States lists the device states that a search term such as state:late accepts, in the same order as
// checkin.States.
var States = func() (names []string) {
	for _, s := range checkin.States {
		names = append(names, string(s))
	}
	return names
}()

// StateValues lists the values that the search key "state:" accepts: States, followed by "replaced". A replaced device
// also has the state "suspended".
var StateValues = slices.Concat(States, []string{"replaced"})

// Device holds the attributes of a device that a search filter is matched against. An unknown attribute
// is empty and matches no value.
type Device struct {
	Name, Endpoint, Serial         string
	Type, Firmware, Hardware, Cell string
	Revision                       string // the hardware revision
	Node                           string // the node that leads the device's shard
	State                          int    // an index into States
	Refused                        string // one of AllCauses if the last connection attempt was rejected; otherwise empty
	Desired                        int    // an index into DesiredStates
	Heard                          time.Time
	Waiting                        int64 // the number of unfinished operations
	Battery                        int64 // in percent; negative if unknown
	Alarms                         uint8 // bit i is set if the device has an alarm of Severities[i]
	Groups                         []ids.Object
	// Values holds the last known values of the resources in Search.Resources, as numbers or strings. A
	// Boolean is the string "true" or "false".
	Values []lwm2m.Node
	// Attributes holds the texts that users have entered for the device, such as its address.
	Attributes attributes.Set
	Replaced   bool // another device has taken this device's place
	KeyState   int  // an index into KeyStates

	Next, Created time.Time // the next expected check-in, and the time at which the device was added
	OpenAlarms    int64
	Signal        lwm2m.Value // an integer in dBm; the zero Value if it is unknown

	ID           ids.Object
	Predecessors Predecessors
}

// Groups resolves the group names in a search filter. For a term such as group:Harbour, it maps the name (see
// Value.Name) to the sorted IDs of the device groups with that name and of all their subgroups.
type Groups map[string][]ids.Object

// Match reports whether the device d satisfies all terms of the search. The argument groups resolves group
// names to IDs. The argument now is the reference time for terms with the key "seen:".
func (s *Search) Match(d *Device, groups Groups, now time.Time) bool {
	for i := range s.Words {
		if !s.matches(&s.Words[i], d, groups, now) {
			return false
		}
	}
	return s.OnDoubt == IncludeUnknown || (s.Judge(d, groups, now) == filter.Maybe) == (s.OnDoubt == OnlyUnknown)
}

// MatchUnread is like Match for a device that the server has not read yet. It reports whether the device satisfies all
// terms whose result does not depend on these Reads.
func (s *Search) MatchUnread(d *Device, groups Groups, now time.Time) bool {
	for i := range s.Words {
		if w := &s.Words[i]; !w.TestsBasics() && !s.matches(w, d, groups, now) {
			return false
		}
	}
	return true
}

// TestsBasics reports whether the term tests a fact that the server reads from a device after a Register.
func (w *Word) TestsBasics() bool {
	switch w.Key {
	case Hardware, Revision, Firmware, Cell, Battery, Signal, Serial:
		return true
	}
	return false
}

// FirstMiss returns the text of the first search term that the device does not satisfy, or "" if it
// satisfies all terms.
func (s *Search) FirstMiss(d *Device, groups Groups, now time.Time) string {
	for i := range s.Words {
		if !s.matches(&s.Words[i], d, groups, now) {
			return string(s.Words[i].append(nil))
		}
	}
	return ""
}

func (s *Search) matches(w *Word, d *Device, groups Groups, now time.Time) bool {
	for i := range w.Values {
		if s.holds(w, &w.Values[i], d, groups, now) {
			return !w.Not
		}
	}
	return w.Not
}

// Like reports whether text matches the search value v, ignoring case. The two must be equal or, if v ends
// with an asterisk, text must start with the part before the asterisk. Search keys such as "type:" and "hw:"
// match in this way.
func (v *Value) Like(text string) bool { return like(text, v) }

// holds reports whether the device d matches v, which is one of the values listed in the search term w. A
// negation of the term is ignored.
func (s *Search) holds(w *Word, v *Value, d *Device, groups Groups, now time.Time) bool {
	if d.Replaced && (w.Key == Battery || w.Key == Signal || w.Key == Seen || w.Key == LastValue) {
		return false // what the device last reported says nothing about the devices in service
	}
	if len(d.Predecessors) > 0 && (s.IsStored || w.Key == Line) && v.namesAny(w.Key, d.Predecessors) {
		return true
	}
	switch w.Key {
	case LastValue:
		return v.fitsLastValue(w.Path, d)
	case Attribute:
		return v.matchesAttribute(w.Attribute, d)
	case Free:
		if len(s.Exact) > 0 && !v.Open && !w.Not && slices.Contains(s.Exact, v.Text) {
			return d.Endpoint == v.Text
		}
		return Begins(d.Name, v.Text) || Begins(d.Endpoint, v.Text) || Begins(d.Serial, v.Text)
	case Endpoint:
		return d.Endpoint == v.Text || v.Open && strings.HasPrefix(d.Endpoint, v.Text)
	case Line:
		return v.names(Line, &Predecessor{ID: d.ID, Endpoint: d.Endpoint})
	case DeviceName:
		return like(cmp.Or(d.Name, d.Endpoint), v)
	case Serial:
		return like(d.Serial, v)
	case ID:
		return d.ID == ids.Object(v.Count)
	case Signal:
		return d.Signal.Kind() != lwm2m.KindNone && v.Op.allows(cmp.Compare(d.Signal.Int(), v.Count))
	case NextCheckIn:
		return !d.Next.IsZero() && v.Op.allows(cmp.Compare(d.Next.Sub(now), v.Age))
	case Added:
		return !d.Created.IsZero() && v.Op.allows(cmp.Compare(now.Sub(d.Created), v.Age))
	case AlarmCount:
		return v.Op.allows(cmp.Compare(d.OpenAlarms, v.Count))
	case State:
		return d.State == v.Place || d.Replaced && v.isReplaced()
	case Group:
		in := groups[v.Name()]
		return slices.ContainsFunc(d.Groups, func(g ids.Object) bool { _, found := slices.BinarySearch(in, g); return found })
	case Type:
		return like(d.Type, v)
	case Cell:
		return like(d.Cell, v)
	case Node:
		return like(d.Node, v)
	case Hardware:
		return like(d.Hardware, v)
	case Revision:
		return like(d.Revision, v)
	case Firmware:
		switch v.Op {
		case Equal:
			return like(d.Firmware, v)
		case Unclear:
			return !plainlyOrdered(d.Firmware, v.Text)
		}
		return sameScheme(d.Firmware, v.Text) && v.Op.allows(compareVersions(d.Firmware, v.Text))
	case Battery:
		return d.Battery >= 0 && v.Op.allows(cmp.Compare(d.Battery, v.Count))
	case Waiting:
		return v.Op.allows(cmp.Compare(d.Waiting, v.Count))
	case Seen:
		return !d.Heard.IsZero() && v.Op.allows(cmp.Compare(now.Sub(d.Heard), v.Age))
	case Refused:
		return d.Refused != "" && (v.Open || d.Refused == AllCauses[v.Place])
	case Desired:
		return v.Open && d.Desired != 0 || !v.Open && d.Desired == v.Place
	case PreSharedKey:
		return hasKeyState(d, v)
	case Alarm:
		return d.Alarms&(1<<v.Place) != 0
	}
	return false
}

// isReplaced reports whether v, a value of the key State, selects the replaced devices.
func (v *Value) isReplaced() bool { return v.Place == len(States) }

// Name returns the key under which a [Groups] map holds the group IDs for v, which is the value of a search
// term such as group:Harbour.
func (v *Value) Name() string {
	name := string(appendText(nil, v.Text))
	if v.Open {
		name += "*"
	}
	return name
}
