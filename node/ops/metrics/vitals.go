package metrics

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"dormouse/node/api"
)

const (
	// dayStep is the period that one entry of the 24-hour history covers.
	dayStep = 5 * time.Minute
	maxDay  = int(24 * time.Hour / dayStep)
	// maxNotes is the number of recent warnings that are kept, and also the number of recent cluster changes.
	// The text of each is limited to maxNote bytes.
	maxNotes = 30
	maxNote  = 500
)

// VitalsReading contains the counters and gauges of a node at one point in time.
type VitalsReading struct {
	Time               time.Time
	Datagrams          uint64        // datagrams received since the node started
	CPU                time.Duration // CPU time since the node started, divided by the number of cores
	Memory, Data, Free int64         // bytes
	Nodes              []api.Node
}

// VitalsRecorder stores the recent load, warnings and cluster changes of a node. The zero value is ready to
// use, and the methods are safe for concurrent use.
type VitalsRecorder struct {
	mu         sync.Mutex
	last, step VitalsReading // step is the reading that started the current entry of the 24-hour history
	status     api.NodeStatus
	room       roomHistory
}

// Record updates the node's current load and 24-hour history with a new reading, and notes how the
// cluster's nodes have changed since the previous reading.
func (r *VitalsRecorder) Record(now VitalsReading) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &r.status
	if s.Started.IsZero() {
		s.Started, r.last, r.step = now.Time.UTC(), now, now
	}
	for _, text := range changes(r.last.Nodes, now.Nodes) {
		s.Changes = prependNote(s.Changes, now.Time, text)
	}
	s.Load, r.last = loadBetween(&r.last, &now), now
	if now.Time.Sub(r.step.Time) >= dayStep {
		s.Day = append(s.Day[max(0, len(s.Day)+1-maxDay):], loadBetween(&r.step, &now))
		r.step = now
	}
}

// Status returns the recorded status of the node. The caller must not modify its slices.
func (r *VitalsRecorder) Status() api.NodeStatus {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.status
}

func loadBetween(from, to *VitalsReading) api.NodeLoad {
	load := api.NodeLoad{Time: to.Time.UTC(), Memory: to.Memory, Data: to.Data, Free: to.Free}
	if span := to.Time.Sub(from.Time).Seconds(); span > 0 {
		load.Messages = float64(to.Datagrams-from.Datagrams) / span
		load.Processor = 100 * (to.CPU - from.CPU).Seconds() / span
	}
	return load
}

// prependNote returns a copy of list with a new note at the front. It truncates the text to maxNote bytes and
// the list to maxNotes entries.
func prependNote(list []api.Note, at time.Time, text string) []api.Note {
	note := api.Note{Time: at.UTC(), Text: strings.ToValidUTF8(strings.Clone(text[:min(len(text), maxNote)]), "")}
	return append([]api.Note{note}, list[:min(len(list), maxNotes-1)]...)
}

var becomes = map[string]string{
	"up": "is healthy again", "down": "went down", "draining": "is being drained", "leaving": "is stopping", "full": "has a full disk",
	"failing": "has a failing disk",
	"joining": "is joining", "foreign": "is not a cluster member",
}

// changes compares two successive lists of the cluster's nodes, and returns one sentence for each node that
// has joined, been removed or changed. It returns nothing if the earlier list is empty, which is the case
// while this node is joining.
func changes(before, now []api.Node) (list []string) {
	if len(before) == 0 {
		return nil
	}
	for _, n := range now {
		switch at := slices.IndexFunc(before, func(b api.Node) bool { return b.ID == n.ID }); {
		case at < 0:
			list = append(list, fmt.Sprintf("Node %s joined", n.Name))
		case before[at].State == "joining" && n.State == "up": // already reported as joined
		case before[at].State != n.State:
			list = append(list, fmt.Sprintf("Node %s %s", n.Name, becomes[n.State]))
		case before[at].Incarnation != n.Incarnation:
			list = append(list, fmt.Sprintf("Node %s was restarted", n.Name))
		case before[at].Replicas != n.Replicas && before[at].Replicas > 0:
			list = append(list, fmt.Sprintf("Node %s is now assigned %d shards instead of %d", n.Name, n.Replicas, before[at].Replicas))
		}
	}
	for _, b := range before {
		if !slices.ContainsFunc(now, func(n api.Node) bool { return b.ID == n.ID }) {
			list = append(list, fmt.Sprintf("Node %s was removed", b.Name))
		}
	}
	return list
}

// Watch returns a logger that writes to log, and also records all warnings and errors in the VitalsRecorder.
func (r *VitalsRecorder) Watch(log *slog.Logger) *slog.Logger {
	withoutTime := func(groups []string, a slog.Attr) slog.Attr {
		if len(groups) == 0 && a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	recorded := slog.NewTextHandler(warnings{r}, &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: withoutTime})
	return slog.New(slog.NewMultiHandler(log.Handler(), recorded))
}

// warnings is an io.Writer that stores each write, which must be one log line, as a warning in the
// VitalsRecorder.
type warnings struct{ *VitalsRecorder }

func (w warnings) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status.Warnings = prependNote(w.status.Warnings, time.Now(), strings.TrimSpace(string(line)))
	return len(line), nil
}
