package groups

import (
	"errors"
	"fmt"
	"testing"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

func bound(t *testing.T, tree Tree, text string, mode search.Mode, earlier ...search.Selection) search.Selection {
	t.Helper()
	s, err := tree.Bind(search.Selection{Text: text, Mode: mode}, earlier)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return s
}

// outcome says how a selection is shown, and which groups it stands for or that it has stopped.
func outcome(tree Tree, s search.Selection) string {
	if tree.Check(new(s.Search())) != nil {
		return tree.Show(s) + " stops"
	}
	return fmt.Sprint(tree.Show(s), " ", tree.NamedIn(s))
}

func TestMissingGroups(t *testing.T) {
	missing := api.ErrUnprocessable
	for text, want := range map[string][3]error{ // for saving in the modes Watch and Act, and for a request that acts
		"group:North -group:South/Hospital": {},
		"-group:Hospital,Hospitl":           {missing, missing, missing},
		"-groupid:99":                       {missing, missing, missing},
		"group:Future":                      {nil, missing, missing},
		"group:Future,North":                {nil, nil, missing},
		"-group:Test*":                      {nil, nil, missing},
	} {
		request := parse(t, text)
		request.Mode = search.Act
		var got [3]error
		_, got[0] = city.Bind(search.Selection{Text: text}, nil)
		_, got[1] = city.Bind(search.Selection{Text: text, Mode: search.Act}, nil)
		_, got[2] = city.Resolve(request)
		for i := range got {
			if !errors.Is(got[i], want[i]) {
				t.Errorf("%s: got %v, want %v", text, got, want)
			}
		}
	}
}

func TestSelectionKeepsItsGroups(t *testing.T) {
	renamed := city.With(3, below("Clinic", 2))
	namesake := city.With(10, below("Ward", 4))
	removed := city.After(Change{Kind: Removal, Group: 3})
	recreated := city.With(3, Group{Name: "Ward", Parents: city[3].Parents, Created: 2})
	for _, c := range []struct {
		text  string
		mode  search.Mode
		after Tree
		want  string
	}{
		{"hw:A  group:ward", search.Act, city, "hw:A  group:ward [3]"},
		{"group:Ward", search.Act, renamed, "group:Clinic [3]"},
		{"group:Ward", search.Watch, renamed.With(10, below("Ward")), "group:Clinic [3]"},
		{"groupid:3", search.Act, renamed, "groupid:3 [3]"},
		{"group:North/Hospital/Ward", search.Act, city.With(3, below("Ward", 4)), "group:Ward [3]"},
		{"group:Ward", search.Act, namesake, "group:North/Hospital/Ward [3]"},
		{"group:Ward*", search.Act, namesake, "group:Ward* [3 10]"},
		{"group:Ward", search.Act, city.With(10, below("Ward", 2)), "groupid:3 [3]"},
		{"-group:Ward", search.Act, namesake, "-group:Ward [3 10]"},
		{"group:Ward", search.Spare, namesake, "group:Ward [3 10]"},
		{"-group:Ward", search.Act, renamed.With(10, below("Ward")), "-group:Ward,Clinic [3 10]"},
		{"-group:Ward", search.Watch, namesake, "-group:North/Hospital/Ward [3]"},
		{"group:Ward", search.Watch, removed, "group:Ward []"},
		{"group:Ward", search.Watch, recreated, "group:Ward [3]"},
		{"group:Ward", search.Act, removed, "group:Ward stops"},
		{"group:Ward", search.Act, recreated, "group:Ward stops"},
		{"groupid:3", search.Act, recreated, "groupid:3 stops"},
		{"group:Hospital", search.Watch, city.After(Change{Kind: Removal, Group: 2}), "group:Hospital,North/Hospital [5]"},
	} {
		s := bound(t, city, c.text, c.mode)
		got := outcome(c.after, s)
		if got != c.want {
			t.Errorf("%s in the mode %d: got %s, want %s", c.text, c.mode, got, c.want)
		}
		if again := fmt.Sprint(c.after.NamedIn(c.after.Renew(s, nil))); again != fmt.Sprint(c.after.NamedIn(s)) {
			t.Errorf("renewing %s gives it the groups %s", c.text, again)
		}
	}
}

func TestSavingAgain(t *testing.T) {
	ward := bound(t, city, "group:Ward", search.Act)
	renamed := city.With(3, below("Clinic", 2))
	for _, c := range []struct {
		cause string
		tree  Tree
		want  string
	}{
		{"a namesake", city.With(10, below("Ward")), "group:North/Hospital/Ward [3]"},
		{"a rename", renamed, "group:Clinic [3]"},
		{"another group with the old name", renamed.With(10, below("Ward")), "group:Ward [10]"},
		{"a removal", city.After(Change{Kind: Removal, Group: 3}), "group:Ward stops"},
		{"a new creation", city.With(3, Group{Name: "Ward", Created: 2}), "group:Ward [3]"},
	} {
		if got := outcome(c.tree, bound(t, c.tree, "group:Ward", search.Act, ward)); got != c.want {
			t.Errorf("after %s: got %s, want %s", c.cause, got, c.want)
		}
	}
}

func TestSavingAnEarlierSpellingTakesNoNamesake(t *testing.T) {
	tree := city.With(10, below("Ward", 4))
	exact := bound(t, tree, "group:North/Hospital/Ward", search.Act)
	if got := outcome(tree, bound(t, tree, "group:Ward", search.Act, exact)); got != "group:North/Hospital/Ward [3]" {
		t.Errorf("got %s", got)
	}
}

func TestNamesakeDoesNotTakeThePlaceOfARemovedGroup(t *testing.T) {
	top := Group{Name: "Harbour", Created: 1}
	alder := Tree{1: {Name: "Alder"}, 2: {Name: "Birch"}, 3: below("Harbour", 1)}
	onlyBirch := Tree{1: alder[1], 2: alder[2], 4: below("Harbour", 2)}
	for _, c := range []struct {
		text                 string
		saved, last, after   Tree // when the selection was saved, before the removal, and afterwards
		watching, savedAgain string
	}{
		{"group:Alder/Harbour", alder, alder, onlyBirch, "group:Alder/Harbour []", "group:Alder/Harbour stops"},
		{"group:Harbour", alder, onlyBirch.With(3, alder[3]), onlyBirch, "group:Alder/Harbour []", "group:Alder/Harbour stops"},
		{"group:Harbour", Tree{3: top}, onlyBirch.With(3, top), onlyBirch, "groupid:3 []", "groupid:3 stops"},
		{"group:Harbour", alder, onlyBirch.With(3, alder[3]), onlyBirch.With(5, alder[3]), "group:Alder/Harbour [5]", "group:Alder/Harbour [5]"},
	} {
		watching := c.last.Renew(bound(t, c.saved, c.text, search.Watch), nil)
		acting := c.last.Renew(bound(t, c.saved, c.text, search.Act), nil)
		got := [2]string{outcome(c.after, watching), outcome(c.after, bound(t, c.after, c.text, search.Act, acting))}
		if got != [2]string{c.watching, c.savedAgain} {
			t.Errorf("%s: got %q, want %q and %q", c.text, got, c.watching, c.savedAgain)
		}
	}
}

func TestRenewingWhatAnEarlierReleaseStored(t *testing.T) {
	later := city.With(10, below("Future")).With(11, below("Hospital"))
	for _, c := range []struct {
		stored   search.Selection
		resolved search.Groups
		want     string
	}{
		{search.Selection{Text: "group:Hospital", Mode: search.Act}, nil, `group:North/Hospital,"id:5" [2 5]`},
		{search.Selection{Text: "group:Future", Mode: search.Act}, nil, "group:Future stops"},
		{search.Selection{Text: "group:Future"}, nil, "group:Future [10]"},
		{search.Selection{Text: "group:Future"}, search.Groups{"Future": {2, 3}}, "group:North/Hospital [2]"},
	} {
		if got := outcome(later, city.Renew(c.stored, c.resolved)); got != c.want {
			t.Errorf("%+v: got %s, want %s", c.stored, got, c.want)
		}
	}
}

func TestCheckChange(t *testing.T) {
	remove := func(group int) Change { return Change{Kind: Removal, Group: ids.Object(group), HasMembers: true} }
	for _, c := range []struct {
		text   string
		mode   search.Mode
		change Change
		want   string
	}{
		{"group:Ward", search.Watch, remove(3), "group:Ward []"},
		{"-group:Ward", search.Watch, remove(3), "refused"},
		{"-group:Ward", search.Watch, remove(2), "-group:Ward [3]"},
		{"-group:Ward", search.Act, remove(3), "-group:Ward stops"},
		{"-group:North", search.Act, remove(3), "refused"},
		{"group:North", search.Spare, remove(3), "refused"},
		{"-group:W*", search.Act, remove(3), "refused"},
		{"group:Old*", search.Act, Change{Kind: Rename, Group: 9, Name: "Newer"}, "group:Old*,Newer [6 9]"},
		{"group:Old*", search.Act, Change{Kind: Rename, Group: 3, Name: "Oldest"}, "refused"},
		{"group:Future", search.Watch, Change{Kind: Rename, Group: 3, Name: "Future"}, "refused"},
		{"-group:Ward", search.Act, Change{Kind: Rename, Group: 9, Name: "Ward"}, "-group:Ward [3 9]"},
		{"group:North/H*", search.Act, Change{Kind: Leaving, Group: 2, Parent: 1}, "group:North/H* stops"},
		{"group:North/H*", search.Act, Change{Kind: Joining, Group: 1, Parent: 9}, "group:North/H*,Older/North/Hospital [2]"},
	} {
		after := city.After(c.change)
		s := city.Keep(bound(t, city, c.text, c.mode), after)
		got := outcome(after, s)
		if errors.Is(city.CheckChange(c.change, after, s, "a test"), api.ErrConflict) {
			got = "refused"
		}
		if got != c.want {
			t.Errorf("%s with %+v: got %s, want %s", c.text, c.change, got, c.want)
		}
	}
}
