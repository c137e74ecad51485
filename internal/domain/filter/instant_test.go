package filter

import (
	"errors"
	"strings"
	"testing"
)

func TestInstants(t *testing.T) {
	m := Managed{device(t)} // made at 12:00:00.007, changed an hour later
	for text, want := range map[string]bool{
		"creationTime gt '2026-01-31'":                               true,
		"creationTime.date gt '2026-01-31'":                          true,
		"creationTime.date lt '2026-01-31'":                          false,
		"creationTime.date eq '2026-01-31T12:00:00.007Z'":            true,
		"creationTime.date eq '2026-01-31*'":                         true,
		"creationTime gt '2026-01-31T12:00:00'":                      true, // without a zone it is UTC
		"creationTime lt '2026-01-31T12:00:00'":                      false,
		"creationTime gt '2026-01-31 12:00'":                         true,
		"creationTime gt '2026-01-31T13:00:00 01:00'":                true, // a plus that became a blank
		"creationTime gt '2026-01-31T13:00:00.007+0100'":             false,
		"creationTime ge '2026-01-31T13:00:00.007+01'":               true,
		"lastUpdated.date gt '2026-01-31T13:00:00'":                  true,
		"lastUpdated.date gt '2026-01-31T13:00:01'":                  false,
		"has(creationTime.date)":                                     true,
		"has(creationTime.time)":                                     false,
		"creationTime ne null":                                       true,
		"since.date eq '2026-01-31T12:00:00'":                        true, // a text of a client that is one
		"since.date lt '2026-01-31'":                                 false,
		"name.date eq null":                                          true,
		"not(creationTime.date gt '2027-01-01') and has(since.date)": true,
	} {
		if q, err := Parse(text); err != nil {
			t.Error(err)
		} else if got := q.Match(m); got != want {
			t.Errorf("%s: %t", text, got)
		}
	}
}

// What can only be a time is compared with nothing else: the list would be empty, or
// everything, without a word.
func TestTimesThatAreNone(t *testing.T) {
	for text, want := range map[string]string{
		"lastUpdated lt 'yesterday'":                           `at byte 15: lastUpdated must be compared with a time, but "yesterday" is not a valid time (at byte`,
		"creationTime gt '2026-02-30'":                         `at byte 8, there is no such day`,
		"creationTime.date gt 'x'":                             `creationTime.date must be compared with a time`,
		"creationTime gt 1769860800":                           `at byte 4, a hyphen is missing`,
		"creationTime eq 'x'":                                  `"x" is not a valid time`,
		"creationTime ne true":                                 `"true" is not a valid time`,
		"creationTime lt '2026*'":                              `"2026*" is not a valid time`,
		"c8y_Availability.lastMessage lt 'yesterday'":          `"yesterday" is not a valid time`,
		"has(a) and c8y_LwM2MRegistration.expires lt '+1 day'": `at byte 44`,
	} {
		if _, err := Parse(text); !errors.Is(err, ErrSyntax) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
	for _, text := range []string{"creationTime eq null", "creationTime eq '2026*'", "since lt 'yesterday'", "name eq 'x'"} {
		if _, err := Parse(text); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestOrderByDate(t *testing.T) {
	q, err := Parse("$orderby=creationTime.date desc")
	if err != nil {
		t.Fatal(err)
	}
	older, younger := device(t), device(t)
	younger.Created = older.Created.AddDate(0, 0, 1)
	if order := q.Compare(q.SortKey(Managed{older}), q.SortKey(Managed{younger})); order != 1 {
		t.Errorf("the older one comes first: %d", order)
	}
}
