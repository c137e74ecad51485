package runner

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
)

func TestSendsAreStored(t *testing.T) {
	suite.Integration(t)
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	s, err := scenario.Parse([]byte(`
map-temperature: true
groups: [{name: a, devices: 7, security: dtls-cid}]
phases:
  - {name: join, load: [{group: a, do: register}]}
  - {name: send, load: [{group: a, do: send, once: true}]}`))
	must(err)
	node, err := server.Start(t.Context(), server.Options{Program: servertest.Build(t), Dir: t.TempDir()})
	must(err)
	defer node.Close()
	o := Options{CoAPS: []netip.AddrPort{node.CoAPS()}, API: node.API()}
	if _, err := Run(t.Context(), s, o); err == nil || !strings.Contains(err.Error(), "requires --spawn") {
		t.Errorf("at a server of somebody else: %v", err)
	}
	o.Process = node
	for range 2 { // the second run does not count the measurements for the first
		report, err := Run(t.Context(), s, o)
		must(err)
		want := []results.Verdict{
			{Phase: "send", Threshold: "each Send is stored", Got: "7 measurements for 7 Sends", Met: true},
			{Phase: "send", Threshold: "each value is stored once", Got: "7 measurements for 7 values", Met: true},
		}
		if !slices.Equal(report.Verdicts, want) {
			t.Errorf("got %v, want %v", report.Verdicts, want)
		}
	}
}

func TestReadingsOfMetersAreStored(t *testing.T) {
	suite.Integration(t)
	s, err := scenario.Parse([]byte(`
groups: [{name: a, devices: 3, meter: true}]
phases:
  - {name: join, load: [{group: a, do: register}]}
  - {name: observe, load: [{group: a, do: observe}, {group: a, do: update, every: 1s}]}
  - {name: upload, load: [{group: a, do: notify, once: true}]}
  - {name: again, load: [{group: a, do: notify, once: true}]}`))
	if err != nil {
		t.Fatal(err)
	}
	node, err := server.Start(t.Context(), server.Options{Program: servertest.Build(t), Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	report, err := Run(t.Context(), s, Options{CoAP: []netip.AddrPort{node.CoAP()}, API: node.API(), Process: node})
	if err != nil {
		t.Fatal(err)
	}
	want := []results.Verdict{
		{Phase: "again", Threshold: "each payload is decoded", Got: "0 waiting, 0 dead letters", Met: true},
		{Phase: "again", Threshold: "each reading is stored once", Got: "144 measurements for 144 readings", Met: true},
		{Phase: "again", Threshold: "times and values are right", Got: "3 of 3 sampled meters", Met: true},
	}
	if !slices.Equal(report.Verdicts, want) {
		t.Errorf("got %v, want %v", report.Verdicts, want)
	}
}

// The object list and /25 of the larger gateway need several blocks.
func TestValuesOfEndDevicesAreStored(t *testing.T) {
	suite.Integration(t)
	s, err := scenario.Parse([]byte(`
map-temperature: true
groups: [{name: a, devices: 2, end-devices: 3}, {name: b, devices: 1, end-devices: 120, security: dtls-cid}, {name: c, devices: 1}]
phases:
  - {name: join, load: [{group: a, do: register}, {group: b, do: register}, {group: c, do: register}]}
  - {name: listed, load: [{group: a, do: read}, {group: b, do: read}]}
  - {name: each, load: [{group: a, do: send, once: true}, {group: b, do: send, once: true}, {group: c, do: send, once: true}]}
  - {name: some, load: [{group: a, do: send, count: 3}]}`))
	if err != nil {
		t.Fatal(err)
	}
	node, err := server.Start(t.Context(), server.Options{Program: servertest.Build(t), Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	report, err := Run(t.Context(), s, Options{CoAP: []netip.AddrPort{node.CoAP()}, CoAPS: []netip.AddrPort{node.CoAPS()}, API: node.API(), Process: node})
	if err != nil {
		t.Fatal(err)
	}
	want := []results.Verdict{
		{Phase: "some", Threshold: "each Send is stored", Got: "130 measurements for 130 Sends", Met: true},
		{Phase: "some", Threshold: "each value is stored once", Got: "130 measurements for 130 values", Met: true},
		{Phase: "some", Threshold: "each end device has its values", Got: "126 of 126 end devices", Met: true},
		{Phase: "some", Threshold: "no end device has the value of another", Got: "0 values", Met: true},
	}
	if !slices.Equal(report.Verdicts, want) {
		t.Errorf("got %v, want %v", report.Verdicts, want)
	}
}
