package devicetype

import (
	"slices"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/rule"
)

// Held lists the alarms that are postponed until a device's maintenance ends, with at most one alarm
// per type. A device in maintenance raises no alarms, but they must be remembered because the value
// that caused an alarm may never be reported again.
type Held []MappedAlarm

// MaxHeld is the maximum number of postponed alarms per device. Further alarms are raised only when
// their value is reported again.
const MaxHeld = 32

// maxHeldValue is the maximum size in bytes of the string or opaque value that is stored with a
// postponed alarm. A longer value is omitted.
const maxHeldValue = 256

// maxHeldText is the maximum size in bytes of a postponed alarm's text, which is cut off there, and of its
// additional fields, which are omitted if they are larger. An alarm with a longer type is not postponed.
const maxHeldText = 2048

// Add stores a postponed alarm, replacing any alarm of the same type, and reports whether the list has
// changed. An alarm of a new type is ignored if the list already has MaxHeld alarms.
func (h *Held) Add(a *MappedAlarm) (changed bool) {
	held := MappedAlarm{Path: a.Path, Type: a.Type, Severity: a.Severity, Status: a.Status, Text: a.Text}
	if len(a.Text) > maxHeldText {
		held.Text = strings.ToValidUTF8(a.Text[:maxHeldText], "")
	}
	if len(a.Fragments) <= maxHeldText {
		held.Fragments = a.Fragments
	}
	if a.Latest.At.IsZero() && !a.At.IsZero() {
		held.At = time.UnixMilli(a.At.UnixMilli()).UTC()
	}
	if !a.Latest.At.IsZero() && len(a.Latest.Value.Text()) <= maxHeldValue {
		held.Latest = Reading{a.Latest.Path, a.Latest.Value, time.UnixMilli(a.Latest.At.UnixMilli()).UTC()}
	}
	switch i := h.find(a.Type); {
	case i < 0 && len(*h) < MaxHeld && len(a.Type) <= maxHeldText:
		*h = append(*h, held)
	case i >= 0 && !saysTheSame(&(*h)[i], &held):
		(*h)[i] = held
	default:
		return false
	}
	return true
}

// saysTheSame reports whether two postponed alarms of one type differ at most in their resource and the time of its value.
func saysTheSame(a, b *MappedAlarm) bool {
	return a.Severity == b.Severity && a.Status == b.Status && a.Text == b.Text && a.Fragments == b.Fragments &&
		a.Latest.Value == b.Latest.Value && a.At.Equal(b.At)
}

// Get returns the postponed alarm of the given type, or nil. The alarm's time At is set only if it has no
// value in Latest.
func (h Held) Get(alarmType string) *MappedAlarm {
	if i := h.find(alarmType); i >= 0 {
		return &h[i]
	}
	return nil
}

// Remove deletes the postponed alarm of the given type, and reports whether the list contained such an
// alarm.
func (h *Held) Remove(alarmType string) (changed bool) {
	i := h.find(alarmType)
	if i >= 0 {
		*h = slices.Delete(*h, i, i+1)
	}
	return i >= 0
}

// Recheck re-evaluates the alarms that were postponed during a device's maintenance, using the current
// mappings and last known values. It returns the alarms that still apply, with their current severity and
// text. It also returns a copy of s without the resources that no longer raise these alarms.
//
// The callback alarmAt returns a resource's alarm mapping, or nil. Other alarms, such as those of decoders,
// are not listed in s, and are returned unchanged.
func (h Held) Recheck(s MappingState, alarmAt func(lwm2m.Path) *Alarm, last rule.Last) (due []MappedAlarm, after MappingState) {
	after = s
	after.Raised = slices.DeleteFunc(slices.Clone(s.Raised), func(r Raised) bool {
		if h.find(r.Type) < 0 {
			return false
		}
		a := alarmAt(r.Path)
		if a == nil || a.When == nil || a.Status == Cleared || expand(a.Type, r.Path) != r.Type {
			return true
		}
		v, found := last(r.Path)
		return found && new(rule.Budget).Test(a.When, v, last) == rule.Fails
	})
	for _, held := range h {
		hasType := func(r Raised) bool { return r.Type == held.Type }
		if i := slices.IndexFunc(after.Raised, hasType); i >= 0 {
			if !slices.Contains(after.Raised, Raised{held.Type, held.Path}) { // another resource is the remaining cause
				held.Path = after.Raised[i].Path
				held.Latest = Reading{}
			}
			a := alarmAt(held.Path)
			held.Severity = a.Severity
			held.Status = a.Status
			if v, found := last(held.Path); found {
				held.Text = Text(a.Text, held.Path, v, a)
			}
		} else if slices.ContainsFunc(s.Raised, hasType) {
			continue
		}
		due = append(due, held)
	}
	return due, after
}

func (h Held) find(alarmType string) int {
	return slices.IndexFunc(h, func(a MappedAlarm) bool { return a.Type == alarmType })
}

// Append appends the encoded list of postponed alarms to dst (docs/formats/protocols.md). An empty list
// appends nothing.
func (h Held) Append(dst []byte) []byte {
	for i := range h {
		a := &h[i]
		for _, text := range [...]string{a.Type, a.Severity, a.Status, a.Text, a.Fragments} {
			dst = wire.AppendText(dst, text)
		}
		dst = wire.AppendTime(lwm2m.AppendPath(dst, a.Path), a.Latest.At)
		if !a.Latest.At.IsZero() {
			dst = lwm2m.AppendValue(lwm2m.AppendPath(dst, a.Latest.Path), a.Latest.Value)
		} else {
			dst = wire.AppendTime(dst, a.At)
		}
	}
	return dst
}

// ParseHeld decodes a list that Held.Append encoded, reading up to the end of f. If the bytes are
// malformed, it marks f as failed.
func ParseHeld(f *wire.Fields) (held Held) {
	for f.Len() > 0 && !f.CutOff() && len(held) < MaxHeld {
		a := MappedAlarm{Type: f.Text(), Severity: f.Text(), Status: f.Text(), Text: f.Text(), Fragments: f.Text(), Path: f.Path()}
		a.Latest.At = f.Time()
		if !a.Latest.At.IsZero() {
			a.Latest.Path = f.Path()
			v, size, err := lwm2m.ParseValue(f.Peek())
			if err != nil {
				f.Fail()
				return nil
			}
			f.Cut(size)
			a.Latest.Value = v
		} else {
			a.At = f.Time()
		}
		held = append(held, a)
	}
	return held
}
