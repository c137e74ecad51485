package series

import (
	"fmt"
	"slices"
)

// MaxText is the length, in bytes, that the type of a new measurement can have, and also each of its fragments, names
// of series and units. Measurements that were stored by release 0.7.0 or earlier can have longer texts.
const MaxText = 1024

// IsReservedFragment reports whether a name belongs to a field of a measurement in JSON that holds no series.
func IsReservedFragment(name string) bool {
	return slices.Contains([]string{"id", "self", "source", "time", "type"}, name)
}

// CheckTexts returns an error that names the first text of a new measurement that is longer than MaxText, or the first
// name that a fragment cannot have.
func (s *Shape) CheckTexts() error {
	if len(s.Type) > MaxText {
		return tooLong("the type", s.Type)
	}
	for _, one := range s.Series {
		switch {
		case one.Fragment == "" || IsReservedFragment(one.Fragment):
			return fmt.Errorf("a fragment cannot have the name %q", one.Fragment)
		case len(one.Fragment) > MaxText:
			return tooLong("the name of a fragment", one.Fragment)
		case len(one.Name) > MaxText:
			return tooLong("the name of a series", one.Name)
		case len(one.Unit) > MaxText:
			return tooLong(fmt.Sprintf("the unit of %.40s.%.40s", one.Fragment, one.Name), one.Unit)
		}
	}
	return nil
}

// OverlongBytes returns the size of those texts of a stored shape that are longer than MaxText.
func (s *Shape) OverlongBytes() int {
	overlong := func(text string) int {
		if len(text) > MaxText {
			return len(text)
		}
		return 0
	}
	size := overlong(s.Type)
	for _, one := range s.Series {
		size += overlong(one.Fragment) + overlong(one.Name) + overlong(one.Unit)
	}
	return size
}

func tooLong(what, text string) error {
	return fmt.Errorf("%s has %d bytes, but the limit is %d", what, len(text), MaxText)
}
