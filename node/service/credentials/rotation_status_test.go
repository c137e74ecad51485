package credentials

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/actors/keyring"
)

func TestAStatusNamesItsDevices(t *testing.T) {
	older := []keyring.Key{{}}
	waiting := keyring.Ring{Server: keyring.Account{Progress: keyring.Delivered, Older: older}}
	halfway := keyring.Ring{Server: keyring.Account{Progress: keyring.InUse}, Bootstrap: keyring.Account{Progress: keyring.Waiting, Older: older}}
	var all, replaced, otherShard RotationStatus
	for i := 12; i > 0; i-- {
		all.Count(fmt.Sprintf("m%02d", i), waiting)
	}
	otherShard.Count("valve", halfway)
	replaced.Count("m00", waiting)
	all.Add(otherShard)
	all.Add(replaced)

	inService := all.Without(replaced)
	const want = "Retiring the older keys of 13 devices will lock out 12 devices. This concerns m01, m02, m03, m04, m05, m06, m07, m08, m09 and 3 more. " +
		"1 device will stay connected, but will be unable to bootstrap. This concerns valve."
	if got := strings.Join(inService.Consequences(), " "); got != want {
		t.Errorf("the consequences are %q", got)
	}
	if got := fmt.Sprint(inService.UsingNewKey, inService.UsingNewKeyNames, all.LockedOut, all.LockedOutNames[:2]); got != "1 [valve] 13 [m00 m01]" {
		t.Errorf("the counts and names are %q", got)
	}
}
