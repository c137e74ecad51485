package devicecheck

import (
	"bytes"
	"encoding/xml"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/codec/trace"
)

func TestRunThatSkipsEveryCaseFails(t *testing.T) {
	withDevice(t, "without queue mode", simulated.Options{}, func(t *testing.T, s *memoryServer) {
		r, err := Run(t.Context(), s, everything(108, 109))
		if !errors.Is(err, ErrNothingRan) || len(r.With(Skipped)) != 2 {
			t.Errorf("%v\n%s", err, r.Details(false))
		}
	})
}

func TestJUnitSurvivesAnyText(t *testing.T) {
	const text = "<a b=\"c\">&]]>\x00\x1b\xff\uffff"
	r := Report{Endpoint: text, Model: text, Aborted: text, Results: []Result{
		{Case: 1, Outcome: Passed},
		{Case: 2, Outcome: Failed, Got: text, Exchanges: []trace.Explained{{What: "Read", Detail: text}}},
		{Case: 3, Outcome: Skipped, Reason: text},
		{Case: 4, Outcome: Passed, NotUndone: []string{text}},
	}}
	var got junitSuites
	err := xml.Unmarshal(r.JUnit(), &got)
	if err != nil {
		t.Fatalf("%v\n%s", err, r.JUnit())
	}
	want := junitCounts{Tests: 5, Failures: 2, Errors: 1, Time: "0.000"}
	cases := got.Suite.Cases
	if got.junitCounts != want || got.Suite.Skipped != 1 || !strings.Contains(cases[1].Failure.Text, `Read <a b="c">&]]>`) ||
		!strings.Contains(cases[3].Failure.Text, "NOT UNDONE") || cases[4].Error == nil {
		t.Errorf("%s", r.JUnit())
	}
}

// exportOf returns the server's export of the exchanges with the numbers from first to last.
func exportOf(first, last int) []byte {
	var exchanges []trace.Exchange
	for i := first; i <= last; i++ {
		at := time.Unix(int64(i), 0)
		exchanges = append(exchanges, trace.Exchange{At: at, Said: []trace.Datagram{{At: at, Raw: []byte{0x40, 1, 0, byte(i), 0xb0}}}})
	}
	slices.Reverse(exchanges)
	return trace.Capture("m", exchanges)
}

func TestCaptureJoinsExports(t *testing.T) {
	var c Capture
	for _, export := range [][]byte{exportOf(1, 3), exportOf(1, 5), exportOf(4, 9), exportOf(4, 9)} {
		err := c.Add(export)
		if err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(c.File("m"), exportOf(1, 9)) || c.HasGap() {
		t.Errorf("the joined capture differs from a single export; gap: %t", c.HasGap())
	}
	err := c.Add(exportOf(12, 13))
	if err != nil || !c.HasGap() {
		t.Errorf("the gap was not noticed: %v", err)
	}
}

func TestCaptureRejectsATruncatedPacket(t *testing.T) {
	export := exportOf(1, 1)
	for length := len(exportOf(1, 0)) + 1; length < len(export); length++ {
		err := new(Capture).Add(export[:length])
		if !errors.Is(err, errMalformedCapture) {
			t.Errorf("%d of %d bytes: %v", length, len(export), err)
		}
	}
}
