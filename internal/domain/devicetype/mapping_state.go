package devicetype

import (
	"encoding/binary"
	"errors"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// MappingState records which mapping alarms of a device are open, and is carried from one message to the next.
// The zero MappingState has no open alarms. Map never modifies the MappingState that it is given.
type MappingState struct {
	Problems []Problem // at most MaxProblems
	Raised   []Raised  // at most MaxRaised
	More     bool      // the MappingProblems alarm, which summarizes further problems, is open
	// Lost is true if Raised may be missing open alarms, because there were too many or the device
	// inherited some. From then on, every value that does not match its rule clears the alarm, whether
	// or not the alarm is known to be open.
	Lost bool
}

// The maximum numbers of open mapping alarms that are tracked for one device, in the lists MappingState.Problems and
// MappingState.Raised.
const (
	MaxProblems = 20
	MaxRaised   = 100
)

// Problem identifies a resource that has an open alarm because it is undefined or its values cannot be
// mapped.
type Problem struct {
	Failed bool // true if the values cannot be mapped; false if the resource is undefined
	Path   lwm2m.Path
}

// Raised identifies an open alarm that a mapping's rule raised, and the resource whose value raised it.
type Raised struct {
	Type string
	Path lwm2m.Path
}

// ErrState is returned for a stored MappingState or Owners that is truncated, malformed or written in a later
// format version.
var ErrState = errors.New("malformed state")

const stateVersion = 1

const (
	stateMore = 1 << iota
	stateLost
)

// Append appends the stored encoding of the state to dst (docs/formats/protocols.md). It appends
// nothing for the zero MappingState.
func (s *MappingState) Append(dst []byte) []byte {
	var flags byte
	if s.More {
		flags |= stateMore
	}
	if s.Lost {
		flags |= stateLost
	}
	if flags == 0 && len(s.Problems) == 0 && len(s.Raised) == 0 {
		return dst
	}
	dst = append(dst, stateVersion, flags, byte(len(s.Problems)))
	for _, p := range s.Problems {
		failed := byte(0)
		if p.Failed {
			failed = 1
		}
		dst = lwm2m.AppendPath(append(dst, failed), p.Path)
	}
	dst = binary.AppendUvarint(dst, uint64(len(s.Raised)))
	for _, r := range s.Raised {
		dst = lwm2m.AppendPath(wire.AppendText(dst, r.Type), r.Path)
	}
	return dst
}

// ParseMappingState decodes the encoding written by MappingState.Append, and returns ErrState for malformed data. The
// result does not refer to b.
func ParseMappingState(b []byte) (s MappingState, err error) {
	if len(b) == 0 {
		return s, nil
	}
	f := wire.NewFields(b)
	version := f.Byte()
	flags := f.Byte()
	problems := int(f.Byte())
	if version != stateVersion || problems > MaxProblems {
		return s, ErrState
	}
	s.More = flags&stateMore != 0
	s.Lost = flags&stateLost != 0
	for range problems {
		s.Problems = append(s.Problems, Problem{f.Byte() == 1, f.Path()})
	}
	raised := f.Uvarint()
	if raised > MaxRaised {
		return MappingState{}, ErrState
	}
	for range raised {
		s.Raised = append(s.Raised, Raised{f.Text(), f.Path()})
	}
	if f.Err() != nil {
		return MappingState{}, ErrState
	}
	return s, nil
}

func (s *MappingState) equal(o *MappingState) bool {
	return s.More == o.More && s.Lost == o.Lost && slices.Equal(s.Problems, o.Problems) && slices.Equal(s.Raised, o.Raised)
}

// rememberRaised records in the device's [MappingState] that a value of p has raised an alarm of the given type. If the
// limit of MaxRaised entries has been reached, it sets the overflow flag MappingState.Lost instead.
func (m *mapper) rememberRaised(type_ string, p lwm2m.Path) {
	r := Raised{type_, p}
	switch {
	case slices.Contains(m.state.Raised, r):
	case len(m.state.Raised) < MaxRaised:
		m.state.Raised = append(slices.Clip(m.state.Raised), r)
		m.Changed = true
	case !m.state.Lost:
		m.state.Lost = true
		m.Changed = true
	}
}

// forgetRaised records that the resource p no longer raises the alarm of the given type. Several resources can
// raise the same alarm, so forget reports whether the alarm should now be cleared, which is the case only if
// no other resource keeps it open.
func (m *mapper) forgetRaised(type_ string, p lwm2m.Path) bool {
	i := slices.Index(m.state.Raised, Raised{type_, p})
	if i >= 0 {
		m.state.Raised = slices.Delete(slices.Clone(m.state.Raised), i, i+1)
		m.Changed = true
	}
	held := slices.ContainsFunc(m.state.Raised, func(r Raised) bool { return r.Type == type_ })
	return !held && (i >= 0 || m.state.Lost)
}

// forgetAll removes the alarm of the given type from MappingState.Raised, whichever resources raised it.
func (m *mapper) forgetAll(type_ string) {
	other := func(r Raised) bool { return r.Type == type_ }
	if slices.ContainsFunc(m.state.Raised, other) {
		m.state.Raised = slices.DeleteFunc(slices.Clone(m.state.Raised), other)
		m.Changed = true
	}
}
