package web

import (
	"strings"
	"testing"
	"time"

	"dormouse/node/ui/web/words"
)

func TestTimeLeftNeverReachesZero(t *testing.T) {
	c := words.Clock{Now: time.Unix(1_800_000_000, 0)}
	for left, want := range map[time.Duration]string{5 * time.Second: ">5 s<", 0: ">moment<", -time.Minute: ">moment<"} {
		if got := new(Frame).Left(c.Moment(c.Now.Add(left))); !strings.Contains(string(got), want) {
			t.Errorf("%v: %s, want %s", left, got, want)
		}
	}
}
