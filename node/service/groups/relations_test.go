package groups

import (
	"bytes"
	"encoding/hex"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

func TestRecordsAreGolden(t *testing.T) {
	l := Link{1, platform.AssetParents, 0x0102030405060708}
	key := l.Key()
	if got := hex.EncodeToString(key); got != "0000000000000001"+"04"+"0102030405060708" {
		t.Errorf("key %s", got)
	}
	if again, ok := ParseKey(key); !ok || again != l || l.Reverse() != (Link{0x0102030405060708, platform.ChildAssets, 1}) {
		t.Errorf("%+v, %v", again, ok)
	}
	for _, bad := range [][]byte{key[:16], append(bytes.Clone(key), 0), append(append(bytes.Clone(key[:8]), 6), key[9:]...)} {
		if l, ok := ParseKey(bad); ok {
			t.Errorf("%x is %+v", bad, l)
		}
	}
	at := time.UnixMilli(1_800_000_000_123)
	s := NewStamp(at, 0xffff0007)
	if got := hex.EncodeToString(s.Append(nil)); got != "01a3185c507b0007" || ParseStamp(s.Append(nil)) != s || !s.Made().Equal(at) || ParseStamp([]byte{1}) != 0 {
		t.Errorf("stamp %s, %s", got, s.Made())
	}
}

// disk is all shards in memory.
type disk map[string]bool

func (d disk) Get(_ ids.Shard, _ wire.Class, key, _ []byte) ([]byte, bool, error) {
	return make([]byte, 8), d[string(key)], nil
}

func (d disk) Scan(_ ids.Shard, _ wire.Class, from, to []byte, _ bool, f func(key, value []byte) bool) error {
	var keys []string
	for key := range d {
		if key >= string(from) && key < string(to) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	for _, key := range keys {
		if !f([]byte(key), make([]byte, 8)) {
			break
		}
	}
	return nil
}

func (d disk) relate(parent ids.Object, r platform.Relation, child ids.Object) {
	l := Link{parent, r, child}
	d[string(l.Key())], d[string(l.Reverse().Key())] = true, true
}

func TestReferencesAreBounded(t *testing.T) {
	d := disk{}
	for child := range ids.Object(MaxShown + 5) {
		d.relate(500, platform.ChildDevices, child+1000)
	}
	d.relate(500, platform.ChildAdditions, 7)
	d.relate(8, platform.ChildAssets, 500)
	all, err := Graph{d, 8}.References(500)
	if err != nil || len(all[platform.ChildDevices]) != MaxShown || all[platform.ChildDevices][0].ID != 1000 ||
		!slices.Equal(all[platform.ChildAdditions], []platform.Reference{{ID: 7}}) || !slices.Equal(all[platform.AssetParents], []platform.Reference{{ID: 8}}) {
		t.Errorf("%v, %v", all, err)
	}
}

func TestClimb(t *testing.T) {
	d := disk{}
	for i := range ids.Object(2000) {
		d.relate(i+1, platform.ChildAssets, i+2)
	}
	d.relate(3000, platform.ChildAdditions, 3)
	d.relate(5, platform.ChildDevices, 1) // a circle that a crash could leave
	for _, tc := range []struct {
		from, above ids.Object
		found, full bool
	}{{9, 9, true, false}, {9, 1, true, false}, {1, 9, false, false}, {9, 3000, false, false}, {1900, 1, false, true}} {
		c := Climb{Graph: Graph{d, 8}, Through: func(r platform.Relation) bool { return r != platform.AdditionParents }}
		for range 2 { // the second time from memory
			if found, full, err := c.Reaches(tc.from, tc.above); found != tc.found || full != tc.full || err != nil {
				t.Errorf("%d to %d: %v, %v, %v", tc.from, tc.above, found, full, err)
			}
		}
	}
}
