package listing

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestCountsAreKeptByTheirSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Counts[string]
		c.Put("small", "s", 10_000)
		c.Put("middle", "m", 50_000)
		c.Put("big", "b", 1_000_000)
		for _, want := range []string{"mb", "b", "b", ""} {
			got := ""
			for _, key := range []string{"small", "middle", "big"} {
				kept, _ := c.Get(key)
				got += kept
			}
			if got != want {
				t.Errorf("kept %q, want %q", got, want)
			}
			<-time.After(10 * time.Second)
		}
	})
}
