package fleetview

import (
	"testing"

	"dormouse/node/service/groups"
)

func townGroups() []groups.Location {
	return []groups.Location{
		{ID: "1", Name: "Old Town", Path: "Old Town"},
		{ID: "2", Name: "Harbour", Path: "Harbour"},
		{ID: "3", Name: "Harbour", Path: "Old Town/Harbour"},
	}
}

func TestGroupsAreNamedUnlessTheNameIsAmbiguous(t *testing.T) {
	for filter, want := range map[string]string{
		"groupid:1 state:late": `group:"Old Town" state:late`,
		"-groupid:3":           `-group:"Old Town/Harbour"`,
		"groupid:2":            "groupid:2",
		"groupid:9":            "groupid:9",
	} {
		if got := nameGroups(townGroups(), filter); got != want {
			t.Errorf("%s: got %s, want %s", filter, got, want)
		}
	}
}

func TestQuotesAreSuggestedForAGroupWithSpaces(t *testing.T) {
	for filter, want := range map[string]string{
		"group:Old Town state:late": `group:"Old Town" state:late`,
		"group:Harbour meter-1":     "",
		`group:"Old Town" quay`:     "",
	} {
		if got := quoteGroup(parsed(t, filter), townGroups); got != want {
			t.Errorf("%s: got %s, want %s", filter, got, want)
		}
	}
}
