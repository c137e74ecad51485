package results

import (
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// histogram keeps times from a microsecond to a day.
type histogram struct{ *hdrhistogram.Histogram }

const longest = 24 * time.Hour

func newHistogram(digits int) histogram {
	return histogram{hdrhistogram.New(1, longest.Microseconds(), digits)}
}

func (h histogram) add(d time.Duration) {
	_ = h.RecordValue(min(max(d, 0), longest).Microseconds()) // within its bounds
}

func (h histogram) seconds(percentile float64) float64 {
	return float64(h.ValueAtQuantile(percentile)) / 1e6
}

var percentiles = map[string]float64{"p50": 50, "p90": 90, "p99": 99, "p999": 99.9, "max": 100}

// series counts one action of one group for the next sample of the timeline.
type series struct {
	ok, failed int
	latency    histogram

	allOK, allOffered int // since the start of the run
}

// Counter counts one action of one group in one phase.
type Counter struct {
	series *series
	start  time.Duration // of the phase

	ok, failed, busy, retransmitted int
	failures                        map[string]int
	latency                         histogram
	inTime                          int           // successes before the end of the phase
	first                           time.Duration // the first success, since start
	perSecond                       []int         // successes

	offered, repeated       int
	firstOffer, latestOffer time.Duration
}

// Succeed counts an action that ended well, at a time since the start of the run.
func (c *Counter) Succeed(at, latency time.Duration) {
	at = max(at-c.start, 0)
	if c.latency.TotalCount() == 0 {
		c.first = at
	}
	second := int(at / time.Second)
	for len(c.perSecond) <= second {
		c.perSecond = append(c.perSecond, 0)
	}
	c.perSecond[second]++
	c.latency.add(latency)
	c.series.latency.add(latency)
	c.Sent()
}

// Sent counts an action that expects no answer, and so has no latency.
func (c *Counter) Sent() {
	c.ok++
	c.series.ok++
	c.series.allOK++
}

// Offer counts the first attempt at an action, at a time since the start of the run.
func (c *Counter) Offer(at time.Duration) {
	if c.offered == 0 {
		c.firstOffer = at
	}
	c.latestOffer = at
	c.offered++
	c.series.allOffered++
}

// Repeat counts a success that took a retransmission or a second attempt.
func (c *Counter) Repeat() { c.repeated++ }

// Fail counts an action that ended badly.
func (c *Counter) Fail(cause string) {
	c.failed++
	c.series.failed++
	c.failures[cause]++
}

// Busy counts a 5.03.
func (c *Counter) Busy() { c.busy++ }

// Retransmit counts a datagram that was sent again.
func (c *Counter) Retransmit() { c.retransmitted++ }

// figures sums up a phase of that length. The rate leaves out the answers that came
// after its end: else a server with a growing backlog would seem to keep up.
func (c *Counter) figures(length time.Duration) Figures {
	f := Figures{
		"ok": float64(c.ok), "failed": float64(c.failed), "failed-share": float64(c.failed) / float64(max(c.ok+c.failed, 1)),
		"busy": float64(c.busy), "retransmitted": float64(c.retransmitted), "rate": float64(c.inTime) / max(length, 1).Seconds(),
	}
	f["first-try"] = float64(c.ok-c.repeated) / float64(max(c.ok+c.failed, 1))
	f.setKnown("offered", float64(c.offered-1), (c.latestOffer - c.firstOffer).Seconds())
	if c.latency.TotalCount() == 0 {
		return f
	}
	for name, percentile := range percentiles {
		f[name] = c.latency.seconds(percentile)
	}
	f["first-answer"] = c.first.Seconds()
	if rate, measured := c.sustainedRate(); measured {
		f["sustained-rate"] = rate
	}
	if middle := c.middleSeconds(); len(middle) > 0 {
		f["goodput-floor"] = float64(slices.Min(middle)) / float64(slices.Max(c.perSecond))
	}
	return f
}

// sustainedRate is the successes per second in the whole seconds before 99 % of them were reached.
// The last few devices may have lost a datagram, and the server is idle while they wait to retransmit.
func (c *Counter) sustainedRate() (rate float64, measured bool) {
	served := 0
	for second, n := range c.perSecond {
		if 100*(served+n) >= 99*c.ok {
			return float64(served) / float64(max(second, 1)), second > 0
		}
		served += n
	}
	return 0, false
}

// middleSeconds are the whole seconds between the first 5 % and the last 5 % of the
// successes. Before and after, too few devices ask to keep a server busy.
func (c *Counter) middleSeconds() (middle []int) {
	before := 0
	for _, n := range c.perSecond {
		if 20*before >= c.ok && 20*(before+n) <= 19*c.ok {
			middle = append(middle, n)
		}
		before += n
	}
	return middle
}
