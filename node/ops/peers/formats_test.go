package peers

import (
	"errors"
	"strings"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// record is a wire.Getter of one record.
type record struct {
	value []byte
	err   error
}

func (r *record) Get(shard ids.Shard, class wire.Class, k, _ []byte) ([]byte, bool, error) {
	if shard != ids.System || class != wire.ClassMeta || string(k) != "format" {
		return nil, false, errors.New("another record")
	}
	return r.value, r.value != nil, r.err
}

func TestFormatsLevelRises(t *testing.T) {
	r := &record{value: []byte{1, 8}}
	f, err := OpenFormats(format.Range{Oldest: 1, Newest: 9}, r, 0)
	if err != nil || f.Level() != 8 {
		t.Fatal(f, err)
	}
	if rose, err := f.Refresh(); rose || err != nil {
		t.Error(rose, err)
	}
	r.value = []byte{1, 9}
	if rose, err := f.Refresh(); !rose || err != nil || f.Level() != 9 {
		t.Error(rose, err, f.Level())
	}
	r.value = []byte{1, 8} // it never falls
	if rose, err := f.Refresh(); rose || err != nil || f.Level() != 9 {
		t.Error(rose, err, f.Level())
	}
	r.value = []byte{1, 10}
	if _, err := f.Refresh(); !errors.Is(err, ErrLevel) || f.Level() != 9 {
		t.Error(err, f.Level())
	}
}

// The log of the system group may replay the entries of earlier upgrades before it reaches that of the migration.
func TestOldDataIsUsedAtTheLowestLevelInForce(t *testing.T) {
	r := &record{}
	f, err := OpenFormats(format.Program(), r, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, value := range [][]byte{nil, {1, 2}, {1, 7}, {1, 8}} {
		r.value = value
		rose, err := f.Refresh()
		if rose || err != nil || f.Level() != format.LowestInForce || f.IsMigrated() != (string(value) == "\x01\x08") {
			t.Errorf("with the record %x: level %d, migrated %t, rose %t, %v", value, f.Level(), f.IsMigrated(), rose, err)
		}
	}
}

func TestFloorRecord(t *testing.T) {
	b := new(wire.Batch)
	PutFloor(b)
	err := b.Each(func(w wire.Write) error {
		if w.Class != wire.ClassNode || string(w.Key) != "floor" || string(w.Value) != "\x01\x08" {
			t.Errorf("the floor is stored as %+v", w)
		}
		return nil
	})
	if err != nil || b.Len() != 1 {
		t.Errorf("%d writes, %v", b.Len(), err)
	}
	for value, want := range map[string]bool{"\x01\x08": true, "\x01\x09": true, "\x01\x07": false, "\x02\x08": false, "\x01": false, "": false} {
		got, err := HasFloor(named{"floor": value})
		if got != want || err != nil {
			t.Errorf("%x: %t, %v", value, got, err)
		}
	}
}

func TestFormatsProgramThatDoesNotFit(t *testing.T) {
	for _, tc := range []struct {
		program format.Range
		told    format.Level
		value   []byte
		says    string
	}{
		{format.Range{Oldest: 1, Newest: 7}, 0, []byte{1, 8}, "the cluster writes format level 8, but this release reads only format levels 1 to 7; start the release that the cluster was upgraded to"},
		{format.Range{Oldest: 1, Newest: 7}, 8, nil, "the cluster writes format level 8, but this release reads only format levels 1 to 7"},
		{format.Range{Oldest: 1, Newest: 1}, 0, []byte{2, 1}, "cannot be read"},
		{format.Range{Oldest: 1, Newest: 1}, 0, []byte{1}, "cannot be read"},
		{format.Range{Oldest: 1, Newest: 1}, 0, []byte{1, 0}, "cannot be read"},
	} {
		_, err := OpenFormats(tc.program, &record{value: tc.value}, tc.told)
		if !errors.Is(err, ErrLevel) || !strings.Contains(err.Error(), tc.says) {
			t.Errorf("%v, told %d, %x: %v", tc.program, tc.told, tc.value, err)
		}
	}
	broken := errors.New("no disk")
	if _, err := OpenFormats(format.Program(), &record{err: broken}, 0); !errors.Is(err, broken) || errors.Is(err, ErrLevel) {
		t.Error(err)
	}
}

func TestRaise(t *testing.T) {
	b := new(wire.Batch)
	RaiseLevel(b, 2)
	var got []byte
	if err := b.Each(func(w wire.Write) error { got = w.Value; return nil }); err != nil || string(got) != "\x01\x02" {
		t.Errorf("%x, %v", got, err)
	}
}
