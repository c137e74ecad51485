package demo

import (
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"dormouse/bench/device/objects"
	"dormouse/codec/lwm2m"
)

func installed(t *testing.T, m *meter) *objects.Tree {
	profile, err := objects.NewProfile(lwm2m.V1_1, []uint16{4, objects.WaterMeter, objects.Rate})
	if err != nil {
		t.Fatal(err)
	}
	tree := objects.NewTree(profile, objects.Sensors{})
	m.Install(tree)
	return tree
}

// The demo runs for two days, in which every third upload fails.
func TestReadingsOnAnyDate(t *testing.T) {
	for _, c := range []struct{ zone, start, first string }{
		{"UTC", "2027-01-01 00:00:00", "2026-11-01 00:00:00"},
		{"Europe/Berlin", "2027-03-27 23:59:59", "2027-01-01 00:00:00"},
		{"America/Santiago", "2027-04-30 12:00:00", "2027-02-01 00:00:00"},
		{"Asia/Kathmandu", "2028-02-29 03:10:00", "2027-12-01 00:00:00"},
		{"Australia/Lord_Howe", "2027-10-31 18:00:00", "2027-08-01 00:00:00"},
	} {
		t.Run(c.zone, func(t *testing.T) {
			zone, err := time.LoadLocation(c.zone)
			if err != nil {
				t.Fatal(err)
			}
			start, _ := time.ParseInLocation(time.DateTime, c.start, zone)
			first, _ := time.ParseInLocation(time.DateTime, c.first, zone)
			for _, number := range []int{0, 41, leakingMeter} {
				m := newMeter(number, start)
				tree, end := installed(t, m), start.Add(2*day)
				var totals []lwm2m.Node
				for now, i := start, 0; !now.After(end); now, i = now.Add(18*time.Minute), i+1 {
					if readings := m.Readings(now, tree); i%3 != 0 {
						m.Delivered()
						totals = append(totals, slices.DeleteFunc(readings, func(n lwm2m.Node) bool { return n.Path != pathVolume })...)
					}
				}
				if want := int(end.Sub(first)/time.Hour) + 1; len(totals) != want {
					t.Fatalf("meter %d has delivered %d readings, want %d", number, len(totals), want)
				}
				flowing, longest := 0, 0 // hours without a pause
				for i, n := range totals[1:] {
					step := n.Value.Float64() - totals[i].Value.Float64()
					if at := first.Add(time.Duration(i+1) * time.Hour); n.At != lwm2m.Stamp(at.UnixNano()) || step < 0 || step > 0.25 {
						t.Fatalf("meter %d at %v: the reading %v follows %v", number, at, n, totals[i])
					}
					if flowing++; step == 0 {
						flowing = 0
					}
					longest = max(longest, flowing)
				}
				if leaks := number == leakingMeter; (longest >= 24) != leaks || (flowing >= 7*24) != leaks {
					t.Errorf("meter %d has counted without a pause for up to %d hours, and for the last %d", number, longest, flowing)
				}
			}
		})
	}
}

func TestOnlyTheIntendedMetersHaveFaults(t *testing.T) {
	start := time.Unix(1_800_000_000, 0)
	for _, m := range newTown(start) {
		_, weak := weakBatteries[m.number]
		if then, later := m.battery(m.undelivered.at), m.battery(start.Add(1000*day)); then < 25 || then > 100 || later < 1 || (later < 20) != weak {
			t.Errorf("the battery of meter %d goes from %d to %d", m.number, then, later)
		}
		first := m.NextCheckIn(start)
		if sleep := first.Sub(start); sleep < checkInEvery/2 || sleep > checkInEvery*3/2 {
			t.Errorf("meter %d first sleeps for %v", m.number, sleep)
		}
		m.Delivered()
		want := first.Add(checkInEvery)
		if m.number == silentMeter {
			want = time.Time{}
		}
		if got := m.NextCheckIn(first.Add(time.Second)); !got.Equal(want) {
			t.Errorf("meter %d checks in at %v, want %v", m.number, got, want)
		}
	}
}

func TestFailedStartLeavesNothing(t *testing.T) {
	parent := t.TempDir()
	if _, err := makeFolder(parent, math.MaxUint64); err == nil || !strings.Contains(err.Error(), "MiB of free space") {
		t.Errorf("on a small disk: %v", err)
	}
	t.Setenv("TMPDIR", parent)
	if err := Run(t.Context(), filepath.Join(parent, "missing"), 0, new(strings.Builder)); err == nil {
		t.Error("the demo has run without a server")
	}
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	taken := other.Listener.Addr().(*net.TCPAddr).AddrPort().Port()
	if err := Run(t.Context(), filepath.Join(parent, "missing"), taken, new(strings.Builder)); err == nil || !strings.Contains(err.Error(), "--port") {
		t.Errorf("on a port that is taken: %v", err)
	}
	if left, err := os.ReadDir(parent); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
