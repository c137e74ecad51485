package series

import (
	"encoding/binary"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Announced records the earlier states (such as severities) and the earlier parent objects of an open alarm.
// A subscriber whose filter matched only an earlier state has received the alarm, and must also be told when
// the alarm ends. Announced makes it possible to recognize such subscribers.
//
// It is stored only while the alarm is open.
type Announced struct {
	States  []AlarmState // its earlier states, up to a limit, and at least one with each severity
	Parents []ids.Object // the groups and parent devices to which the alarm's source has belonged
}

// AlarmState contains the fields of an alarm that can change while the alarm is open, except for its
// status and timestamps.
type AlarmState struct {
	Severity Severity
	Count    uint64
	Text     string
	Other    []byte
}

// State returns the alarm's current severity, count, text and additional fields.
func (a *Alarm) State() AlarmState { return AlarmState{a.Severity, a.Count, a.Text, a.Other} }

// HasSeverity reports whether the alarm had the severity s in one of its recorded earlier states.
func (n *Announced) HasSeverity(s Severity) bool {
	return slices.ContainsFunc(n.States, func(state AlarmState) bool { return state.Severity == s })
}

// append appends the encoded form of n to dst. It appends nothing if n is empty.
func (n *Announced) append(dst []byte) []byte {
	if len(n.States)+len(n.Parents) == 0 {
		return dst
	}
	dst = binary.AppendUvarint(dst, uint64(len(n.States)))
	for _, s := range n.States {
		dst = binary.AppendUvarint(append(dst, byte(s.Severity)), s.Count)
		dst = wire.AppendText(wire.AppendText(dst, s.Text), string(s.Other))
	}
	for _, parent := range n.Parents {
		dst = parent.Append(dst)
	}
	return dst
}

func (n *Announced) parse(f *wire.Fields) {
	*n = Announced{}
	for left := f.Uvarint(); left > 0 && !f.CutOff(); left-- {
		s := AlarmState{Severity: Severity(f.Byte()), Count: f.Uvarint(), Text: f.Text()}
		if other := f.Bytes(); len(other) > 0 {
			s.Other = slices.Clone(other)
		}
		n.States = append(n.States, s)
	}
	for f.Len() > 0 && !f.CutOff() {
		n.Parents = append(n.Parents, ids.Object(f.Uint64()))
	}
}
