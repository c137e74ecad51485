package quota

import (
	"errors"
	"testing"
	"time"
)

// TestRooms: a tenant with a quota has no more once its devices were counted, and what
// was added while they were is added.
func TestRooms(t *testing.T) {
	var r Counts
	now := time.Unix(1_800_000_000, 0)
	r.Allow(map[string]int64{"lamps": 3})
	for _, tenant := range []string{"", "lamps"} { // one has no bound, the other one was not counted
		if !r.Quota(tenant, false) {
			t.Errorf("%q may have none", tenant)
		}
	}
	if tenant, due := r.due(now); tenant != "lamps" || !due {
		t.Errorf("%q, %v", tenant, due)
	}
	r.Quota("lamps", true)
	r.counted("lamps", 1, nil, now, now.Add(time.Second)) // which has not met the one that was added
	if !r.Quota("lamps", false) {
		t.Error("two of three are too many")
	}
	r.Quota("lamps", true)
	if r.Quota("lamps", false) {
		t.Error("four of three may be")
	}
	for after, want := range map[time.Duration]bool{100 * time.Second: false, 101 * time.Second: true} { // it took a second
		if _, due := r.due(now.Add(after)); due != want {
			t.Errorf("due after %s: %v", after, due)
		}
	}
	r.counted("lamps", 0, errors.New("no answer"), now, now)
	if r.Quota("lamps", false) {
		t.Error("what could not be counted is none")
	}
	r.Allow(map[string]int64{"lamps": 4})
	if !r.Quota("lamps", false) {
		t.Error("a higher quota does not count")
	}
}
