package cli

import (
	"strings"
	"testing"

	"dormouse/node/ops/backup"
)

func TestWhereANewArchiveMayBegin(t *testing.T) {
	used := backup.Destination{Mount: "/mnt/nas", Backups: []string{backup.ParquetArchive}}
	for _, c := range []struct {
		d                     destination
		takesOver, startsOver bool
		refusal               string
	}{
		{d: destination{mount: "/"}},
		{d: destination{mount: "/"}, takesOver: true, refusal: "is not there"},
		{d: destination{mount: "/", remembered: used}, refusal: "which is not mounted"},
		{d: destination{mount: "/mnt/nas", remembered: used}, refusal: "is not there"},
		{d: destination{mount: "/", remembered: used}, startsOver: true},
	} {
		err := refuseNewArchive(c.d, c.takesOver, c.startsOver)
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
