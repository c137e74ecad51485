package alarmrule

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/metering"
)

// State is the evaluation state of all alarm rules for one device. The zero State is empty and is not
// stored.
type State struct{ tracks []*track }

// track is the evaluation state of one rule for one instance of a resource on a device.
type track struct {
	rule            string
	identity, terms uint64     // copied from Rule; terms also covers the device's own limits
	path            lwm2m.Path // the root path for the silence of a whole device
	star            int        // the position of the wildcard; see Pattern
	isSilence       bool       // the rule is a silence rule, and current.at is the start of the silence
	repeated        bool       // the last timestamped reading has arrived twice
	current         progress
	timed           progress   // the state after the last reading with a device timestamp
	calm            progress   // time and value of the reading before the current runs, if it had no timestamp
	half            lwm2m.Path // the coordinate that is waiting for its counterpart; otherwise the root path
	halfUntil       int64
	shown
}

// CorrectClock moves back the times, at from or later, that a server clock has given while it was ahead.
func (s *State) CorrectClock(from time.Time, ahead time.Duration) {
	correct := func(at *int64) {
		if *at >= from.UnixNano() {
			*at -= int64(ahead)
		}
	}
	for _, t := range s.tracks {
		correct(&t.halfUntil)
		for _, p := range [...]*progress{&t.current, &t.timed, &t.calm} {
			correct(&p.at)
			for i := range p.runs {
				correct(&p.runs[i].since)
				correct(&p.runs[i].back)
			}
		}
	}
}

func (s *State) find(r *Rule, p lwm2m.Path) *track {
	if i := slices.IndexFunc(s.tracks, func(t *track) bool { return t.rule == r.Name && t.path == p }); i >= 0 {
		return s.tracks[i]
	}
	return nil
}

// hasRoom reports whether the alarm rule r may keep evaluation state for one more resource instance on the
// device. The limit is MaxInstances per rule.
func (s *State) hasRoom(r *Rule) bool {
	left := MaxInstances
	for _, t := range s.tracks {
		if t.rule == r.Name {
			left--
		}
	}
	return left > 0
}

// IsEmpty reports whether the State contains nothing that needs to be stored.
func (s *State) IsEmpty() bool { return len(s.tracks) == 0 }

// HasSilence reports whether an alarm rule has raised an alarm because the device stopped reporting. The
// device's next message may clear that alarm.
func (s *State) HasSilence() bool {
	return slices.ContainsFunc(s.tracks, func(t *track) bool { return t.isSilence })
}

// Deadline returns the next time at which Judge.Review must run even if no reading arrives. It returns
// the zero time if there is no such deadline.
func (s *State) Deadline(rules *Set) time.Time {
	var next int64
	for _, t := range s.tracks {
		if r := rules.Rule(t.rule); r != nil {
			next = earlier(earlier(next, t.halfUntil), t.current.nextDeadline(r))
		}
	}
	if next == 0 {
		return time.Time{}
	}
	return time.Unix(0, next)
}

// ErrRecord is returned by ParseState if the stored record is malformed.
var ErrRecord = errors.New("malformed record")

const stateVersion = 1

// flags packs the conditions into a byte, with the first condition in the least significant bit.
func flags(conditions ...bool) (b byte) {
	for i, set := range conditions {
		if set {
			b |= 1 << i
		}
	}
	return b
}

// Append appends the encoding of the State, a record of wire.ClassRuleState, to dst
// (docs/formats/alarm-rules.md). It appends nothing for an empty State.
func (s *State) Append(dst []byte) []byte {
	if !s.IsEmpty() {
		dst = append(dst, stateVersion)
	}
	for _, t := range s.tracks {
		dst = appendWords(wire.AppendText(dst, t.rule), t.identity, t.terms)
		dst = append(lwm2m.AppendPath(dst, t.path), byte(t.star), flags(t.isSilence, t.repeated, t.timed != t.current, t.carried, t.half == longitude), byte(t.severity))
		if t.severity != 0 {
			dst = appendWords(append(dst, byte(t.worst)), uint64(t.raised), math.Float64bits(t.value), math.Float64bits(t.limit))
			dst = binary.AppendVarint(dst, t.shelved)
		}
		dst = t.calm.append(binary.AppendVarint(dst, t.halfUntil))
		dst = t.current.append(dst)
		if t.timed != t.current {
			dst = t.timed.append(dst)
		}
	}
	return dst
}

