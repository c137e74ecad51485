package alarmrules

import (
	"context"
	"slices"
	"testing"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
)

func TestRuleFollowsTheGroupsThatItsFilterNames(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	env := &endpoint.Env{
		Level:            func() format.Level { return format.Program().Newest },
		ProtocolsChanged: func(time.Time) time.Time { return time.Time{} },
	}
	door := owner.NewDoor(owner.Options{Env: env})
	s := &Service{shared: &shared{door: door, env: env}}
	s.Group = system.New(system.Options{Store: systemtest.New(), Door: door})
	door.Open(nil, s.Group)
	members, err := platform.ParseFragments([]byte(`{"name":"warm","filter":"group:Harbour","path":"/3303/0/5700","levels":[{"severity":"MAJOR","above":8}]}`))
	check(err)
	rule, err := alarmrule.Parse(members)
	check(err)
	_, err = ruleKind.Put(t.Context(), s.Group, system.NodeIn(""), "warm", ruleRecord{Rule: rule, Groups: search.Groups{"Harbour": {7}}}, 0)
	check(err)
	read := func() *book {
		b, err := s.readRuleSnapshot()
		check(err)
		return b
	}

	for _, selected := range [][]ids.Object{{7, 8}, {8}, nil} { // a subgroup is added, and then both groups are deleted
		s.ResolveGroups = func(context.Context, string, ...search.Search) ([]search.Groups, error) {
			return []search.Groups{{"Harbour": selected}}, nil
		}
		check(s.refreshRuleGroups(t.Context(), read()))
		got := read().rules["warm"].Record
		if got.Rule.Filter != "group:Harbour" || !slices.Equal(got.Groups["Harbour"], selected) {
			t.Errorf("the rule has the filter %q and the groups %v, want the groups %v", got.Rule.Filter, got.Groups, selected)
		}
	}
}
