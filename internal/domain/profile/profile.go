package profile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

const (
	// MaxValues is the maximum number of values in a profile, and of a device that is compared.
	MaxValues = 10_000
	// MaxName is the maximum length of a profile's name, in characters.
	MaxName = 60
	// ProfilePrefix marks a reference name as the name of a profile rather than of a device.
	ProfilePrefix = "profile:"
)

// Profile is a named set of resource values that devices can be compared with. The API and the store
// use the same JSON encoding (docs/formats/profile.md).
type Profile struct {
	Name   string    `json:"name"`
	Source string    `json:"source,omitempty"` // the name of the device that the profile was saved from
	Time   time.Time `json:"time"`             // when the profile was saved
	Values []Setting `json:"values,omitempty"`
}

// Setting is the value of one resource or resource instance in a profile. It is encoded as a JSON
// object with the fields "path", "type" and "value".
type Setting platform.LastValue

// MarshalJSON implements json.Marshaler.
func (s Setting) MarshalJSON() ([]byte, error) {
	return platform.AppendLastValue(nil, &platform.LastValue{Path: s.Path, Value: s.Value}), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *Setting) UnmarshalJSON(text []byte) error {
	v, err := platform.ParseLastValue(text)
	if err != nil {
		return fmt.Errorf("the value %.100s is not valid: %w", text, err)
	}
	*s = Setting{Path: v.Path, Value: v.Value, Untyped: v.Untyped}
	return nil
}

// Settings returns the values of the device that can be saved in a profile, sorted by path. It omits
// values that are secret, device-specific, read-only or outdated, and values that a write command
// cannot reproduce.
func (s Side) Settings() (list []Setting) {
	all := s.resources()
	for _, path := range slices.SortedFunc(maps.Keys(all), lwm2m.Path.Compare) {
		_, r := definitions(s.Objects).find(path)
		if private(path, r) || !writable(r) || all[path].outdated() || all[path].command(path, r != nil) == "" {
			continue
		}
		for _, v := range all[path] {
			list = append(list, Setting{Path: v.Path, Value: v.Value})
		}
	}
	return list
}

// Side returns the profile's values in the form that Devices accepts as a reference.
func (p *Profile) Side() (s Side) {
	for _, v := range p.Values {
		s.Values = append(s.Values, platform.LastValue(v))
	}
	return s
}

// Check validates the profile's name and values, and returns an error that describes the first problem.
func (p *Profile) Check() error {
	switch {
	case strings.Trim(p.Name, ". /") == "":
		return errors.New("a profile must have a name")
	case utf8.RuneCountInString(p.Name) > MaxName || strings.ContainsFunc(p.Name, unicode.IsControl):
		return fmt.Errorf("the name of a profile must be a single line of at most %d characters", MaxName)
	case len(p.Values) == 0 || len(p.Values) > MaxValues:
		return fmt.Errorf("a profile must have 1 to %d values, but this profile has %d", MaxValues, len(p.Values))
	}
	sorted := slices.SortedFunc(slices.Values(p.Values), func(a, b Setting) int { return a.Path.Compare(b.Path) })
	for i, v := range sorted {
		switch {
		case v.Path.Len() < 3:
			return fmt.Errorf("%s is not the path of a resource", v.Path)
		case private(v.Path, nil) || !copyable(platform.LastValue(v)):
			return fmt.Errorf("the value of %s cannot be copied to devices", v.Path)
		case i > 0 && sorted[i-1].Path.Contains(v.Path):
			return fmt.Errorf("the profile has more than one value for %s", sorted[i-1].Path)
		}
	}
	return nil
}
