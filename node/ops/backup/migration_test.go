package backup

import (
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestRestoreRaisesAnOldFormatLevel(t *testing.T) {
	for name, c := range map[string]struct{ manifest, recorded, want format.Level }{
		"without a level record": {1, 0, 7},
		"of an old level":        {4, 4, 7},
		"during a migration":     {7, 4, 7},
		"not finalized":          {7, 7, 7},
		"finalized":              {8, 8, 8},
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
