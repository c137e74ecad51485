package metrics

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
)

func TestADayOfLoadIsKept(t *testing.T) {
	var r VitalsRecorder
	start := time.Unix(1_800_000_000, 0)
	for i := range 2*24*60 + 1 {
		passed := time.Duration(i) * time.Minute
		r.Record(VitalsReading{Time: start.Add(passed), Datagrams: uint64(600 * i), CPU: passed / 4})
	}
	s := r.Status()
	if first := s.Day[0]; len(s.Day) != maxDay || first.Time.Sub(start) != 24*time.Hour+dayStep || first.Messages != 10 || s.Load.Processor != 25 {
		t.Errorf("%d entries from %+v, now %+v", len(s.Day), first, s.Load)
	}
}

func TestChanges(t *testing.T) {
	node := func(name, state string) api.Node { return api.Node{Name: name, ID: name, State: state} }
	got := changes(
		[]api.Node{node("a", "up"), node("b", "up"), node("c", "down")},
		[]api.Node{node("a", "up"), node("b", "down"), node("d", "up")})
	if want := []string{"Node b went down", "Node d joined", "Node c was removed"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestTheLastWarningsAreKept(t *testing.T) {
	var r VitalsRecorder
	var all strings.Builder
	log := r.Watch(slog.New(slog.NewTextHandler(&all, nil)))
	for range 2 * maxNotes {
		log.Error(strings.Repeat("é", maxNote))
	}
	log.With("shard", 3).Warn("slow")
	log.Info("well")
	w := r.Status().Warnings
	if len(w) != maxNotes || w[0].Text != "level=WARN msg=slow shard=3" || len(w[1].Text) > maxNote || !strings.Contains(all.String(), "well") {
		t.Errorf("%d warnings: %v", len(w), w[:2])
	}
}
