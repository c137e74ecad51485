package settings

import "testing"

func TestWarningsDescribeTheOtherRule(t *testing.T) {
	rows := []retentionRow{
		{ID: "1", Data: "All data", Warning: "This rule has no effect: rule 12 keeps the same data for 60 days."},
		{ID: "12", Data: "Events", Only: "type door"},
	}
	nameRules(rows)
	const want = "This rule has no effect: the rule for events (type door) keeps the same data for 60 days."
	if rows[0].Warning != want {
		t.Errorf("got %q, want %q", rows[0].Warning, want)
	}
}
