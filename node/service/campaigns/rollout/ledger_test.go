package rollout

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
)

// firstLedger is that of the leader which has opened the canary.
func firstLedger(c *Course, waves string) *Ledger {
	l := NewLedger(evening, &Course{})
	l.Observe(evening, c.Revision, tallyOf(waves), nil)
	return l
}

// granted asks for n devices from an ID on, and returns how many may go on, with the last refusal.
func granted(l *Ledger, now time.Time, c *Course, first, n int, r Request, others ...*Ledger) (count int, why string) {
	requests := make([]Request, n)
	for i := range requests {
		r.Device = ids.Object(first + i)
		requests[i] = r
	}
	for _, p := range l.Decide(now, c, requests, others) {
		if p.Granted {
			count++
		} else {
			why = p.Why
		}
	}
	return count, why
}

var (
	toBegin   = campaign.PermitRequest{Start: true, Slot: true, Bytes: 1000}
	toInstall = campaign.PermitRequest{Install: true, Place: true}
)

func TestLimits(t *testing.T) {
	for _, c := range []struct {
		name, waves string
		change      func(*Course)
		ask         Request
		after       time.Duration
		want        int
		why         string
	}{
		{name: "five seconds of starts", change: func(c *Course) { c.Plan.Limits.StartsPerMinute = 60 }, ask: Request{PermitRequest: toBegin}, want: 6, why: "per minute"},
		{name: "running", change: func(c *Course) { c.Plan.Limits.Running = 7 }, ask: Request{PermitRequest: toBegin}, want: 7, why: "limit of concurrent transfers"},
		{name: "a cell", ask: Request{PermitRequest: toBegin, Cell: "1"}, want: 5, why: "radio cell"},
		{name: "an unknown cell", ask: Request{PermitRequest: toBegin}, want: 100},
		{name: "bytes", change: func(c *Course) { c.Plan.Limits.BytesPerSecond = 2000 }, ask: Request{PermitRequest: toBegin}, want: 3, why: "bytes"},
		{name: "unheard", waves: "uusSw", ask: Request{PermitRequest: toInstall}, want: 47, why: "report back"},
		{name: "a tenth of those that passed", waves: many("+", 700), ask: Request{PermitRequest: toInstall}, want: 70},
		{name: "failed ones keep their places", waves: "ff", ask: Request{PermitRequest: toInstall}, want: 48},
		{name: "until one has installed", waves: "ffw", ask: Request{PermitRequest: toInstall}, want: 50},
		{name: "a repetition needs no place", waves: many("u", 50), ask: Request{PermitRequest: campaign.PermitRequest{Install: true}}, want: 100},
		{name: "the window", ask: Request{PermitRequest: toInstall, Closed: time.Hour}, why: "window"},
		{name: "paused", change: func(c *Course) { c.State = Paused }, ask: Request{PermitRequest: campaign.PermitRequest{Install: true}}, why: "paused"},
		{name: "an exclusion is under way", change: func(c *Course) { _ = c.Exclude("hw:C") }, ask: Request{PermitRequest: toInstall}, why: "counts"},
		{name: "an old judgement", after: MaxCountAge + time.Second, ask: Request{PermitRequest: toInstall}, why: "counts"},
	} {
		course := runningCourse()
		course.Plan.Limits.StartsPerMinute, course.Plan.Limits.BytesPerSecond = 60_000, 0
		l := firstLedger(course, c.waves)
		if c.change != nil {
			c.change(course)
		}
		if got, why := granted(l, evening.Add(c.after), course, 1, 100, c.ask); got != c.want || !strings.Contains(why, c.why) {
			t.Errorf("%s: %d permits, want %d: %s", c.name, got, c.want, why)
		}
	}
}

