package rollout

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/internal/testkit/suite"
)

// The decisions alone, against a model of sleepers, so that there can be hundreds of runs.

// fate is what a release does to a device.
type fate int

const (
	installs fate = iota
	fails
	fallsMute
	rollsBack // it comes back, and has the old version at the end of its watch
)

const (
	awakeTime   = 93 * time.Second
	installTime = 40 * time.Second
)

type sleeper struct {
	Target
	fate    fate
	checkIn time.Time // the next, or the present one
}

type event struct {
	at time.Time
	do func()
}

type agenda []event

func (a agenda) Len() int           { return len(a) }
func (a agenda) Less(i, j int) bool { return a[i].at.Before(a[j].at) }
func (a agenda) Swap(i, j int)      { a[i], a[j] = a[j], a[i] }
func (a *agenda) Push(e any)        { *a = append(*a, e.(event)) }
func (a *agenda) Pop() (e any)      { *a, e = (*a)[:len(*a)-1], (*a)[len(*a)-1]; return e }

type simulation struct {
	t        *testing.T
	label    string
	now      time.Time
	agenda   agenda
	interval time.Duration
	sleepers []sleeper

	course *Course
	ledger *Ledger
	tally  Tally
	used   []Grant
	joined int // waves
	told   int64
}

// simulate runs a campaign until it pauses or ends. A person opens a gate that waits.
func simulate(t *testing.T, seed uint64, size int, interval time.Duration, plan Plan, fateOf func(*rand.Rand) fate) *simulation {
	random := rand.New(rand.NewPCG(seed, uint64(interval)))
	s := &simulation{
		t: t, label: fmt.Sprintf("seed %d, every %v", seed, interval), now: evening, interval: interval,
		course: &Course{Plan: plan, State: Draft}, sleepers: make([]sleeper, size),
	}
	var picker Picker
	for i := range s.sleepers {
		f := Facts{ID: ids.Object(i), Next: evening.Add(time.Duration(random.Int64N(int64(interval))))}
		s.sleepers[i] = sleeper{Target: Target{Device: f.ID, Wave: plan.WaveOf(int64(seed), &f)}, fate: fateOf(random), checkIn: f.Next}
		picker.Add(f)
	}
	for _, f := range picker.Candidates(plan.Canary.Size(int64(size))) {
		s.sleepers[f.ID].Wave = 0
	}
	for i := range s.sleepers {
		s.tally.Add(&s.sleepers[i].Target, 1)
	}
	_ = s.course.Start(s.now)
	s.ledger = NewLedger(s.now, s.course)
	s.course.EndSelection()
	for s.judge(); s.course.State == Running; s.judge() {
		if due := s.course.Due(s.now); len(s.agenda) == 0 || due.Before(s.agenda[0].at) {
			s.now = due
			continue
		}
		e := heap.Pop(&s.agenda).(event)
		s.now = e.at
		s.ledger.Observe(s.now, s.course.Revision, s.tally, nil) // nothing has changed since the last count
		e.do()
	}
	return s
}

func (s *simulation) at(t time.Time, do func()) { heap.Push(&s.agenda, event{t, do}) }

func (s *simulation) judge() {
	c := s.course
	c.Judge(s.now, c.Revision, s.tally)
	s.ledger.Observe(s.now, c.Revision, s.tally, s.used)
	if next := c.NextWave(); c.State == Running && next > 0 && c.gateOf(next-1, s.now).person {
		_ = c.Next(s.now, next)
	}
	for s.used = nil; s.joined < len(c.Opened); s.joined++ {
		for i := range s.sleepers {
			if d := &s.sleepers[i]; d.Wave == s.joined {
				s.sleep(d)
			}
		}
	}
	if n := s.tally.All().Counts(); n.Total != int64(len(s.sleepers)) || min(n.Planned, n.Asleep, n.Running, n.Silent, n.Failed, n.Succeeded-n.Watched) < 0 {
		s.t.Fatalf("%s: the counts do not add up: %+v", s.label, n)
	}
}

func (s *simulation) report(d *sleeper, state campaign.State, flags campaign.Flags, cause campaign.Cause) {
	s.tally.Add(&d.Target, -1)
	d.Apply(campaign.Progress{State: state, Flags: flags, Attempt: 1, Cause: cause})
	s.tally.Add(&d.Target, 1)
}

func (s *simulation) nextCheckIn(d *sleeper, from time.Time) time.Time {
	for !d.checkIn.After(from) {
		d.checkIn = d.checkIn.Add(s.interval)
	}
	return d.checkIn
}

func (s *simulation) sleep(d *sleeper) {
	s.report(d, campaign.Asleep, d.Flags&campaign.Begun, "")
	s.at(s.nextCheckIn(d, s.now), func() { s.ask(d) })
}

