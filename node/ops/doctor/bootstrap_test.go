package doctor

import (
	"fmt"
	"strings"
	"testing"
)

func TestDevicesThatRepeatAPlainBootstrapAreNamed(t *testing.T) {
	f := healthy("a", "b", "c")
	f.Nodes[0].Report.PlainBootstraps.Endpoints = []string{"meter-2"}
	f.Nodes[1].Report.PlainBootstraps.Endpoints = []string{"meter-1", "meter-2"}
	got := Diagnose(f).Findings
	if len(got) != 1 || !strings.Contains(fmt.Sprint(got), "2 devices: meter-1 and meter-2") || !strings.Contains(got[0].Cure, "allow-bootstrap") {
		t.Errorf("the findings are %v", got)
	}
}