func TestDevicesThatAreSurelyAwakeBeginFirst(t *testing.T) {
	alwaysOn := Request{PermitRequest: toBegin}
	awake := alwaysOn
	awake.Listens = time.Minute
	quiet := awake
	quiet.Quiet = surelyAwake + time.Second
	installing := Request{PermitRequest: toInstall}
	installing.Listens = quiet.Listens
	installing.Quiet = quiet.Quiet
	for name, c := range map[string]struct {
		stopped, next Request
		after         time.Duration
		want          int
	}{
		"a quiet device waits":                  {awake, quiet, time.Second, 0},
		"until no awake device has met a limit": {awake, quiet, precedenceTime, 1},
		"an awake device begins":                {awake, awake, time.Second, 1},
		"a device that never sleeps begins":     {awake, alwaysOn, time.Second, 1},
		"a device that has begun continues":     {awake, installing, time.Second, 1},
		"quiet devices hold back nobody":        {quiet, quiet, time.Second, 1},
		"neither do those that never sleep":     {alwaysOn, quiet, time.Second, 1},
	} {
		course := runningCourse()
		course.Plan.Limits.Running = 1
		l := firstLedger(course, "")
		first, _ := granted(l, evening, course, 1, 2, c.stopped)
		l.Observe(evening, course.Revision, Tally{}, l.Grants()) // the first device has finished
		got, why := granted(l, evening.Add(c.after), course, 3, 1, c.next)
		if first != 1 || got != c.want || got == 0 && !strings.Contains(why, "concurrent transfers") {
			t.Errorf("%s: %d and %d permits: %s", name, first, got, why)
		}
	}
}

func TestCellsAreSharedByCampaigns(t *testing.T) {
	c, ask := runningCourse(), Request{PermitRequest: toBegin, Cell: "1"}
	older, newer := firstLedger(c, ""), firstLedger(c, "")
	older.tally.Cells = map[string]int64{"1": 2}
	first, _ := granted(older, evening, c, 1, 2, ask)
	if second, _ := granted(newer, evening, c, 11, 5, ask, older); first != 2 || second != 1 {
		t.Errorf("%d and %d permits", first, second)
	}
}

func TestGrantHoldsItsPlaceUntilItIsCounted(t *testing.T) {
	c, ask := runningCourse(), Request{PermitRequest: toInstall}
	c.Plan.Limits.Unheard = 1
	l := firstLedger(c, "")
	expect := func(after time.Duration, device, want int) {
		t.Helper()
		if got, _ := granted(l, evening.Add(after), c, device, 1, ask); got != want {
			t.Fatalf("after %v device %d gets %d permits", after, device, got)
		}
	}
	expect(0, 1, 1)
	lost := l.Grants()
	expect(0, 1, 1) // it does not compete with itself
	l.Observe(evening.Add(SettleTime-1), c.Revision, Tally{}, lost)
	expect(SettleTime, 2, 0)
	l.Observe(evening.Add(SettleTime), c.Revision, Tally{}, nil) // it was never used
	expect(SettleTime, 2, 1)
	l.Observe(evening.Add(SettleTime), c.Revision, tallyOf("w"), l.Grants()) // it was used, and the device is back
	expect(SettleTime, 3, 1)

	l = NewLedger(evening, c) // of another leader
	l.Observe(evening.Add(SettleTime-1), c.Revision, Tally{}, nil)
	expect(SettleTime, 4, 0)
	l.Observe(evening.Add(SettleTime), c.Revision, Tally{}, nil)
	expect(SettleTime, 4, 1)
}

// No minute has more starts than the limit, and few less, whenever the lead changes.
func TestStartsPerMinute(t *testing.T) {
	for _, limit := range []int64{1, 6, 11, 13, 60, 700} {
		for _, changes := range []bool{false, true} {
			c, random := runningCourse(), rand.New(rand.NewPCG(uint64(limit), 0))
			c.Plan.Limits = Limits{StartsPerMinute: limit, Running: 1 << 30, Unheard: 1}
			l := firstLedger(c, "")
			var starts []time.Time
			for now := evening; now.Sub(evening) < 20*time.Minute; now = now.Add(250 * time.Millisecond) {
				if changes && random.IntN(400) == 0 {
					l = NewLedger(now, c)
				}
				l.Observe(now, c.Revision, Tally{}, l.Grants())
				n, _ := granted(l, now, c, 1, 4, Request{PermitRequest: toBegin})
				for range n {
					starts = append(starts, now)
				}
			}
			for i := int(limit); i < len(starts); i++ {
				if starts[i].Sub(starts[i-int(limit)]) < time.Minute {
					t.Fatalf("limit %d is exceeded at %v", limit, starts[i])
				}
			}
			if !changes && int64(len(starts)) < 19*limit {
				t.Errorf("limit %d: only %d starts in 20 minutes", limit, len(starts))
			}
		}
	}
}

func TestRefusedDevicesAskAtAnEvenRate(t *testing.T) {
	c := runningCourse()
	c.State = Paused
	requests := make([]Request, 10_001)
	permits := firstLedger(c, "").Decide(evening, c, requests, nil)
	if first, last := permits[0].Wait, permits[10_000].Wait; first != time.Second || last != 200*time.Second {
		t.Errorf("they wait from %v to %v", first, last)
	}
}
