package owner

import (
	"runtime"
	"slices"
	"time"
)

const (
	// sampleEvery is the least time between two samples of the devices' delay.
	sampleEvery = 25 * time.Millisecond
	// staleAfter is the length from which a sample is ignored, because most of it is from before the present work.
	staleAfter = 5 * time.Second
	// forgetAfter is the time without messages after which a node counts as having no devices to delay, and the time
	// without changes after which a job counts as finished.
	forgetAfter = time.Second
	// maxSlowdown is how many times as long work may take because of the delay alone. It is limited, because the delay may
	// have another cause, such as a slow network.
	maxSlowdown = 4
	// recovery is the factor by which work speeds up in each step while devices are served in time.
	recovery = 1.25
)

// The limits for the number of items in one window of ChangeAll.
const (
	minWindow = 16
	maxWindow = 512
	// A leader also serves the calls that the items of the other leaders make, and must have room left for those of devices.
	maxWindowInCluster = 256
	// maxShrinking is the smallest factor by which one round changes the size.
	maxShrinking = 0.25
)

// delayGauge follows the delay of the devices' messages. It is updated only while there is work to pace.
type delayGauge struct {
	samples      []delaySample // those of the last staleAfter that include a message, oldest first
	tolerable    time.Duration // according to the last sample
	forProcessor time.Duration // the longest wait that yieldProcessor has seen since then
	sampledAt    time.Time
	heardAt      time.Time // when a sample last included a message
	slowdown     float64   // from 1 to maxSlowdown
}

// delaySample is the longest delay among the messages that were committed since the sample before.
type delaySample struct {
	at      time.Time
	longest time.Duration
}

// update takes a sample if one is due.
func (g *delayGauge) update(now time.Time, sample func() (longest, tolerable time.Duration)) {
	age := now.Sub(g.sampledAt)
	if sample == nil || age < sampleEvery {
		return
	}
	g.sampledAt = now
	longest, tolerable := sample()
	g.tolerable = tolerable
	g.samples = slices.DeleteFunc(g.samples, func(s delaySample) bool { return now.Sub(s.at) > staleAfter })
	if longest > 0 {
		g.heardAt = now
	}
	if longest > 0 && age <= staleAfter {
		g.samples = append(g.samples, delaySample{now, longest + g.forProcessor})
	}
	g.forProcessor = 0
	switch lateness := g.latenessSince(now); {
	case age > staleAfter:
		g.slowdown = 1
	case lateness > 1:
		g.slowdown = min(maxSlowdown, max(g.slowdown, 1)*min(lateness, 2))
	default:
		g.slowdown = max(1, g.slowdown/recovery)
	}
}

// latenessSince returns the longest delay as a multiple of the tolerable one, or 0 if no message has been committed. It
// covers the samples after the given time, and at least the last one. A single sample says little, because it is empty
// between two batches of commits, and while a long wait has not ended yet.
func (g *delayGauge) latenessSince(began time.Time) (lateness float64) {
	for _, s := range slices.Backward(g.samples) {
		if !s.at.After(began) && s.at.Before(g.sampledAt) {
			break
		}
		lateness = max(lateness, float64(s.longest)/float64(g.tolerable))
	}
	return lateness
}

// restFactor returns for how many times its duration a step must be followed by a rest.
func (g *delayGauge) restFactor() float64 { return max(0, g.slowdown-1) }

// yieldProcessor lets the other goroutines run, and notes how long that takes. The reader of a socket waits as long for a
// processor, before Pacer.Delay begins to count.
func (p *Pacer) yieldProcessor() {
	began := time.Now()
	runtime.Gosched()
	waited := time.Since(began)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.devices.forProcessor = max(p.devices.forProcessor, waited)
}

// changeKind identifies the code that changes one item. The cost of an item differs widely between kinds.
type changeKind uintptr

// windowChoice is the size that was last chosen for the windows of one kind.
type windowChoice struct {
	size int
	at   time.Time
}

// firstWindow returns the size of the first window of a call of ChangeAll. A long job consists of many calls, so each
// continues where the last one of its kind has ended.
func (p *Pacer) firstWindow(kind changeKind) int {
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.devices.update(now, p.Delay)
	last := p.windows[kind]
	switch {
	case now.Sub(p.devices.heardAt) > forgetAfter:
		return maxWindow
	case now.Sub(last.at) > forgetAfter: // the cost of an item is unknown
		return 2 * minWindow
	}
	return resized(last.size, p.devices.latenessSince(last.at), 1) // the last call may have ended before its window was judged
}

// resized returns the size of a window that keeps the devices' delay somewhat below the tolerable one. The size shrinks only if
// the devices were late, and grows at most by the given factor.
func resized(size int, lateness, growth float64) int {
	factor := 1 / max(lateness*recovery, 1/growth)
	least := 1.0
	if lateness > 1 {
		least = maxShrinking
	}
	return min(max(int(float64(size)*max(factor, least)), minWindow), maxWindow)
}

// nextWindow returns the size of a window after it has finished as many items as it holds, in the given time. Resting would
// not help here, because a device's message can wait for the whole window that is ahead of it.
func (p *Pacer) nextWindow(kind changeKind, size int, took time.Duration) int {
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	g := &p.devices
	g.update(now, p.Delay)
	lateness := g.latenessSince(now.Add(-took))
	isShort := took < g.tolerable/2
	switch {
	case now.Sub(g.heardAt) > forgetAfter+took:
		size = maxWindow
	case isShort && lateness > 1: // something else delays the devices
	case isShort:
		size = resized(size, lateness, 2)
	case lateness > 0:
		size = resized(size, lateness, recovery)
	}
	if p.windows == nil {
		p.windows = map[changeKind]windowChoice{}
	}
	p.windows[kind] = windowChoice{size, now}
	return size
}
