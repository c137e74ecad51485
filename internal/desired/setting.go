package desired

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/compare"
	"dormouse/codec/lwm2m"
)

// Status says how one resource stands to the profile. The numbers are stored.
type Status uint8

// Statuses.
const (
	Unseen Status = iota
	Equal
	Differs // it has another value, or a repair has not brought the wanted one
	Missing // the device has not registered its instance, so it cannot be written
	Exempt  // another operation has written another value, or deleted it
)

var statusNames = [...]string{"unknown", "same", "drifted", "missing", "exempt"}

// String returns the name that the API has for the status.
func (s Status) String() string { return statusNames[s] }

// reading says how a resource is to be read. The numbers are stored.
type reading uint8

const (
	noReading reading = iota
	withInstance
	alone
)

// Bounds of what a device may make a record hold.
const (
	maxExtraInstances = 4   // of a multiple resource, beside the wanted ones
	maxExtraBytes     = 128 // by which a value that was seen is longer than the wanted one
)

// Setting is one resource of a kept profile.
type Setting struct {
	Wanted compare.Values
	Seen   compare.Values // nil: nothing
	Status Status
	Since  time.Time // when it got that status

	reading reading
	writing bool // the open repair writes it, or a Rollout has written it
}

// Path is that of the resource.
func (s *Setting) Path() lwm2m.Path { return s.Wanted.Path() }

func (s *Setting) become(now time.Time, status Status) {
	if s.Status != status {
		s.Status, s.Since = status, now
	}
}

// isKept reports that the resource is read and repaired.
func (s *Setting) isKept() bool { return s.Status != Missing && s.Status != Exempt }

// judge compares what was seen with what is wanted. Without a definition, TLV gives only bytes,
// which say nothing.
func (s *Setting) judge(now time.Time) {
	isTyped := len(s.Seen) > 0 && (s.Seen[0].Value.Kind() != lwm2m.KindOpaque || s.Wanted[0].Value.Kind() == lwm2m.KindOpaque)
	switch {
	case !s.isKept():
	case s.Seen.Equal(s.Wanted):
		s.become(now, Equal)
	case isTyped:
		s.become(now, Differs)
	case s.Status != Differs:
		s.become(now, Unseen)
	}
}

// difference names the path, the wanted value and the one that was seen, or else the missing instance.
func (s *Setting) difference() string {
	if s.Status == Missing {
		return fmt.Sprintf("The device has no instance %s.", s.Path().Parent())
	}
	seen := "no value"
	if len(s.Seen) > 0 {
		seen = string(s.Seen.JSON())
	}
	return fmt.Sprintf("%s should be %.100s, and the device has %.100s.", s.Path(), s.Wanted.JSON(), seen)
}

// see notes the value of the resource, or of one of its instances.
func (s *Setting) see(p lwm2m.Path, v lwm2m.Value) {
	s.Seen = slices.DeleteFunc(s.Seen, func(old compare.Setting) bool { return old.Path.Contains(p) || p.Contains(old.Path) })
	room := maxExtraBytes
	if i := slices.IndexFunc(s.Wanted, func(w compare.Setting) bool { return w.Path == p }); i >= 0 {
		room += len(s.Wanted[i].Value.Text())
	} else if len(s.Seen) >= len(s.Wanted)+maxExtraInstances {
		return
	}
	at, _ := slices.BinarySearchFunc(s.Seen, p, func(old compare.Setting, p lwm2m.Path) int { return old.Path.Compare(p) })
	s.Seen = slices.Insert(s.Seen, at, compare.Setting{Path: p, Value: shorten(v, room)})
}

// shorten cuts a text or bytes to a length.
func shorten(v lwm2m.Value, bytes int) lwm2m.Value {
	switch {
	case len(v.Text()) <= bytes:
		return v
	case v.Kind() == lwm2m.KindOpaque:
		return lwm2m.Opaque(v.Bytes()[:bytes])
	}
	return lwm2m.String(strings.ToValidUTF8(v.Text()[:bytes], "?"))
}

// moveTo gives the resource another instance ID, and forgets what was seen.
func (s *Setting) moveTo(instance lwm2m.Path) {
	to := instance.Child(s.Path().Resource())
	for i, v := range s.Wanted {
		if s.Wanted[i].Path = to; v.Path.IsResourceInstance() {
			s.Wanted[i].Path = to.Child(v.Path.ResourceInstance())
		}
	}
	s.Seen, s.reading = nil, withInstance
}
