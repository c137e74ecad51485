package remote

import (
	"os"
	"strings"
	"testing"

	"dormouse/node/core/owner"
	_ "dormouse/node/ops/backup"
	_ "dormouse/node/service/connector"
	_ "dormouse/node/service/dataout/streams"
	_ "dormouse/node/service/dataout/subscriptions"
	_ "dormouse/node/service/login"
	_ "dormouse/node/service/pki"
	_ "dormouse/node/service/quota"
	_ "dormouse/node/service/recovery"
	_ "dormouse/node/service/telemetry"
)

// TestMethodsAreDocumented: their names are a released format.
func TestMethodsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/formats/calls.md")
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]bool{}
	for line := range strings.Lines(string(page)) {
		if cells := strings.Split(line, "|"); len(cells) > 3 {
			for name := range strings.SplitSeq(cells[1], ",") {
				listed[strings.TrimSpace(name)] = true
			}
		}
	}
	all := owner.Methods()
	for _, name := range all {
		if !listed[name] {
			t.Errorf("%s is not in docs/formats/calls.md", name)
		}
	}
	if len(all) < 49 {
		t.Errorf("%d methods: a released one is missing", len(all))
	}
}
