package schedules

import (
	"fmt"
	"testing"
	"time"
)

func outcomes(runs []Run) (text string) {
	for _, run := range runs {
		text += fmt.Sprintf("%d:%s ", run.Due.Day(), run.Outcome)
	}
	return text
}

func march(day, hour, minute int) time.Time {
	return time.Date(2027, 3, day, hour, minute, 0, 0, time.UTC)
}

func TestProgress(t *testing.T) {
	when := planOf(t, "0 2 * * *", "UTC")
	r := &record{Since: march(1, 12, 0)}
	var p progress
	var history []Run
	expect := func(now time.Time, want string) {
		t.Helper()
		runs := p.advance(r, when, now)
		history = append(history, runs...)
		if got := outcomes(runs); got != want || p.isBehind(r, when.calendar, now) {
			t.Fatalf("at %s, the runs are %q, want %q; the progress is %+v", now, got, want, p)
		}
	}
	expect(march(2, 1, 59), "")
	expect(march(2, 2, 0), "2:started ")
	expect(march(2, 2, 1), "")
	expect(march(5, 3, 0), "3:missed 4:missed 5:started ")
	expect(march(6, 3, 1), "6:missed ")

	r.apply(&Change{Paused: new(true)}, "ann", march(6, 4, 0))
	expect(march(8, 2, 0), "")
	r.apply(&Change{Paused: new(false)}, "ann", march(9, 2, 1))
	expect(march(9, 2, 2), "")

	// The schedule is restored, and is resumed before the leader has seen it paused.
	r.Restore = restoreMark{1, r.Since}
	r.Since = march(11, 2, 5)
	expect(march(12, 2, 0), "10:unknown 11:unknown 12:started ")

	// The clock jumps three days ahead, and is corrected.
	expect(march(15, 2, 0), "13:missed 14:missed 15:started ")
	if void := outcomes(p.rewind(march(12, 1, 0), history)); void != "13:missed 14:missed " {
		t.Errorf("the void runs are %q", void)
	}
	expect(march(12, 2, 0), "")
	expect(march(13, 2, 0), "13:started ")
	expect(march(14, 2, 0), "14:started ")
	expect(march(15, 2, 0), "")
	expect(march(16, 2, 0), "16:started ")
}

func TestALongOutageIsCountedInsteadOfListed(t *testing.T) {
	var p progress
	runs := p.advance(&record{Since: march(1, 0, 0)}, planOf(t, "* * * * *", "UTC"), march(3, 0, 0))
	if len(runs) != maxListed || runs[0].Earlier != 2*24*60-maxListed || runs[maxListed-1].Outcome != RunStarted {
		t.Errorf("%d runs, from %+v to %+v", len(runs), runs[0], runs[len(runs)-1])
	}
}

func TestStoredRecords(t *testing.T) {
	const stored = "\x01" + `{"through":"2027-03-02T02:00:00Z","ahead":["2027-03-04T02:00:00Z"],"since":"2027-03-01T12:00:00Z","restores":1,"runs":7}`
	var p progress
	if err := decode([]byte(stored), &p); err != nil || p.Runs != 7 || p.Restores != 1 || !p.Through.Equal(march(2, 2, 0)) || len(p.Ahead) != 1 {
		t.Errorf("%+v, %v", p, err)
	}
	for cut := range len(stored) {
		if decode([]byte(stored[:cut]), new(progress)) == nil {
			t.Errorf("%d bytes were accepted", cut)
		}
	}
}
