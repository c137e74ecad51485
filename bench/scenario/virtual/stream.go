package virtual

import (
	"math"
	"slices"
	"time"

	"dormouse/bench/scenario"
)

const (
	// grid joins the arrivals of a millisecond into one system call.
	grid = time.Millisecond
	// maxBatch is how many jobs a stream begins before answers are read again.
	maxBatch = 128
	never    = time.Duration(math.MaxInt64 / 2)
)

// stream begins the jobs of one load. An open loop depends on the time alone, and
// latency counts from when a job was due. Else a server that stalls would hold
// back just the requests that would show the stall (coordinated omission).
type stream struct {
	*scenario.Load
	group        *group
	start, ramp  time.Duration
	position     float64 // of the next arrival, in expected arrivals since start
	begun, ended int
	expired      bool // the time in For is over, and all jobs that were due in it have begun
}

// Begin replaces the loads with those of a phase. Jobs under way go on.
func (f *Fleet) Begin(now time.Time, p *scenario.Phase) {
	f.End()
	for _, l := range p.Loads {
		g := f.groups[slices.IndexFunc(f.groups, func(g *group) bool { return g.Group == l.Group })]
		l = l.Resolve(f.recorder.Rate)
		f.streams = append(f.streams, &stream{Load: l, group: g, start: now.Sub(f.epoch) + l.After, ramp: p.Duration})
	}
}

// End stops the loads. Devices that were to act once and have not count as failed.
func (f *Fleet) End() {
	for _, s := range f.streams {
		for ; s.Once && s.begun < int(s.Count); s.begun++ {
			f.recorder.Counter(s.group.Name, s.Action).Fail(notBegun)
		}
	}
	f.streams = nil
}

// Done reports that all loads which run once or for a limited time have ended.
func (f *Fleet) Done() bool {
	return !slices.ContainsFunc(f.streams, func(s *stream) bool {
		return s.Once && s.ended < int(s.Count) || s.For > 0 && (!s.expired || s.ended < s.begun)
	})
}

// Offering reports whether a load of the current phase will still begin actions.
func (f *Fleet) Offering() bool {
	return slices.ContainsFunc(f.streams, func(s *stream) bool { return !s.expired && (!s.Once || s.begun < int(s.Count)) })
}

// feed begins the jobs that are due, and returns the time until the next.
func (f *Fleet) feed(s *stream) time.Duration {
	for range maxBatch {
		due := s.due(f.now)
		if end := s.start + s.For; s.For > 0 && due >= end {
			s.expired = f.now >= end
			return never
		}
		if due > f.now {
			return due - f.now
		}
		if s.InFlight == 0 {
			f.recorder.Lag(f.now - due)
		}
		d := s.nextDevice()
		j := f.newJob(d, s.Action)
		j.due = due
		j.stream = s
		s.begun++
		if s.Random {
			s.position += f.random.ExpFloat64()
		} else {
			s.position++
		}
		f.submit(d, j)
	}
	return 0
}

// nextDevice takes the devices in turn. It passes over a few busy ones, so that
// one lost datagram delays one action.
func (s *stream) nextDevice() *device {
	g := s.group
	if s.Once {
		return &g.devices[s.begun%g.Devices]
	}
	turn := g.turn[s.Action]
	for ahead := range max(s.InFlight, maxQueue) {
		if i := (turn + ahead) % g.Devices; g.devices[i].job == nil {
			turn = i
			break
		}
	}
	g.turn[s.Action] = (turn + 1) % g.Devices
	return &g.devices[turn]
}

// due is when the next job is to begin.
func (s *stream) due(now time.Duration) time.Duration {
	switch {
	case s.Once && s.begun == int(s.Count), s.InFlight > 0 && s.begun-s.ended >= s.InFlight:
		return never
	case s.InFlight > 0:
		return max(now, s.start)
	}
	after := time.Duration(min(s.arrival()*float64(time.Second), float64(never)))
	after = after.Round(time.Microsecond)
	burst := after.Truncate(max(s.Burst, grid))
	if s.Spread > 0 {
		burst += time.Duration(float64(after-burst) * float64(s.Spread) / float64(s.Burst)).Truncate(grid)
	}
	return s.start + burst
}

// arrival is the second at which the integral of the rate reaches position. The
// rate changes linearly during the ramp, and stays at EndRate after it.
func (s *stream) arrival() float64 {
	ramp := s.ramp.Seconds()
	beyond := s.position - (s.Rate+s.EndRate)/2*ramp
	switch {
	case s.position == 0:
		return 0
	case beyond > 0:
		return ramp + beyond/s.EndRate
	}
	slope := (s.EndRate - s.Rate) / ramp
	return 2 * s.position / (s.Rate + math.Sqrt(max(0, s.Rate*s.Rate+2*slope*s.position)))
}
