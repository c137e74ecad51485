package runner

import (
	"net/netip"
	"os"
	"strings"
	"testing"

	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
)

// TestCampaignExample plays the example against a real node, with a sixth of its devices. It mostly waits.
func TestCampaignExample(t *testing.T) {
	suite.Integration(t)
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile("../examples/campaign.yaml")
	must(err)
	fewer := strings.NewReplacer("devices: 120", "devices: 20", "devices: 60", "devices: 10", "= 285", "= 35", "= 240", "= 40", ">= 55", ">= 5")
	s, err := scenario.Parse([]byte(fewer.Replace(string(text))))
	must(err)
	node, err := server.Start(t.Context(), server.Options{Program: servertest.Build(t), Dir: t.TempDir()})
	must(err)
	defer node.Close()
	report, err := Run(t.Context(), s, Options{CoAP: []netip.AddrPort{node.CoAP()}, CoAPS: []netip.AddrPort{node.CoAPS()}, API: node.API(), Seed: 1})
	if report == nil {
		t.Fatal(err)
	}
	var out strings.Builder
	must(results.WriteText(&out, report))
	if err != nil || report.Missed() > 0 || !strings.Contains(out.String(), "Campaign, at the end of each phase") {
		t.Errorf("%v\n%s", err, &out)
	}
}
