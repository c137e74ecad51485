// Package vitals is what a node remembers of itself for the cluster pages: its load and its
// waiting room over a day, the last warnings of its log, and the changes of the cluster that it
// saw. All of it is in memory and bounded. It does not replace metrics or the log.
package vitals

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"dormouse/node/backend"
)

const (
	// dayStep is the span of one entry of the day.
	dayStep = 5 * time.Minute
	maxDay  = int(24 * time.Hour / dayStep)
	// maxNotes bounds the warnings, and the changes; maxNote the bytes of one.
	maxNotes = 30
	maxNote  = 500
)

// Reading is the counters and gauges of a node at one moment.
type Reading struct {
	Time               time.Time
	Datagrams          uint64        // since the start
	CPU                time.Duration // since the start, divided by the number of cores
	Memory, Data, Free int64         // bytes
	Nodes              []backend.Node
}

// Recorder keeps the vitals. The zero value is ready; its methods may be called concurrently.
type Recorder struct {
	mu         sync.Mutex
	last, step Reading // step began the present entry of the day
	status     backend.NodeStatus
	room       roomHistory
}

// Record takes the next reading.
func (r *Recorder) Record(now Reading) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &r.status
	if s.Started.IsZero() {
		s.Started, r.last, r.step = now.Time.UTC(), now, now
	}
	for _, text := range changes(r.last.Nodes, now.Nodes) {
		s.Changes = noted(s.Changes, now.Time, text)
	}
	s.Load, r.last = loadBetween(&r.last, &now), now
	if now.Time.Sub(r.step.Time) >= dayStep {
		s.Day = append(s.Day[max(0, len(s.Day)+1-maxDay):], loadBetween(&r.step, &now))
		r.step = now
	}
}

// Status is what was recorded. The caller must not change its slices.
func (r *Recorder) Status() backend.NodeStatus {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.status
}

func loadBetween(from, to *Reading) backend.NodeLoad {
	load := backend.NodeLoad{Time: to.Time.UTC(), Memory: to.Memory, Data: to.Data, Free: to.Free}
	if span := to.Time.Sub(from.Time).Seconds(); span > 0 {
		load.Messages = float64(to.Datagrams-from.Datagrams) / span
		load.Processor = 100 * (to.CPU - from.CPU).Seconds() / span
	}
	return load
}

// noted is a new list with a note in front.
func noted(list []backend.Note, at time.Time, text string) []backend.Note {
	note := backend.Note{Time: at.UTC(), Text: strings.ToValidUTF8(strings.Clone(text[:min(len(text), maxNote)]), "")}
	return append([]backend.Note{note}, list[:min(len(list), maxNotes-1)]...)
}

var becomes = map[string]string{
	"up": "is well again", "down": "went down", "draining": "is being drained", "leaving": "is stopping", "full": "has a full disk",
	"joining": "is joining", "foreign": "is no member",
}

// changes says in sentences how the nodes differ. There are none while this node joins.
func changes(before, now []backend.Node) (list []string) {
	if len(before) == 0 {
		return nil
	}
	for _, n := range now {
		switch at := slices.IndexFunc(before, func(b backend.Node) bool { return b.ID == n.ID }); {
		case at < 0:
			list = append(list, fmt.Sprintf("Node %s joined", n.Name))
		case before[at].State == "joining" && n.State == "up": // it was told as joined
		case before[at].State != n.State:
			list = append(list, fmt.Sprintf("Node %s %s", n.Name, becomes[n.State]))
		case before[at].Incarnation != n.Incarnation:
			list = append(list, fmt.Sprintf("Node %s was restarted", n.Name))
		case before[at].Replicas != n.Replicas && before[at].Replicas > 0:
			list = append(list, fmt.Sprintf("Node %s is to hold %d shards instead of %d", n.Name, n.Replicas, before[at].Replicas))
		}
	}
	for _, b := range before {
		if !slices.ContainsFunc(now, func(n backend.Node) bool { return b.ID == n.ID }) {
			list = append(list, fmt.Sprintf("Node %s was removed", b.Name))
		}
	}
	return list
}

// Watch returns a logger that writes to log, and whose warnings and errors are recorded.
func (r *Recorder) Watch(log *slog.Logger) *slog.Logger {
	withoutTime := func(groups []string, a slog.Attr) slog.Attr {
		if len(groups) == 0 && a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	recorded := slog.NewTextHandler(warnings{r}, &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: withoutTime})
	return slog.New(slog.NewMultiHandler(log.Handler(), recorded))
}

// warnings gets one line of the log with each write.
type warnings struct{ *Recorder }

func (w warnings) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status.Warnings = noted(w.status.Warnings, time.Now(), strings.TrimSpace(string(line)))
	return len(line), nil
}
