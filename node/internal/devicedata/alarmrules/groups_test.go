package alarmrules

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/internal/domain/alarmrule"
	"dormouse/node/internal/groupnames"
	"dormouse/node/owner"
	"dormouse/node/system"
	"dormouse/node/system/systemtest"
)

// A node of release 0.3.0 changes the groups of a rule with the filter group:Harbour.
func TestRuleFollowsARenameByAnOlderNode(t *testing.T) {
	type names = map[ids.Object]string
	for _, c := range []struct {
		name          string
		before, after names // the rule has selected all groups before, and no group has a parent afterwards
		filter        string
		selected      []ids.Object
	}{
		{"a single group", names{7: "Harbour"}, names{7: "Docks"}, "group:Docks", []ids.Object{7}},
		{"a shared name", names{7: "Harbour", 8: "Harbour"}, names{7: "Docks", 8: "Harbour"}, "group:Harbour,Docks", []ids.Object{7, 8}},
		{"another group takes the name", names{7: "Harbour"}, names{7: "Docks", 8: "Harbour"}, "group:Harbour,Docks", []ids.Object{7, 8}},
		{"a subgroup is taken out", names{7: "Docks", 8: "Harbour"}, names{7: "Docks", 8: "Harbour"}, "group:Harbour", []ids.Object{8}},
		{"a namesake is deleted", names{7: "Harbour", 8: "Harbour"}, names{8: "Harbour"}, "group:Harbour", []ids.Object{8}},
		{"both are renamed at once", names{7: "Harbour", 8: "Harbour"}, names{7: "Docks", 8: "Pier"}, "group:Harbour", nil},
	} {
		for _, olderNodeRefreshes := range []bool{false, true} {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			ctx, current := t.Context(), c.before
			env := &endpoint.Env{Level: func() format.Level { return format.Fourth }, ProtocolsChanged: func(time.Time) time.Time { return time.Time{} }}
			door := owner.NewDoor(owner.Options{Env: env})
			s := &Service{shared: &shared{door: door, env: env}}
			s.Group = system.New(system.Options{Store: systemtest.New(), Door: door})
			door.Open(nil, s.Group)
			named := func(name string) []ids.Object {
				return slices.DeleteFunc(slices.Sorted(maps.Keys(current)), func(id ids.Object) bool { return current[id] != name })
			}
			s.GroupNames = func(context.Context, string) (names, error) { return current, nil }
			s.ResolveGroups = func(_ context.Context, _ string, searches ...words.Search) ([]words.Groups, error) {
				groups := words.Groups{}
				for _, v := range searches[0].GroupValues() {
					groups[v.Name()] = named(v.Text)
				}
				return []words.Groups{groups}, nil
			}
			s.FollowRename = func(ctx context.Context, tenant string, v words.Value, selected []ids.Object) error {
				group := groupnames.FindRenamed(&v, selected, current, func(ids.Object) []ids.Object { return nil })
				if group == 0 {
					return nil
				}
				r := groupnames.NewRename(groupnames.Flat(current), group, v.Text, current[group], format.Fourth)
				return s.RewriteFilters(ctx, tenant, r.Finish)
			}
			members, err := platform.ParseFragments([]byte(`{"name":"warm","filter":"group:Harbour","path":"/3303/0/5700","levels":[{"severity":"MAJOR","above":8}]}`))
			check(err)
			rule, err := alarmrule.Parse(members)
			check(err)
			store := func(groups []ids.Object) {
				_, err := ruleKind.Put(ctx, s.Group, system.NodeIn(""), "warm", ruleRecord{Rule: rule, Groups: words.Groups{"Harbour": groups}}, 0)
				check(err)
			}
			read := func(string) *book {
				b, err := s.readRuleSnapshot()
				check(err)
				return b
			}

			store(slices.Sorted(maps.Keys(c.before)))
			seen := s.watchOlderNodes(ctx, []string{""}, read, nil)
			if current = c.after; olderNodeRefreshes {
				store(named("Harbour"))
				s.watchOlderNodes(ctx, []string{""}, read, seen)
			} else {
				check(s.refreshRuleGroups(ctx, read("")))
			}
			if got := read("").rules["warm"].Record; got.Rule.Filter != c.filter || !slices.Equal(selectedGroups(got.Groups), c.selected) {
				t.Errorf("%s, older node refreshes %t: the rule has the filter %q and the groups %v", c.name, olderNodeRefreshes, got.Rule.Filter, got.Groups)
			}
		}
	}
}
