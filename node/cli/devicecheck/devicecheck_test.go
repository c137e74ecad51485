package devicecheck

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
)

func everything(cases ...int) Options {
	return Options{Cases: cases, Write: true, Reboot: true, Timeout: 15 * time.Second, Tolerance: time.Second}
}

func withDevice(t *testing.T, name string, o simulated.Options, f func(*testing.T, *memoryServer)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { f(t, newMemoryServer(t, o)) })
	})
}

// steps is a test of the device outside a run.
func (s *memoryServer) steps() *test {
	d := &device{server: s, options: everything()}
	s.must(d.survey(s.t.Context()))
	return d.newTest(s.t.Context())
}

// state is all that cases change.
func (s *memoryServer) state() string {
	t := s.steps()
	state := fmt.Sprint(t.read("/1"), t.known.below("/3/0/14", "/3/0/15"), t.read("/16"), t.read("/7/0/8"),
		t.discover("/3"), t.discover("/4"), t.discover("/6"), s.tokens)
	if !t.running() {
		s.t.Fatalf("reading the state: %+v", t.result)
	}
	return state
}

func (s *memoryServer) run(o Options, failed ...int) Report {
	s.t.Helper()
	r, err := Run(s.t.Context(), s, o)
	if details := r.Details(false); err != nil || !slices.Equal(r.With(Failed), failed) || strings.Contains(details, "NOT UNDONE") {
		s.t.Errorf("failed %v, want %v; error %v\n%s", r.With(Failed), failed, err, details)
	}
	return r
}

func TestCorrectDevicesPass(t *testing.T) {
	suite.Integration(t)
	for name, tt := range map[string]struct {
		device simulated.Options
		passed int
	}{
		"1.0":            {simulated.Options{Version: v10}, 36},
		"1.1":            {simulated.Options{Version: v11}, 53},
		"1.2":            {simulated.Options{Version: v12}, 57},
		"alternate path": {simulated.Options{Root: "/lwm2m"}, 53},
		"TLV only":       {simulated.Options{Formats: []lwm2m.Format{lwm2m.FormatTLV}, Objects: []uint16{}}, 27},
	} {
		withDevice(t, name, tt.device, func(t *testing.T, s *memoryServer) {
			if r := s.run(everything()); len(r.With(Passed)) != tt.passed {
				t.Errorf("%d passed, want %d; skipped %v", len(r.With(Passed)), tt.passed, r.With(Skipped))
			}
		})
	}
}

func TestEachFaultFailsOneCase(t *testing.T) {
	suite.Integration(t)
	findings := map[simulated.Fault]struct {
		id  int
		got string
	}{
		simulated.ListsSecurity:    {101, "/0/0"},
		simulated.SilentLifetime:   {102, "none within"},
		simulated.IgnoresDisable:   {103, "none within"},
		simulated.IgnoresTrigger:   {104, "none within"},
		simulated.IgnoresAccept:    {201, "11542 (TLV)"},
		simulated.TruncatedTLV:     {203, "malformed payload"},
		simulated.OpenSecurity:     {221, "2.05 Content"},
		simulated.MissingResource:  {223, "no such value"},
		simulated.ForgetsWrites:    {227, `"false"`},
		simulated.IgnoresReboot:    {241, "none within"},
		simulated.WritableReadOnly: {256, "2.04 Changed"},
		simulated.HidesAttributes:  {260, "no pmin"},
		simulated.IgnoresDepth:     {264, "</3/0/0>"},
		simulated.IgnoresPmax:      {301, "0 within"},
		simulated.StuckSequence:    {301, "2"},
		simulated.IgnoresReset:     {302, "another one"},
		simulated.IgnoresCancel:    {303, "another one"},
		simulated.DeletableDevice:  {685, "2.02 Deleted"},
	}
	for _, fault := range simulated.Faults {
		withDevice(t, string(fault), simulated.Options{Version: v12, Fault: fault}, func(t *testing.T, s *memoryServer) {
			want := findings[fault]
			for _, r := range s.run(everything(), want.id).Results {
				if r.Outcome == Failed && (!strings.HasPrefix(r.Got, want.got) || len(r.Exchanges) == 0) {
					t.Errorf("got %q with %d exchanges, want %q", r.Got, len(r.Exchanges), want.got)
				}
			}
		})
	}
}

