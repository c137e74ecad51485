package agedtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"dormouse/bench/api"
)

type item struct{ ID string }

// page requests one page of a list. The duration does not include decoding the response.
func (n *node) page(url string) (items []item, next string, took time.Duration) {
	began := time.Now()
	body, err := api.Call(n.t.Context(), http.MethodGet, url, nil)
	took = time.Since(began)
	check(n.t, err)
	var p struct {
		Next                                     string
		Measurements, Events, Alarms, Operations []item
	}
	check(n.t, json.Unmarshal(body, &p))
	return slices.Concat(p.Measurements, p.Events, p.Alarms, p.Operations), p.Next, took
}

// measureFirstPages reports the slowest of three requests for each list, which is usually the first.
func measureFirstPages(n *node) {
	for _, list := range []struct{ name, path string }{
		{"events", "/event/events?"},
		{"alarms", "/alarm/alarms?"},
		{"active alarms", "/alarm/alarms?status=ACTIVE&"},
		{"cleared alarms", "/alarm/alarms?status=CLEARED&"},
		{"pending operations", "/devicecontrol/operations?status=PENDING&"},
		{"failed operations", "/devicecontrol/operations?status=FAILED&"},
	} {
		var slowest time.Duration
		for range 3 {
			items, _, took := n.page(n.API() + list.path + "pageSize=50")
			if slowest = max(slowest, took); len(items) == 0 {
				n.t.Errorf("the list of %s is empty", list.name)
			}
		}
		reportAtMost("first page of "+list.name, 1000*slowest.Seconds(), "ms", 500)
	}
}

// measureHours reads one hour of all devices' measurements, in which each device has exactly one.
func measureHours(n *node, end time.Time) {
	for _, hour := range []struct {
		name   string
		from   time.Time
		revert bool
	}{
		{"open bucket, oldest first", end.Add(-day), false},
		{"open bucket, newest first", end.Add(-2 * day), true},
		{"packed bucket, oldest first", end.Add(-100 * day), false},
		{"packed bucket, newest first", end.Add(-200 * day), true},
	} {
		url := fmt.Sprintf("%s/measurement/measurements?pageSize=2000&dateFrom=%s&dateTo=%s&revert=%t",
			n.API(), hour.from.Format(time.RFC3339), hour.from.Add(time.Hour).Format(time.RFC3339), hour.revert)
		seen, count, total := map[item]bool{}, 0, time.Duration(0)
		for url != "" {
			items, next, took := n.page(url)
			for _, one := range items {
				seen[one] = true
			}
			url, count, total = next, count+len(items), total+took
		}
		if want := n.size + absentDevices; count != want || len(seen) != want {
			n.t.Errorf("%s: %d measurements, of which %d differ; want %d", hour.name, count, len(seen), want)
		}
		report("one hour, "+hour.name, total.Seconds(), fmt.Sprintf("s     %.0f µs per measurement", float64(total.Microseconds())/float64(count)))
	}
}
