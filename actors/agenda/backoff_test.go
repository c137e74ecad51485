package agenda

import (
	"strconv"
	"testing"
	"time"
)

func TestCountsAreBoundedAndExpire(t *testing.T) {
	var list BackoffCounts
	now := time.Unix(18e8, 0)
	for i := range maxCounts + 1 {
		list.Add(now, strconv.Itoa(i), 3)
	}
	list.Add(now.Add(time.Minute), "1", 3)
	for _, c := range []struct {
		request string
		after   time.Duration
		want    uint8
	}{{"0", 0, 0}, {"2", 0, 3}, {"2", BackoffPause, 0}, {"1", BackoffPause, MaxRefusals}} {
		if got := list.Of(now.Add(c.after), c.request).N; got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}
