package causes

import (
	"fmt"
	"strings"
	"testing"
)

func TestProblemsAreGroupedByTheirWords(t *testing.T) {
	var tally Tally[string]
	for _, row := range []int{9, 3, 8, 20, 4, 3, 7} {
		tally.Add(row, fmt.Sprintf("%q is older than %d days", strings.Repeat(`a"`, row), row), fmt.Sprint("old ", row))
	}
	tally.Add(2, `the pipe of 3/4" is unknown`, "pipe")
	var got []string
	for _, g := range tally.Groups() {
		got = append(got, fmt.Sprint(*g))
	}
	const want = "[{1 [2] [pipe]} {7 [3 3 4 7 8] [old 3 old 3 old 4 old 7 old 8]}]"
	if fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
	for i := range 2 * maxGroups {
		tally.Add(i, strings.Repeat("x", i), "")
	}
	if len(tally.Groups()) != maxGroups {
		t.Errorf("the tally has %d groups", len(tally.Groups()))
	}
}
