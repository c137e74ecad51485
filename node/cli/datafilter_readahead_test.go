package cli

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestReadAheadPreparesEachItemBeforeItsUse(t *testing.T) {
	items := func(yield func(int, error) bool) {
		for i := 1; i <= 5; i++ {
			yield(i, nil)
		}
		yield(0, errors.New("lost"))
	}
	var log strings.Builder
	for item, err := range readAhead(items, 2, func(next []int) { fmt.Fprint(&log, next) }) {
		if err != nil {
			fmt.Fprint(&log, err)
		} else {
			fmt.Fprint(&log, item)
		}
	}
	if want := "[1 2]12[3 4]34[5]5lost"; log.String() != want {
		t.Errorf("got %s, want %s", log.String(), want)
	}
}
