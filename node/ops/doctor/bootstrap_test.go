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
	if len(got) != 1 || !strings.Contains(fmt.Sprint(got), "2 devices: meter-1 and meter-2") {
		t.Errorf("the findings are %v", got)
	}
}

func TestAllowBootstrapIsAdvisedOnlyWhereItWorks(t *testing.T) {
	f := healthy("a", "b", "c")
	f.Nodes[0].Report.PlainBootstraps.Endpoints = []string{"meter"}
	isAdvised := func() bool { return strings.Contains(fmt.Sprint(Diagnose(f).Findings), "allow-bootstrap") }
	f.Format.Level = 7
	if isAdvised() {
		t.Error("the command is advised at format level 7, which rejects it")
	}
	f.Format.Level = 8
	if !isAdvised() {
		t.Error("the command is not advised at format level 8")
	}
}
