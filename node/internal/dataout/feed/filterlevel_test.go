package feed

import (
	"errors"
	"testing"

	"dormouse/codec/format"
	"dormouse/internal/domain/changelog"
)

func TestFilterLevel(t *testing.T) {
	for _, c := range []struct {
		kinds       changelog.Kinds
		filter      string
		needsFourth bool
	}{
		{changelog.Measurements, "heat.T gt 30", true},
		{changelog.Measurements | changelog.Alarms, "type eq 'a' or not(heat.T eq -2.5)", true},
		{changelog.Alarms, "source.id gt 5", true},
		{changelog.Measurements, "heat.T.value gt 30", false},
		{changelog.Measurements, "own.count gt 3 and has(own.count)", false},
		{changelog.Measurements, "own.note eq 'heat.T gt 30' and source.id eq 5", false},
		{changelog.Events, "heat.T gt 30", false},
	} {
		f, err := ParseFilter(c.filter)
		if err != nil {
			t.Fatal(err)
		}
		if err := f.CheckLevel(c.kinds, format.Third); errors.Is(err, format.ErrUpgrade) != c.needsFourth {
			t.Errorf("%s at level 3: %v", c.filter, err)
		}
		if err := f.CheckLevel(c.kinds, format.Fourth); err != nil {
			t.Errorf("%s at level 4: %v", c.filter, err)
		}
	}
}
