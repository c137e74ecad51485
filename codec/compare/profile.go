package compare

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
	// MaxValues bounds the values of a profile, and those of a device that is compared.
	MaxValues = 10_000
	// MaxName bounds the name of a profile, in characters.
	MaxName = 60
	// ProfilePrefix begins a reference that names a profile, and no device.
	ProfilePrefix = "profile:"
)

// Profile is a set of settings under a name. Its JSON is both what the API shows and what is
// stored (docs/formats/profile.md).
type Profile struct {
	Name   string    `json:"name"`
	Source string    `json:"source,omitempty"` // the name of the device that it was saved from
	Time   time.Time `json:"time"`             // when it was saved
	Values []Setting `json:"values,omitempty"`
}

// Setting is the value of a resource or resource instance: {"path","type","value"}.
type Setting platform.LastValue

// MarshalJSON implements json.Marshaler.
func (s Setting) MarshalJSON() ([]byte, error) {
	return platform.AppendLastValue(nil, &platform.LastValue{Path: s.Path, Value: s.Value}), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *Setting) UnmarshalJSON(text []byte) error {
	v, err := platform.ParseLastValue(text)
	if err != nil {
		return fmt.Errorf("the value %.100s: %w", text, err)
	}
	*s = Setting{Path: v.Path, Value: v.Value, Untyped: v.Untyped}
	return nil
}

// Settings are the values of a device that a profile takes.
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

// Side is the profile as a reference.
func (p *Profile) Side() (s Side) {
	for _, v := range p.Values {
		s.Values = append(s.Values, platform.LastValue(v))
	}
	return s
}

// Check says what is wrong with a profile.
func (p *Profile) Check() error {
	switch {
	case strings.Trim(p.Name, ". /") == "":
		return errors.New("a profile needs a name")
	case utf8.RuneCountInString(p.Name) > MaxName || strings.ContainsFunc(p.Name, unicode.IsControl):
		return fmt.Errorf("the name of a profile is one line of at most %d characters", MaxName)
	case len(p.Values) == 0 || len(p.Values) > MaxValues:
		return fmt.Errorf("a profile has 1 to %d values, not %d", MaxValues, len(p.Values))
	}
	sorted := slices.SortedFunc(slices.Values(p.Values), func(a, b Setting) int { return a.Path.Compare(b.Path) })
	for i, v := range sorted {
		switch {
		case v.Path.Len() < 3:
			return fmt.Errorf("%s is no resource", v.Path)
		case private(v.Path, nil) || !copyable(platform.LastValue(v)):
			return fmt.Errorf("the value of %s cannot be copied to devices", v.Path)
		case i > 0 && sorted[i-1].Path.Contains(v.Path):
			return fmt.Errorf("%s has two values", sorted[i-1].Path)
		}
	}
	return nil
}