func appendWords(dst []byte, words ...uint64) []byte {
	for _, w := range words {
		dst = binary.BigEndian.AppendUint64(dst, w)
	}
	return dst
}

func (p *progress) append(dst []byte) []byte {
	dst = binary.AppendVarint(dst, p.at)
	if p.at == 0 {
		return dst
	}
	hasMemory := p.memory != metering.CounterMemory{}
	dst = append(appendWords(dst, math.Float64bits(p.reading), math.Float64bits(p.value)), flags(p.hasValue, hasMemory))
	if hasMemory {
		dst = binary.AppendVarint(append(dst, p.memory.Rises, p.memory.Suspects), p.memory.Trusted)
		for _, l := range p.memory.Levels {
			dst = binary.AppendVarint(dst, l.At)
			if l.At != 0 {
				dst = appendWords(dst, math.Float64bits(l.Total))
			}
		}
	}
	for _, x := range p.runs {
		dst = binary.AppendUvarint(dst, uint64(x.count))
		if x.count > 0 {
			dst = append(binary.AppendVarint(binary.AppendVarint(dst, x.since), x.back), flags(x.holds))
		}
	}
	return dst
}

// ParseState decodes a State that Append encoded. Empty input gives the zero State, and malformed input
// gives ErrRecord.
func ParseState(b []byte) (s State, err error) {
	f := wire.NewFields(b)
	if len(b) > 0 && f.Byte() != stateVersion {
		return s, ErrRecord
	}
	for f.Len() > 0 && !f.CutOff() {
		t := &track{rule: string(f.Bytes()), identity: f.Uint64(), terms: f.Uint64()}
		var n int
		if t.path, n, err = lwm2m.ParseStoredPath(f.Peek()); err != nil {
			return State{}, ErrRecord
		}
		f.Cut(n)
		t.star = int(f.Byte())
		bits := f.Byte()
		t.isSilence = bits&1 != 0
		t.repeated = bits&2 != 0
		t.carried = bits&8 != 0
		t.severity = series.Severity(f.Byte())
		if t.severity != 0 {
			t.worst = series.Severity(f.Byte())
			t.raised = int64(f.Uint64())
			t.value = parseFloat(&f)
			t.limit = parseFloat(&f)
			t.shelved = f.Varint()
		}
		t.halfUntil = f.Varint()
		if t.halfUntil != 0 {
			t.half = location.Child(uint16(bits >> 4 & 1))
		}
		t.calm = parseProgress(&f)
		t.current = parseProgress(&f)
		t.timed = t.current
		if bits&4 != 0 {
			t.timed = parseProgress(&f)
		}
		if max(t.severity, t.worst) > series.Warning || t.star >= max(1, t.path.Len()) {
			return State{}, ErrRecord
		}
		s.tracks = append(s.tracks, t)
	}
	if f.Err() != nil {
		return State{}, ErrRecord
	}
	return s, nil
}

func parseFloat(f *wire.Fields) float64 {
	x := math.Float64frombits(f.Uint64())
	if math.IsNaN(x) || math.IsInf(x, 0) {
		f.Fail()
	}
	return x
}

func parseProgress(f *wire.Fields) (p progress) {
	p.at = f.Varint()
	if p.at == 0 {
		return p
	}
	p.reading = parseFloat(f)
	p.value = parseFloat(f)
	bits := f.Byte()
	p.hasValue = bits&1 != 0
	if bits&2 != 0 {
		p.memory.Rises = f.Byte()
		p.memory.Suspects = f.Byte()
		p.memory.Trusted = f.Varint()
		for i := range p.memory.Levels {
			if at := f.Varint(); at != 0 {
				p.memory.Levels[i] = metering.CounterReading{At: at, Total: parseFloat(f)}
			}
		}
	}
	for i := range p.runs {
		if count := min(f.Uvarint(), MaxTimes); count > 0 {
			p.runs[i] = run{count: int(count), since: f.Varint(), back: f.Varint(), holds: f.Byte() != 0}
		}
	}
	return p
}
