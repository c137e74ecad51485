package groups

import (
	"errors"
	"testing"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

func TestOnlyGroupsWithTheSamePathAreAmbiguous(t *testing.T) {
	below := []ids.Object{1}
	tree := Tree{1: {Name: "Water"}, 2: {Name: "ΟΔΟΣ 1", Parents: below}, 3: {Name: "οδος  1", Parents: below}, 4: {Name: "water", Parents: below}}
	for typed, want := range map[string]int{`group:"Water/οδος 1"`: 1, "group:Water": 0, "group:Water/*": 0, "groupid:2": 0} {
		s, _ := search.Parse(typed)
		if got := tree.Ambiguities(&s); len(got) != want {
			t.Errorf("%s: %v", typed, got)
		}
	}
}

func TestATextThatHasBecomeAKeyStopsAnActionUntilItIsSaved(t *testing.T) {
	for _, text := range []string{"name:pump", "-serial:12", "pump id=5", "new:york"} {
		stored := Tree{}.Renew(search.Selection{Text: text, Mode: search.Act}, nil)
		err := Tree{}.Check(new(stored.Search()))
		if !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("%s from an earlier release: %v", text, err)
		}
		saved, err := Tree{}.Bind(stored, search.Selections{stored})
		saved = search.Selections{saved}.Bound().Of(text, search.Act)
		err = errors.Join(err, Tree{}.Check(new(saved.Search())))
		if err != nil {
			t.Errorf("%s after it has been saved: %v", text, err)
		}
	}
}
