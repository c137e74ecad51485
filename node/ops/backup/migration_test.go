package backup

import (
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestRestoreRaisesAnOldFormatLevel(t *testing.T) {
	for name, c := range map[string]struct{ manifest, recorded, want format.Level }{
		"without a level record":  {1, 0, 8},
		"of an old level":         {4, 4, 8},
		"of 0.7.0, not finalized": {7, 7, 8},
		"during a migration":      {8, 4, 8},
		"not finalized":           {8, 8, 8},
		"finalized":               {9, 9, 9},
	} {
		p := newPair(t)
		p.level = c.manifest
		if c.recorded != 0 {
			p.put(ids.System, wire.ClassMeta, []byte("format"), []byte{1, byte(c.recorded)})
		}
		get, _ := p.restored(t, RestoreOptions{})
		if got := get(ids.System, wire.ClassMeta, []byte("format")); string(got) != string([]byte{1, byte(c.want)}) {
			t.Errorf("a backup %s is restored with the level record %x, want level %d", name, got, c.want)
		}
	}
}
