package settings

import "testing"

func TestWarningsDescribeTheOtherRule(t *testing.T) {
	names := ruleNames([]retentionRow{{ID: "1", Data: "All data"}, {ID: "12", Data: "Events", Only: "type door"}})
	got := names.Replace("The retention rule 1 has no effect: rule 12 keeps the same data for 60 days.")
	const want = "The rule for all data has no effect: the rule for events (type door) keeps the same data for 60 days."
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
