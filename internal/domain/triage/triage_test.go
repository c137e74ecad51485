package triage

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/internal/domain/search"
)

// devices are some that are alike; without a kind they are well.
type devices struct {
	count    int64
	kind     Kind
	cell, fw string
}

func grouped(all []devices) []Group {
	fleet := Fleet{By: map[string]map[string]int64{"cell": {}, "fw": {}}}
	var cohorts []Cohort
	for _, d := range all {
		fleet.Total += d.count
		fleet.By["cell"][d.cell] += d.count
		fleet.By["fw"][d.fw] += d.count
		c := Cohort{Kind: d.kind, Count: d.count, Traits: []Trait{{"cell", d.cell}, {"fw", d.fw}}}
		if d.kind == Refused {
			c.Cause = "wrong_key"
		}
		if d.kind != "" {
			cohorts = append(cohorts, c)
		}
	}
	return Groups(cohorts, fleet)
}

func TestGroups(t *testing.T) {
	well := devices{4000, "", "z", "1"}
	for _, c := range []struct {
		name  string
		fleet []devices
		want  string
	}{
		{"all is well", []devices{well}, ""},
		{"a cell, wrong keys, and some more", []devices{well, {400, Late, "a", "1"}, {30, Refused, "z", "1"}, {3, Late, "z", "1"}},
			"400 late cell:a; 30 refused wrong_key; 3 late"},
		{"two cells at once", []devices{well, {200, Late, "a", "1"}, {200, Late, "b", "1"}}, "200 late cell:a; 200 late cell:b"},
		{"half of the fleet", []devices{well, {4000, Lost, "a", "1"}}, "4000 lost cell:a"},
		{"a firmware in all cells", []devices{well, {50, Lost, "z", "2"}, {300, "", "z", "2"}}, "50 lost fw:2"},
		{"the closer trait wins", []devices{well, {50, Late, "a", "2"}, {300, "", "a", "1"}}, "50 late fw:2"},
		{"what all have is no news", []devices{well, {400, Late, "z", "1"}}, "400 late"},
		{"nine may be chance", []devices{well, {9, Late, "a", "1"}}, "9 late"},
		{"all are late", []devices{{300, Late, "a", "1"}, {100, Late, "b", "1"}}, "400 late"},
	} {
		var got []string
		for _, g := range grouped(c.fleet) {
			got = append(got, fmt.Sprint(g.Count, " ", g.ID))
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// The filter of a group finds as many devices as the group counts, whatever their values
// look like, and each device with a problem is found by one filter.
func TestFiltersFindTheirGroups(t *testing.T) {
	values := []string{"a", "b", "-1", `say "x"`, "a,b", "a*", "<3", "k:v"}
	kinds := []Kind{"", "", Late, Lost, Refused}
	states := map[Kind]string{"": "asleep", Late: "late", Lost: "lost", Refused: "late"}
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		fleet := make([]devices, 1+r.IntN(30))
		for i := range fleet {
			fleet[i] = devices{1 + r.Int64N(500), kinds[r.IntN(len(kinds))], values[r.IntN(len(values))], values[r.IntN(len(values))]}
		}
		times := make([]int, len(fleet))
		for _, g := range grouped(fleet) {
			parsed, err := search.Parse(g.Filter)
			if err == nil {
				parsed, err = search.Parse(parsed.String()) // as it travels between nodes
			}
			var found int64
			for i, d := range fleet {
				device := search.Device{Cell: d.cell, Firmware: d.fw, State: slices.Index(search.States, states[d.kind])}
				if d.kind == Refused {
					device.Refused = "wrong_key"
				}
				if parsed.Match(&device, nil, time.Time{}) {
					found += d.count
					times[i]++
				}
			}
			if err != nil || found != g.Count {
				t.Fatalf("seed %d: %s finds %d of %d: %v", seed, g.Filter, found, g.Count, err)
			}
		}
		for i, d := range fleet {
			if times[i] != min(len(d.kind), 1) {
				t.Fatalf("seed %d: %+v is in %d groups", seed, d, times[i])
			}
		}
	}
}

func TestHalfBy(t *testing.T) {
	now := time.Date(2027, 1, 15, 8, 0, 0, 0, time.UTC)
	var w, other Waits
	if got := w.HalfBy(now); !got.IsZero() {
		t.Errorf("of no waits: %s", got)
	}
	w.Add(now, now.Add(-time.Minute), 4)
	w.Add(now, now.Add(5*time.Hour), 2)
	other.Add(now, now.Add(900*time.Hour), 4)
	w.Merge(&other)
	if got := w.HalfBy(now).Sub(now); got < 5*time.Hour || got > 5*time.Hour+20*time.Minute {
		t.Errorf("after %s, want a little more than 5 h", got)
	}
	if w.Add(now, time.Time{}, 10); !w.HalfBy(now).IsZero() {
		t.Error("most waits have no known end, and still there is an estimate")
	}
}
