package deviceview

import (
	"fmt"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/web/words"
)

// checkInTimeline draws a device's check-ins of the last 24 hours, and those expected in the next
// six. Its SVG paths fit a box of timelineWidth.
type checkInTimeline struct {
	Heard, Ahead, Missed string
	Means                string
	Hours                []string // axis labels, one for every six hours; the second to last is "Now"
}

const (
	timelineWidth = 1000
	// timelinePast and timelineFuture are the times that the timeline covers before and after now.
	timelinePast   = 24 * time.Hour
	timelineFuture = 6 * time.Hour
	// maxExpectedCheckIns limits the missed and expected check-ins that are drawn.
	maxExpectedCheckIns = 30
)

// newCheckInTimeline draws the timeline of a device. It returns nil if the device has never sent a message.
func newCheckInTimeline(r *platform.Rhythm, c words.Clock) *checkInTimeline {
	if len(r.Hours) == 0 {
		return nil
	}
	timeline := &checkInTimeline{}
	begin := c.Now.Add(-timelinePast)
	x := func(t time.Time) float64 {
		return float64(t.Sub(begin)) * timelineWidth / float64(timelinePast+timelineFuture)
	}
	var heard, ahead, missed strings.Builder
	hoursHeard := 0
	for _, h := range r.Hours {
		if !h.Heard {
			continue
		}
		hoursHeard++
		from := max(x(h.From.Time), 0) + 2
		to := min(x(h.From.Add(time.Hour)), x(c.Now)) - 2
		fmt.Fprintf(&heard, "M%.1f 3H%.1fV22H%.1fz", from, max(to, from+3), from)
	}
	if step := timelineStep(r.Usual); !r.Next.IsZero() && step > 0 && r.State != "lost" {
		for t, n := r.Next.Time, 0; t.Before(c.Now.Add(timelineFuture)) && n < maxExpectedCheckIns; t, n = t.Add(step), n+1 {
			path := &ahead
			if t.Before(c.Now) {
				if r.State != "late" { // only a late device has missed a check-in
					continue
				}
				path = &missed
			}
			fmt.Fprintf(path, "M%.1f 3h6v19h-6z", max(x(t)-3, 0))
		}
	}
	timeline.Heard = heard.String()
	timeline.Ahead = ahead.String()
	timeline.Missed = missed.String()
	timeline.Means = fmt.Sprintf("The device sent messages in %d of the last 24 hours", hoursHeard)
	for at := begin; !at.After(c.Now.Add(timelineFuture)); at = at.Add(6 * time.Hour) {
		if at.Equal(c.Now) {
			timeline.Hours = append(timeline.Hours, "Now")
		} else {
			timeline.Hours = append(timeline.Hours, c.TimeOfDay(at))
		}
	}
	return timeline
}

// timelineStep returns the time between two drawn check-ins: the usual interval, given in seconds,
// or a multiple of it if it is under an hour.
func timelineStep(usual int64) time.Duration {
	step := time.Duration(usual) * time.Second
	if step > 0 && step < time.Hour {
		return (time.Hour/step + 1) * step
	}
	return step
}
