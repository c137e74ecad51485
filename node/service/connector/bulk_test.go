package connector

import (
	"testing"
	"time"
)

func TestNextStepLines(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		lines int
		took  time.Duration
		want  int
	}{
		{256, 0, maxStepLines},
		{256, 500 * time.Millisecond, 512},
		{2048, 8 * time.Second, 256},
		{256, time.Minute, minStepLines},
	} {
		if got := nextStepLines(c.lines, c.took); got != c.want {
			t.Errorf("after %d lines in %v: got %d, want %d", c.lines, c.took, got, c.want)
		}
	}
}
