package campaign

import (
	"cmp"
	"container/heap"
	"slices"
	"time"

	"dormouse/internal/timing"
)

// delay is what a device can wait for.
type delay int

const (
	forDevice delay = iota // its transfer and installation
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

// delays are times by what was waited for.
type delays [delayKinds]time.Duration

func (d *delays) longest() delay { return delay(slices.Index(d[:], slices.Max(d[:]))) }

// standIn is a device of a sample on its way through a forecast.
type standIn struct {
	*Facts
	weight  float64   // how many devices it stands for
	checkIn time.Time // the others follow at Interval
	hours   *hours    // nil: there is no window

	at           time.Time // how far it has come
	awakeUntil   time.Time // beside its check-ins
	delays       delays    // since the forecast began
	changed      time.Time // zero: not before the end
	watchedUntil time.Time
}

func newStandIn(f *Facts, weight float64, w *Window, now time.Time) *standIn {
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

// nextListening returns the first moment from t on at which the device listens.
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

// stayAwake has the device work for a time, and listen afterwards.
func (s *standIn) stayAwake(d time.Duration) {
	s.waitUntil(s.at.Add(d), forDevice)
	s.awakeUntil = s.at.Add(assumedListening)
}

func (s *standIn) waitUntil(t time.Time, why delay) {
	s.delays[why] += t.Sub(s.at)
	s.at = t
}

// awaitWindow moves a device that listens on until it does so inside its window, or to the end.
func (s *standIn) awaitWindow(end time.Time) {
	for s.hours != nil && s.at.Before(end) {
		wait := s.hours.wait(s.at)
		if wait == 0 {
			return
		}
		s.waitUntil(s.nextListening(s.at.Add(wait)), forWindow)
	}
}

// queue lets devices that listen go on at an even pace.
type queue struct {
	limit    delay
	distance func(at time.Time) time.Duration // between two devices
	inWindow bool
	end      time.Time
}

// admit calls admitted for each stand-in that gets its turn before the end, in their order.
func (q *queue) admit(standIns []*standIn, admitted func(*standIn)) {
	var waiting byTime
	enqueue := func(s *standIn, from time.Time, why delay) {
		if s.waitUntil(s.nextListening(from), why); q.inWindow {
			s.awaitWindow(q.end)
		}
		if s.at.Before(q.end) {
			heap.Push(&waiting, s)
		}
	}
	for _, s := range standIns {
		enqueue(s, s.at, forCheckIn)
	}
	var free time.Time // when those that were admitted have had their turns
	var slack time.Duration
	for len(waiting) > 0 {
		s := heap.Pop(&waiting).(*standIn)
		if turn := free.Add(-slack); s.at.Before(turn) {
			enqueue(s, turn, q.limit)
			continue
		}
		distance := float64(q.distance(s.at))
		free = timing.Max(free, s.at).Add(time.Duration(min(s.weight*distance, float64(MaxWait))))
		// The devices that a stand-in stands for do not all wake with it, so they fill gaps that it leaves.
		slack = time.Duration(min((s.weight-1)*distance, float64(MaxWait)))
		admitted(s)
	}
}

// byTime is a heap of stand-ins, the one that is due first on top.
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
