package search

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
)

// Alarm rules, decoders and subscriptions evaluate their selections for each message, from the device's own records.

// messageKeys lists the keys that say what a device is. All others change with time, or with the message itself.
var messageKeys = []Key{Free, Endpoint, DeviceName, Serial, ID, Line, Group, Attribute, Type, Hardware, Revision, Firmware, Cell}

// IsStable reports whether a key says what a device is, rather than what state it is in.
func (k Key) IsStable() bool { return slices.Contains(messageKeys, k) }

// ParseForMessages parses a filter that is evaluated for each message. The error explains the first term that cannot be.
func ParseForMessages(text string) (s Search, err error) {
	s, err = Parse(text)
	s.IsStored = true
	changing := slices.IndexFunc(s.Words, func(w Word) bool { return !w.Key.IsStable() })
	switch {
	case err != nil:
		return s, err
	case len(s.Unknown) > 0:
		return s, errors.New(s.Unknown[0].Text)
	case s.Sorted:
		return s, errors.New("the filter cannot have a sort order, because it is evaluated for each message")
	case text != "" && len(s.Words) == 0:
		return s, errors.New("the filter has no term")
	case changing >= 0:
		return s, fmt.Errorf("%.60q cannot be used here, because the filter is evaluated for each message, and that term changes "+
			"with time or with the message itself; select devices by name, or with the keys endpoint, name, serial, id, line, group, "+
			"attr, type, hw, hwrev, fw and cell", s.Words[changing].append(nil))
	}
	return s, s.CheckFreeWords(text)
}

// CheckLevelForMessages is CheckLevel for a filter that is evaluated for each message. The last release does not read
// attributes there.
func CheckLevelForMessages(text string, inForce format.Level) error {
	s, _ := Parse(text) // an invalid filter is rejected elsewhere
	if inForce < format.Ninth && slices.ContainsFunc(s.Words, func(w Word) bool { return w.Key == Attribute }) {
		return format.Require(inForce, format.Ninth, "select devices by an attribute here")
	}
	return CheckLevel(text, inForce)
}

// Subject provides the records of one device. Each method is called only if its result is needed.
type Subject interface {
	ID() ids.Object
	ManagedObject() (endpoint, fragments []byte)
	Predecessors() Predecessors
	Groups() []ids.Object // the groups that directly contain the device
}

// Describe returns what the terms with the given needs test of a device. It leaves out the device's status.
func Describe(subject Subject, needs Needs) (d Device) {
	if needs.Without(Group) != 0 {
		d = DescribeDevice(subject.ManagedObject())
	}
	if needs.Has(Free) {
		d.ID = subject.ID()
		d.Predecessors = subject.Predecessors()
	}
	if needs.Has(Group) {
		d.Groups = subject.Groups()
	}
	return d
}

// MatchSubject is Match for a search that ParseForMessages has accepted.
func (s *Search) MatchSubject(subject Subject, groups Groups) bool {
	d := Describe(subject, s.Needs())
	return s.Match(&d, groups, time.Time{})
}
