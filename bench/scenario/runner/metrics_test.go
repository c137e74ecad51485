package runner

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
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
