package repair

import (
	"os"
	"strings"
	"testing"
)

func TestASalvageIsDirectedToTheFilesThatARebuildHasMovedAside(t *testing.T) {
	d := RebuildDir(t.TempDir())
	folder := d.path(damagedFolder)
	err := os.Mkdir(folder, 0o700)
	if err != nil {
		t.Fatal(err)
	}
	for phase, hasStore := range map[RebuildPhase]bool{RebuildMoving: false, RebuildJoining: false, RebuildCopying: true} {
		err = d.Enter(phase)
		if err != nil {
			t.Fatal(err)
		}
		err = d.CheckSalvage()
		if (err == nil) != hasStore || err != nil && !strings.Contains(err.Error(), folder) {
			t.Errorf("in the phase %s, the error is %v", phase, err)
		}
	}
	if d.DamagedFiles() != folder || OwnerOf(folder+"/") != string(d) || OwnerOf(string(d)) != string(d) {
		t.Errorf("the damaged files are in %q, and their keys in %q", d.DamagedFiles(), OwnerOf(folder))
	}
}
