package reading

import (
	"slices"
	"testing"
	"time"
)

func TestJudge(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 7, 0, time.UTC)
	ago := func(seconds float64) int64 { return now.UnixNano() - int64(seconds*1000)*1e6 }
	stamped := func(seconds float64) Last { return Last{Time: Time{ago(seconds), ago(1)}} }
	untimed, vague := Last{Time: Time{Arrival: ago(1)}}, Last{Time: stamped(100).Time, Doubt: Vague}
	for _, c := range []struct {
		name   string
		last   Last
		stamps []int64 // of the message; the final one is judged
		same   bool
		how    Message
		want   Verdict
	}{
		{"no stamp", untimed, []int64{0}, true, Message{}, Verdict{Kind: New}},
		{"no stamp, overtaken", untimed, []int64{0}, true, Message{Overtaken: true}, Verdict{Kind: Old}},
		{"overtaken, with the same stamp", stamped(100), []int64{ago(100)}, false, Message{Overtaken: true}, Verdict{Kind: Old}},
		{"overtaken, with a later stamp", stamped(100), []int64{ago(50)}, false, Message{Overtaken: true}, Verdict{Kind: New}},
		{"a log without the last reading", vague, []int64{ago(110), ago(100)}, false, Message{}, Verdict{Kind: Old, Telling: true}},
		{"a log from a base time that stands", stamped(9e6), []int64{ago(9e6 + 10), ago(9e6)}, false, Message{}, Verdict{Kind: New, Telling: true}},
		{"later", stamped(100), []int64{ago(50)}, true, Message{}, Verdict{Kind: New}},
		{"the last again", stamped(100), []int64{ago(100)}, true, Message{}, Verdict{Kind: Repeat, Telling: true}},
		{"another value of that time", stamped(100), []int64{ago(100)}, false, Message{}, Verdict{Kind: New}},
		{"twice in one message", stamped(100), []int64{ago(100), ago(100)}, true, Message{}, Verdict{Kind: New}},
		{"a clock that stands", vague, []int64{ago(100)}, false, Message{}, Verdict{Kind: New, Stopped: true}},
		{"a clock that stands, or a repetition", vague, []int64{ago(100)}, true, Message{}, Verdict{Kind: New}},
		{"a clock that is known to stand", Last{Time: vague.Time, Doubt: Still}, []int64{ago(100)}, true, Message{}, Verdict{Kind: New, Stopped: true}},
		{"a first stamp again", Last{Time: stamped(100).Time, Doubt: First}, []int64{ago(100)}, true, Message{}, Verdict{Kind: New}},
		{"a first stamp in a log", Last{Time: stamped(100).Time, Doubt: First}, []int64{ago(50), ago(100)}, true, Message{}, Verdict{Kind: Repeat, Telling: true}},
		{"the same second", stamped(1), []int64{ago(1)}, true, Message{}, Verdict{Kind: New}},
		{"the same fraction", stamped(1.25), []int64{ago(1.25)}, true, Message{}, Verdict{Kind: Repeat, Telling: true}},
		{"the same minute", stamped(7), []int64{ago(7)}, true, Message{}, Verdict{Kind: New}},
		{"a log anew", vague, []int64{ago(101), ago(100)}, true, Message{}, Verdict{Kind: Repeat, Telling: true}},
		{"an old log", stamped(100), []int64{ago(9e6), ago(8e6)}, false, Message{}, Verdict{Kind: Old, Telling: true}},
		{"older, alone", stamped(100), []int64{ago(200)}, false, Message{}, Verdict{Kind: Old, Telling: true}},
		{"a clock that fell back for good", stamped(100), []int64{ago(9e6)}, true, Message{}, Verdict{Kind: Old}},
		{"a history behind a Read", untimed, []int64{ago(200)}, true, Message{}, Verdict{Kind: Old}},
		{"a slow clock in a notification", untimed, []int64{ago(200)}, true, Message{Current: true}, Verdict{Kind: New}},
		{"a fast clock, out of order", stamped(-600), []int64{ago(-590.5)}, false, Message{}, Verdict{Kind: Old, Telling: true}},
		{"a fast clock that was set, and is slow", stamped(-600), []int64{ago(30)}, false, Message{}, Verdict{Kind: New, Telling: true}},
		{"a clock of 1980 that was set, and is slow", Last{Time: untimed.Time, Distrusted: true}, []int64{ago(30)}, false, Message{}, Verdict{Kind: New}},
		{"a clock of 1980, and an old reading", Last{Time: untimed.Time, Distrusted: true}, []int64{ago(90)}, false, Message{}, Verdict{Kind: Old}},
		{"a fast clock, and an old reading", stamped(-600), []int64{ago(90)}, false, Message{}, Verdict{Kind: Old, Telling: true}},
		{"a clock that is a little fast, out of order", stamped(-2), []int64{ago(1.5)}, false, Message{}, Verdict{Kind: Old, Telling: true}},
		{"the second of a Read", Last{Time: Time{Arrival: ago(0.5)}}, []int64{ago(1)}, false, Message{}, Verdict{Kind: New}},
		{"the second before a Read", untimed, []int64{ago(2)}, false, Message{}, Verdict{Kind: Old}},
		{"a fast clock that was set", stamped(-600), []int64{ago(0)}, false, Message{}, Verdict{Kind: New}},
	} {
		r := Resource{Last: c.last, Known: true, LastStamp: c.last.Stamp, ClockRan: slices.Min(c.stamps) != slices.Max(c.stamps)}
		for _, stamp := range c.stamps {
			r.Add(stamp, c.same)
		}
		stamp := c.stamps[len(c.stamps)-1]
		c.how.Now = now.UnixNano()
		if got := Judge(Time{stamp, c.how.Now}, stamp, &r, c.how); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}
