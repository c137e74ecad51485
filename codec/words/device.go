package words

import (
	"cmp"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/rhythm"
)

// States are those of rhythm.States, as they are typed.
var States = func() (names []string) {
	for _, s := range rhythm.States {
		names = append(names, string(s))
	}
	return names
}()

// Device is what words are held against. What is not known is empty, and fits no value.
type Device struct {
	Name, Endpoint, Serial         string
	Type, Firmware, Hardware, Cell string
	Revision                       string // of the hardware
	Node                           string // that leads its shard
	State                          int    // in States
	Refused                        string // one of AllCauses, where its last attempt to connect failed
	Desired                        int    // in DesiredStates
	Heard                          time.Time
	Waiting                        int64 // operations that have not ended
	Battery                        int64 // percent, below 0: not known
	Alarms                         uint8 // a bit for each of Severities of which there is one
	Groups                         []ids.Object
	// Values has the last values of Search.Resources, as numbers or texts. A Boolean is the text true or false.
	Values []lwm2m.Node
}

// Groups are the IDs that a text of the key Group stands for: those of the groups of that
// name and of all groups below them, ascending.
type Groups map[string][]ids.Object

// Match reports that the device is one of those looked for.
func (s *Search) Match(d *Device, groups Groups, now time.Time) bool {
	for i := range s.Words {
		if !s.Words[i].match(d, groups, now) {
			return false
		}
	}
	return true
}

// FirstMiss returns the first word that a device does not meet, or "" if it meets all.
func (s *Search) FirstMiss(d *Device, groups Groups, now time.Time) string {
	for i := range s.Words {
		if !s.Words[i].match(d, groups, now) {
			return string(s.Words[i].append(nil))
		}
	}
	return ""
}

func (w *Word) match(d *Device, groups Groups, now time.Time) bool {
	for i := range w.Values {
		if w.Values[i].holds(w, d, groups, now) {
			return !w.Not
		}
	}
	return w.Not
}

// Like compares a whole text with the value, as the keys do that take names.
func (v *Value) Like(text string) bool { return like(text, v) }

func (v *Value) holds(w *Word, d *Device, groups Groups, now time.Time) bool {
	switch w.Key {
	case LastValue:
		return v.fitsLastValue(w.Path, d)
	case Free:
		return Begins(d.Name, v.Text) || Begins(d.Endpoint, v.Text) || Begins(d.Serial, v.Text)
	case State:
		return d.State == v.Place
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
	case Alarm:
		return d.Alarms&(1<<v.Place) != 0
	}
	return false
}

// Name is the name of Groups under which the IDs of a value are.
func (v *Value) Name() string {
	name := string(appendText(nil, v.Text))
	if v.Open {
		name += "*"
	}
	return name
}
