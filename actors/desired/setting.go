package desired

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/profile"
)

// Status describes how one resource of a device compares with the profile. The numeric values are
// stored, so they must not change.
type Status uint8

// The statuses of a setting.
const (
	Unseen Status = iota
	Equal
	Differs // the device has a different value, or a repair failed to set the wanted value
	Missing // the instance is not in the device's object list, so it cannot be written
	Exempt  // another operation has written a different value, or deleted the value
)

var statusNames = [...]string{"unknown", "same", "drifted", "missing", "exempt"}

// String returns the name of the status in the API.
func (s Status) String() string { return statusNames[s] }

// reading specifies whether a setting is scheduled to be read, and whether with its whole instance or
// individually. The numeric values are stored, so they must not change.
type reading uint8

const (
	noReading reading = iota
	withInstance
	alone
)

// These limits prevent the values that a device reports from inflating the stored record.
const (
	maxExtraInstances = 4   // resource instances stored in addition to the wanted ones
	maxExtraBytes     = 128 // bytes by which a stored value may be longer than the wanted value
)

// Setting is one resource of a profile that is enforced on a device, with its wanted and its reported
// values.
type Setting struct {
	Wanted profile.Values
	Seen   profile.Values // the values that the device reported; nil if unknown
	Status Status
	Since  time.Time // when Status last changed

	reading reading
	writing bool // the open repair writes the setting, or a Rollout has written it
}

// Path returns the path of the setting's resource.
func (s *Setting) Path() lwm2m.Path { return s.Wanted.Path() }

func (s *Setting) become(now time.Time, status Status) {
	if s.Status != status {
		s.Status = status
		s.Since = now
	}
}

// isEnforced reports whether the setting is enforced, which means that the server reads and repairs it.
// Missing and exempt settings are not enforced.
func (s *Setting) isEnforced() bool { return s.Status != Missing && s.Status != Exempt }

// judge updates the setting's status by comparing the reported values with the wanted values. Opaque bytes
// from a TLV payload that was decoded without an object definition do not count as a difference, because
// their real type is unknown.
func (s *Setting) judge(now time.Time) {
	isTyped := len(s.Seen) > 0 && (s.Seen[0].Value.Kind() != lwm2m.KindOpaque || s.Wanted[0].Value.Kind() == lwm2m.KindOpaque)
	switch {
	case !s.isEnforced():
	case s.Seen.Equal(s.Wanted):
		s.become(now, Equal)
	case isTyped:
		s.become(now, Differs)
	case s.Status != Differs:
		s.become(now, Unseen)
	}
}

// difference returns a sentence that names the setting's path, its wanted value and its reported value,
// or else its missing instance.
func (s *Setting) difference() string {
	if s.Status == Missing {
		return fmt.Sprintf("The device has no instance %s.", s.Path().Parent())
	}
	seen := "no value"
	if len(s.Seen) > 0 {
		seen = string(s.Seen.JSON())
	}
	return fmt.Sprintf("%s should be %.100s, but the device reports %.100s.", s.Path(), s.Wanted.JSON(), seen)
}

// see records a value that the device has reported for the setting's resource, or for one of its resource
// instances. The limits maxExtraInstances and maxExtraBytes cap how much is stored.
func (s *Setting) see(p lwm2m.Path, v lwm2m.Value) {
	s.Seen = slices.DeleteFunc(s.Seen, func(old profile.Setting) bool { return old.Path.Contains(p) || p.Contains(old.Path) })
	room := maxExtraBytes
	if i := slices.IndexFunc(s.Wanted, func(w profile.Setting) bool { return w.Path == p }); i >= 0 {
		room += len(s.Wanted[i].Value.Text())
	} else if len(s.Seen) >= len(s.Wanted)+maxExtraInstances {
		return
	}
	at, _ := slices.BinarySearchFunc(s.Seen, p, func(old profile.Setting, p lwm2m.Path) int { return old.Path.Compare(p) })
	s.Seen = slices.Insert(s.Seen, at, profile.Setting{Path: p, Value: shorten(v, room)})
}

// shorten truncates a string or opaque value to the given number of bytes.
func shorten(v lwm2m.Value, bytes int) lwm2m.Value {
	switch {
	case len(v.Text()) <= bytes:
		return v
	case v.Kind() == lwm2m.KindOpaque:
		return lwm2m.Opaque(v.Bytes()[:bytes])
	}
	return lwm2m.String(strings.ToValidUTF8(v.Text()[:bytes], "?"))
}

// moveTo moves the setting to another object instance, discards its reported values and schedules a
// Read.
func (s *Setting) moveTo(instance lwm2m.Path) {
	to := instance.Child(s.Path().Resource())
	for i, v := range s.Wanted {
		s.Wanted[i].Path = to
		if v.Path.IsResourceInstance() {
			s.Wanted[i].Path = to.Child(v.Path.ResourceInstance())
		}
	}
	s.Seen = nil
	s.reading = withInstance
}