func TestEffects(t *testing.T) {
	withDevice(t, "by default nothing is written", simulated.Options{Version: v12}, func(t *testing.T, s *memoryServer) {
		s.run(Options{Timeout: time.Minute, Tolerance: time.Second})
		others := slices.DeleteFunc(s.commands, func(c string) bool { return strings.Contains(c, `"GET"`) || strings.Contains(c, `"FETCH"`) })
		if !slices.Equal(others, []string{`coap {"method":"POST","uri":"/1/0/8"}`}) {
			t.Errorf("sent %q, want only the update trigger", others)
		}
	})
	withDevice(t, "writes are undone", simulated.Options{Version: v12}, func(t *testing.T, s *memoryServer) {
		s.steps().writeAttributes("/3", []string{"pmin=7"})
		s.steps().writeAttributes("/3/0/0", []string{"pmax=900"})
		before, o := s.state(), everything()
		o.Reboot = false
		if s.run(o); s.state() != before || s.device.Counters().Registrations != 1 {
			t.Errorf("before %s\nafter  %s\n%+v", before, s.state(), s.device.Counters())
		}
	})
	withDevice(t, "also after an interrupt", simulated.Options{}, func(t *testing.T, s *memoryServer) {
		before := s.state()
		ctx, interrupt := context.WithCancel(t.Context())
		s.ignores = func(command string) bool {
			if strings.Contains(command, "PUT") {
				interrupt()
			}
			return false
		}
		r, err := Run(ctx, s, everything(227))
		if !errors.Is(err, context.Canceled) || r.With(Failed) != nil || s.state() != before {
			t.Errorf("%v\n%s\nbefore %s\nafter  %s", err, r.Details(false), before, s.state())
		}
	})
	withDevice(t, "the user's observation stays", simulated.Options{}, func(t *testing.T, s *memoryServer) {
		s.registration.Observations = []platform.Observation{{Paths: []string{"/3/0/0"}}}
		s.run(everything(303))
		if all := strings.Join(s.commands, "\n"); strings.Contains(all, "/3/0/0") {
			t.Error(all)
		}
	})
}

func TestSilence(t *testing.T) {
	withDevice(t, "one request fails its case", simulated.Options{}, func(t *testing.T, s *memoryServer) {
		s.ignores = func(command string) bool { return strings.Contains(command, `"/0/0/0"`) }
		s.run(everything(221, 222), 221)
	})
	withDevice(t, "a device that has gone ends the run", simulated.Options{}, func(t *testing.T, s *memoryServer) {
		s.ignores = func(string) bool { return strings.Contains(fmt.Sprint(s.commands), "PUT") }
		r, err := Run(t.Context(), s, everything(226))
		if !errors.Is(err, ErrAbsent) || !strings.Contains(r.Details(false), `NOT UNDONE: before case 227, /1/0/6 had the value "false"`) {
			t.Errorf("%v\n%s", err, r.Details(false))
		}
	})
}

func TestCasesAreThoseOfTheConformanceTable(t *testing.T) {
	table, err := os.ReadFile("../../test/conformance/testdata/cases.csv")
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(bytes.NewReader(table)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	seen := map[int]bool{}
	for _, c := range Cases {
		want := []string{fmt.Sprint(c.ID), c.Title, fmt.Sprint(c.Since)}
		if !slices.ContainsFunc(rows, func(row []string) bool { return slices.Equal(row[:len(want)], want) }) {
			t.Errorf("the table has no row %q", want)
		}
		if seen[c.ID] || c.after != 0 && !seen[c.after] {
			t.Errorf("case %d stands twice, or before case %d", c.ID, c.after)
		}
		seen[c.ID] = true
	}
}

func TestReportHasNoControlCodes(t *testing.T) {
	r := Report{Endpoint: "a\x1b[2J", Results: []Result{{Outcome: Failed, Got: "\x1b]0;x\a\r"}}}
	if text := r.Details(true); strings.ContainsAny(text, "\x1b\a\r") {
		t.Errorf("%q", text)
	}
}
