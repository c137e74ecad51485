package doctor

import (
	"fmt"
	"strings"
	"testing"
)

func TestDevicesThatFirmwareDefaultsAffectAreNamed(t *testing.T) {
	f := healthy("a", "b", "c")
	f.Nodes[0].Report.FirmwareObstacles = FirmwareObstacles{PlainDownload: []string{"meter-2"}, OtherVersion: []string{"pump"}}
	f.Nodes[1].Report.FirmwareObstacles = FirmwareObstacles{PlainDownload: []string{"meter-1"}, Partial: true}
	got := fmt.Sprint(Diagnose(f).Findings)
	for _, want := range []string{
		"at least 2 devices: meter-1 and meter-2", "fwUpdateSupportedDeviceProtocol", "at least 1 device: pump", "fwUpdateVerifyVersion",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from %s", want, got)
		}
	}
}
