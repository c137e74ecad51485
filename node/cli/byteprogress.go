package cli

import (
	"fmt"
	"io"
	"sync"
	"time"

	"dormouse/internal/util/human"
	"dormouse/persistence/archive"
)

// On a terminal, one line of progress is redrawn. In a log, the time between lines doubles up to a limit.
const (
	redrawInterval   = 250 * time.Millisecond
	firstLogInterval = 2 * time.Second
	maxLogInterval   = 5 * time.Minute

	// rateWindow is the least time over which the rate is measured, once that much time has passed. Older progress is
	// ignored, because a resumed backup begins much faster than it continues.
	rateWindow = 2 * time.Minute
)

// byteProgress shows how many bytes of a long activity are done, and how much time is left. It is safe for
// concurrent use.
type byteProgress struct {
	out      io.Writer // does not escape control characters
	terminal bool

	mu           sync.Mutex
	activity     string
	older, newer progressSample
	interval     time.Duration
	due          time.Time
	width        int // of the line on the terminal
}

type progressSample struct {
	at   time.Time
	done int64
}

// showProgress returns a display on standard error. An activity that ends quickly prints nothing.
func (s System) showProgress(activity string) *byteProgress {
	p := &byteProgress{activity: activity}
	p.out, p.terminal = System{Out: s.Err}.fileOutput()
	return p
}

// observer returns an observer that shows each activity of a backup location in turn.
func (p *byteProgress) observer() archive.Observer {
	return archive.Observer{Notice: p.warn, Progress: func(activity archive.Activity, done, total int64) {
		p.mu.Lock()
		if p.activity != string(activity) {
			p.activity = string(activity)
			p.interval = 0
		}
		p.mu.Unlock()
		p.update(done, total)
	}}
}

// update shows the progress if that is due. A total of 0 means that the total is unknown.
func (p *byteProgress) update(done, total int64) {
	p.show(done, func(now progressSample) string { return p.activity + ": " + describeByteProgress(p.older, now, total) })
}

// updateText is like update for an activity that is not measured in bytes.
func (p *byteProgress) updateText(line string) {
	p.show(0, func(progressSample) string { return line })
}

func (p *byteProgress) show(done int64, describe func(now progressSample) string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := progressSample{time.Now(), done}
	if p.interval == 0 {
		p.interval = firstLogInterval
		if p.terminal {
			p.interval = redrawInterval
		}
		p.older = now
		p.newer = now
		p.due = now.at.Add(p.interval)
	}
	if now.at.Sub(p.newer.at) >= rateWindow {
		p.older = p.newer
		p.newer = now
	}
	if now.at.Before(p.due) {
		return
	}
	line := describe(now)
	if p.terminal {
		fmt.Fprintf(p.out, "\r%-*s", p.width, line)
		p.width = len(line)
	} else {
		fmt.Fprintln(p.out, line)
		p.interval = min(2*p.interval, maxLogInterval)
	}
	p.due = now.at.Add(p.interval)
}

func describeByteProgress(earlier, now progressSample, total int64) string {
	if total <= 0 {
		return human.Bytes(now.done) + " done."
	}
	total = max(total, now.done)
	text := fmt.Sprintf("%s of %s done (%d%%)", human.Bytes(now.done), human.Bytes(total), now.done*100/total)
	if now.done <= earlier.done || now.done == total {
		return text + "."
	}
	left := now.at.Sub(earlier.at).Seconds() * float64(total-now.done) / float64(now.done-earlier.done)
	return fmt.Sprintf("%s, about %s left.", text, human.Duration(time.Duration(max(left, 1))*time.Second))
}

// end removes the line from the terminal, so that other text can be printed. A later update draws it again.
func (p *byteProgress) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.width > 0 {
		fmt.Fprintf(p.out, "\r%*s\r", p.width, "")
	}
	p.width = 0
}

func (p *byteProgress) warn(text string) {
	p.end()
	fmt.Fprintln(escaper{p.out}, "dormouse: warning: "+text)
}
