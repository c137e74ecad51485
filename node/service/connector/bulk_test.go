package connector

import (
	"testing"
	"time"
)

func TestNextStepLines(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		lines        int
		took, ofLine time.Duration
		want         int
	}{
		{256, 0, 0, maxStepLines},
		{256, 500 * time.Millisecond, 100 * time.Millisecond, 512},
		{2048, 8 * time.Second, 100 * time.Millisecond, 256},
		{256, time.Minute, 100 * time.Millisecond, minStepLines},
		{256, 2 * time.Second, 2 * time.Second, 768}, // all lines have waited together
	} {
		if got := nextStepLines(c.lines, c.took, c.ofLine); got != c.want {
			t.Errorf("after %d lines in %v: got %d, want %d", c.lines, c.took, got, c.want)
		}
	}
}
