package view

import (
	"slices"
	"testing"

	"dormouse/internal/domain/search"
)

func TestEveryColumnAndSortKeyIsATerm(t *testing.T) {
	names := Columns(StandardColumns).Names()
	for order := range search.ByValue {
		names = append(names, order.String())
	}
	for _, name := range names {
		isTerm := func(value string) bool {
			s, err := search.ParseStrict(name + ":" + value)
			return err == nil && len(s.Words) == 1 && s.Words[0].Key.String() == name
		}
		if !slices.ContainsFunc([]string{"1", "<1d", "late"}, isTerm) {
			t.Errorf("%s is not the key of a search term", name)
		}
	}
}
