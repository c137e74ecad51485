package store

import "testing"

func TestCompactionsFollowTheProcessors(t *testing.T) {
	for processors, want := range map[int]int{1: 2, 2: 2, 8: 4, 64: 8} {
		if got := maxCompactions(processors); got != want {
			t.Errorf("%d processors: %d compactions, want %d", processors, got, want)
		}
	}
}
