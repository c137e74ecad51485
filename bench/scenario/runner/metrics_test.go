package runner

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"dormouse/bench/scenario/results"
)

func TestMetricsOverARestart(t *testing.T) {
	pages := make(chan string, 1)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, <-pages) }))
	defer node.Close()
	m := &metrics{apis: []string{node.URL}, names: []string{"drops_total", "waiting", "absent"}, counted: map[[2]string]float64{}}
	got := results.Figures{}
	for _, page := range []string{"drops_total 5\nwaiting 1", "drops_total 8\nwaiting 9", "drops_total 2\nwaiting 4"} {
		pages <- page
		m.read(t.Context(), got)
	}
	if want := (results.Figures{"drops_total": 10, "waiting": 4, "waiting.peak": 9}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// The restarted node has already counted more than the killed one when it is first read.
func TestCountersStartFromZeroAfterAKill(t *testing.T) {
	var count atomic.Int64
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "drops_total", count.Load())
	}))
	defer node.Close()
	m := &metrics{
		apis: []string{node.URL}, names: []string{"drops_total"}, requests: make(chan reading, 2),
		counted: map[[2]string]float64{}, phases: map[string]results.Figures{},
	}
	count.Store(5)
	m.readSoon()
	close(m.requests)
	m.watch(t.Context())
	m.firstKilled()
	before := m.counted[[2]string{node.URL, "drops_total"}]
	count.Store(7)
	got := results.Figures{}
	m.read(t.Context(), got)
	if before != 0 || got["drops_total"] != 7 {
		t.Errorf("the restarted node counted %v, starting from %v", got, before)
	}
}
