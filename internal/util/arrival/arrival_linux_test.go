package arrival

import (
	"testing"
	"time"
)

func TestAge(t *testing.T) {
	now := time.Now()
	for arrived, want := range map[time.Time]time.Duration{{}: 0, now.Add(-time.Hour): time.Hour, now.Add(time.Hour): 0, now.AddDate(-2, 0, 0): 0} {
		if got := Age(now, arrived); got != want {
			t.Errorf("%v: %v, want %v", arrived, got, want)
		}
	}
}