// ask takes the next permit, or asks again while the device is awake.
func (s *simulation) ask(d *sleeper) {
	r := Request{PermitRequest: toBegin}
	if d.Has(campaign.Begun) {
		r.PermitRequest = toInstall
	}
	r.Device, r.Listens = d.Device, d.checkIn.Add(awakeTime).Sub(s.now)
	p := s.ledger.Decide(s.now, s.course, []Request{r}, nil)[0]
	switch s.used = append(s.used, Grant{Device: d.Device, Number: p.Number}); {
	case !p.Granted && p.Wait+10*time.Second < r.Listens:
		s.at(s.now.Add(p.Wait+10*time.Second), func() { s.ask(d) })
	case !p.Granted:
		s.sleep(d)
	case r.Start:
		s.report(d, campaign.Running, campaign.Begun|campaign.Transferring, "")
		s.at(s.now.Add(5*time.Second), func() { s.ask(d) })
	default:
		s.told++
		s.report(d, campaign.Running, campaign.Begun|campaign.Told|campaign.Unheard, "")
		s.at(s.now.Add(installTime), func() { s.install(d) })
	}
}

func (s *simulation) install(d *sleeper) {
	const told = campaign.Begun | campaign.Told
	plan := &s.course.Plan
	switch d.fate {
	case fails:
		s.report(d, campaign.Failed, told, "result-8")
	case fallsMute:
		s.at(s.now.Add(time.Duration(plan.SilentAfter)), func() { s.report(d, campaign.Silent, told|campaign.Unheard, campaign.Silence) })
		s.at(s.now.Add(time.Duration(plan.FailAfter)), func() { s.report(d, campaign.Failed, told|campaign.Unheard, campaign.Silence) })
	default:
		s.report(d, campaign.Succeeded, told|campaign.Watched, "")
		s.at(s.nextCheckIn(d, s.now.Add(time.Duration(plan.Watch))), func() {
			if d.fate == rollsBack {
				s.report(d, campaign.Failed, told, "rollback")
			} else {
				s.report(d, campaign.Succeeded, told|campaign.Passed, "")
			}
		})
	}
}

// badShare gives a share of the devices one of the bad fates.
func badShare(share float64) func(*rand.Rand) fate {
	return func(r *rand.Rand) fate {
		if r.Float64() < share {
			return fails + fate(r.IntN(3))
		}
		return installs
	}
}

var checkInIntervals = []time.Duration{time.Hour, 24 * time.Hour}

func TestGoodReleaseSeldomPauses(t *testing.T) {
	suite.Integration(t)
	size := 2000
	if testing.Short() {
		size = 600
	}
	for _, interval := range checkInIntervals {
		paused, plan := 0, DefaultPlan()
		for seed := range uint64(100) {
			s := simulate(t, seed, size, interval, plan, badShare(0.02))
			if s.course.State == Paused {
				paused++
			} else if s.course.Outcome != Completed || s.told != int64(size) {
				t.Errorf("%s: %s, and %d were told to install", s.label, s.course.Show(s.now).Text, s.told)
			}
		}
		if t.Logf("every %v: %d runs of 100 paused", interval, paused); paused > 5 {
			t.Errorf("every %v: %d runs of 100 paused", interval, paused)
		}
	}
}

func TestBadReleaseAlwaysPauses(t *testing.T) {
	suite.Integration(t)
	plans := map[string]func(*Plan){
		"defaults":            func(*Plan) {},
		"no canary":           func(p *Plan) { p.Canary.Devices, p.Waves = new(0), []Wave{{Percent: 100}} },
		"few places":          func(p *Plan) { p.Canary.Devices, p.Limits.Unheard = new(50), 2 },
		"a lenient stop rule": func(p *Plan) { p.Canary.Devices, p.Stop.Percent = new(200), 100 },
	}
	for name, change := range plans {
		plan := DefaultPlan()
		change(&plan)
		for seed := range uint64(100) {
			interval, release := checkInIntervals[seed%2], fails+fate(seed/2%2)
			s := simulate(t, seed, 400, interval, plan, func(*rand.Rand) fate { return release })
			if s.course.State != Paused || s.told > plan.Limits.Unheard {
				t.Errorf("%s, %s: it is %s, and %d were told to install", name, s.label, s.course.State, s.told)
			}
		}
	}
}

func TestReleaseThatHarmsAFifthPauses(t *testing.T) {
	for seed := range uint64(100) {
		if s := simulate(t, seed, 1000, checkInIntervals[seed%2], DefaultPlan(), badShare(0.2)); s.course.State != Paused || s.told > 500 {
			t.Errorf("%s: it is %s, and %d were told to install", s.label, s.course.State, s.told)
		}
	}
}
