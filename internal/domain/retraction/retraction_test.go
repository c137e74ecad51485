package retraction

import (
	"encoding/hex"
	"reflect"
	"testing"

	"dormouse/codec/series"
)

var records = map[string]Entry{
	"0100" + "00" + "0000000000000000" + "000000" + "000000": {Sequence: 1},
	"0102" + "0161" + "0000000000000005" + "020406" + "0174" + "0166" + "0173": {
		Sequence: 2, Kind: Range, Tenant: "a", Source: 5, At: 1, From: 2, To: 3, Type: "t", Fragment: "f", Series: "s",
	},
	"0101" + "00" + "0000000000000005" + "020000" + "000000" + "1401020304" + "0100000009": {
		Sequence: 3, Kind: Readings, Source: 5, At: 1, Marks: []Mark{{10, 0x01020304}, {9, 9}},
	},
}

func TestRecords(t *testing.T) {
	for text, want := range records {
		value := want.Append(nil)
		got, err := Parse(Key(want.Sequence), value)
		if hex.EncodeToString(value) != text || err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%x is parsed as %+v, %v; want %s and %+v", value, got, err, text, want)
		}
		for n := range len(value) {
			cut, err := Parse(Key(1), value[:n])
			if err == nil && len(cut.Marks) >= len(want.Marks) {
				t.Errorf("%x was accepted", value[:n])
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, e := range records {
		f.Add(e.Append(nil))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		e, err := Parse(Key(1), value)
		if err != nil {
			return
		}
		again, err := Parse(Key(1), e.Append(nil))
		if err != nil || !reflect.DeepEqual(e, again) {
			t.Errorf("%+v became %+v, %v", e, again, err)
		}
	})
}

func TestMatches(t *testing.T) {
	for _, c := range []struct {
		filter Entry
		want   bool
	}{
		{Everything(1), true},
		{Entry{From: 5, To: 6, Type: "meter", Fragment: "water", Series: "total"}, true},
		{Entry{To: 5}, false},
		{Entry{From: 6, To: 9}, false},
		{Entry{To: 9, Type: "other"}, false},
		{Entry{To: 9, Fragment: "water"}, true},
		{Entry{To: 9, Fragment: "wat"}, false},
		{Entry{To: 9, Series: "total"}, true},
		{Entry{To: 9, Series: "tal"}, false},
		{Entry{To: 9, Fragment: "gas", Series: "total"}, false},
	} {
		if got := c.filter.Matches(5, "meter", "water.total"); got != c.want {
			t.Errorf("%+v: %v", c.filter, got)
		}
	}
}

// Archives and shards hold these values, so they must stay the same in every release.
func TestFingerprints(t *testing.T) {
	name := PrintsOf(&series.Shape{Series: []series.Series{{Fragment: "water", Name: "total"}}})[0]
	got := [3]uint64{uint64(name.MarkAll(7).Print), uint64(name.MarkValue(7, series.Int(3)).Print), name.Digest(5, 7, series.Int(3))}
	if want := [3]uint64{0xb2ab7b90, 0x0b3e9cd1, 0x38934ede51c3c256}; got != want {
		t.Errorf("%#x, want %#x", got, want)
	}
}
