package rollout

import (
	"cmp"
	"container/heap"
	"slices"
	"time"

	"dormouse/internal/util/timing"
)

// delay identifies a reason for which a simulated device waits in a forecast.
type delay int

const (
	forDevice delay = iota // the device's own transfer and installation
	forStart
	forCheckIn
	forWindow
	forWatch
	forSoak
	forStarts
	forRunning
	forCell
	forBytes
	forUnheard
	delayKinds
)

// delays holds the total time that a simulated device has waited for each reason.
type delays [delayKinds]time.Duration

func (d *delays) longest() delay { return delay(slices.Index(d[:], slices.Max(d[:]))) }

// standIn is a sampled device whose progress a forecast simulates. It may represent several real
// devices.
type standIn struct {
	*Facts
	weight  float64   // the number of real devices that it represents
	checkIn time.Time // its first check-in; further check-ins follow every Interval
	hours   *hours    // its maintenance window; nil if the plan has no window

	at           time.Time // the simulated time that the device has reached
	awakeUntil   time.Time // the device listens until this time, in addition to its check-ins
	delays       delays    // accumulated since the start of the forecast
	changed      time.Time // when it has the change; zero if not before the campaign ends
	watchedUntil time.Time
}

func newSimulatedDevice(f *Facts, weight float64, w *Window, now time.Time) *standIn {
	s := &standIn{Facts: f, weight: weight, checkIn: timing.Max(f.Next, now), at: now}
	if w != nil {
		s.hours = new(w.hoursOf(f))
	}
	return s
}

func weightOf(standIns []*standIn) (sum float64) {
	for _, s := range standIns {
		sum += s.weight
	}
	return sum
}

// nextListening returns the earliest time at or after t at which the simulated device is listening.
func (s *standIn) nextListening(t time.Time) time.Time {
	switch {
	case t.Before(s.awakeUntil):
		return t
	case t.Before(s.checkIn):
		return s.checkIn
	case s.Interval == 0:
		return t
	}
	if since := t.Sub(s.checkIn) % s.Interval; since >= assumedListening {
		return t.Add(s.Interval - since)
	}
	return t
}

// stayAwake simulates a device working for the duration d. It advances the device's clock by d, and keeps the
// device awake for a further assumedListening.
func (s *standIn) stayAwake(d time.Duration) {
	s.waitUntil(s.at.Add(d), forDevice)
	s.awakeUntil = s.at.Add(assumedListening)
}

func (s *standIn) waitUntil(t time.Time, why delay) {
	s.delays[why] += t.Sub(s.at)
	s.at = t
}

// awaitWindow advances the clock of a simulated device, which must be awake, to the next time at which the
// device is awake during its maintenance window. It gives up when the clock reaches the argument end.
func (s *standIn) awaitWindow(end time.Time) {
	for s.hours != nil && s.at.Before(end) {
		wait := s.hours.wait(s.at)
		if wait == 0 {
			return
		}
		s.waitUntil(s.nextListening(s.at.Add(wait)), forWindow)
	}
}

// queue simulates a campaign limit by admitting listening devices at evenly spaced times.
type queue struct {
	limit    delay
	distance func(at time.Time) time.Duration // the interval between two admitted devices
	inWindow bool
	end      time.Time
}

// admit simulates devices waiting for their turn under a campaign's rate limit. For each device whose turn
// comes before the campaign ends, it calls the callback admitted, in the order in which the devices get their
// turns.
func (q *queue) admit(standIns []*standIn, admitted func(*standIn)) {
	var waiting byTime
	enqueue := func(s *standIn, from time.Time, why delay) {
		s.waitUntil(s.nextListening(from), why)
		if q.inWindow {
			s.awaitWindow(q.end)
		}
		if s.at.Before(q.end) {
			heap.Push(&waiting, s)
		}
	}
	for _, s := range standIns {
		enqueue(s, s.at, forCheckIn)
	}
	var free time.Time // when the queue has finished serving the devices admitted so far
	var slack time.Duration
	for len(waiting) > 0 {
		s := heap.Pop(&waiting).(*standIn)
		if turn := free.Add(-slack); s.at.Before(turn) {
			enqueue(s, turn, q.limit)
			continue
		}
		distance := float64(q.distance(s.at))
		free = timing.Max(free, s.at).Add(time.Duration(min(s.weight*distance, float64(MaxWait))))
		// The real devices that a stand-in represents do not all wake at the same time as the stand-in,
		// so they fill the gaps that it leaves.
		slack = time.Duration(min((s.weight-1)*distance, float64(MaxWait)))
		admitted(s)
	}
}

// byTime is a min-heap of simulated devices, ordered by their simulated time.
type byTime []*standIn

func (h byTime) Len() int { return len(h) }
func (h byTime) Less(i, j int) bool {
	return cmp.Or(h[i].at.Compare(h[j].at), cmp.Compare(h[i].ID, h[j].ID)) < 0
}
func (h byTime) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *byTime) Push(s any)   { *h = append(*h, s.(*standIn)) }
func (h *byTime) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
