package peers

import (
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// TestRise is the day of an upgrade: one node goes back to the old release, all come to
// the new one, and the clock of another leader is behind.
func TestRise(t *testing.T) {
	start := time.UnixMilli(1_000_000_000_000)
	r := Rise{}
	for i, step := range []struct {
		after time.Duration // the start
		level format.Level
		since time.Duration // -1: none
		due   bool
	}{
		{0, 0, -1, false},
		{time.Hour, 3, time.Hour, false},
		{2 * time.Hour, 3, time.Hour, false},
		{3 * time.Hour, 0, -1, false},
		{4 * time.Hour, 3, 4 * time.Hour, false},
		{3 * time.Hour, 3, 3 * time.Hour, false},
		{27*time.Hour - 1, 3, 3 * time.Hour, false},
		{27 * time.Hour, 3, 3 * time.Hour, true},
		{27 * time.Hour, 4, 27 * time.Hour, false},
	} {
		var due bool
		r, due = r.Next(start.Add(step.after), step.level, 24*time.Hour)
		want := Rise{}
		if step.since >= 0 {
			want = Rise{step.level, start.Add(step.since)}
		}
		if r != want || due != step.due {
			t.Errorf("step %d: %+v, %t", i, r, due)
		}
	}
	if _, due := r.Next(start.Add(10_000*time.Hour), 4, 0); due {
		t.Error("it rises though it never shall")
	}
}

func TestRiseRecord(t *testing.T) {
	written := map[string]string{}
	b := new(wire.Batch)
	FoundLevel(b, 2)
	Rise{3, time.UnixMilli(1)}.Put(b)
	if err := b.Each(func(w wire.Write) error { written[string(w.Key)] += string(w.Value); return nil }); err != nil {
		t.Fatal(err)
	}
	if written["format"] != "\x01\x02" || written["rise"] != "\x01\x00\x00"+"\x01\x03\x02" {
		t.Errorf("%q", written)
	}
	for value, want := range map[string]struct {
		rise Rise
		is   bool
		bad  bool
	}{
		"":             {},
		"\x01\x00\x00": {is: true},
		"\x01\x03\x02": {rise: Rise{3, time.UnixMilli(1)}, is: true},
		"\x02\x03\x02": {bad: true},
		"\x01\x03":     {bad: true},
	} {
		f := &Formats{state: named{"rise": value}}
		if r, is, err := f.Rise(); r != want.rise || is != want.is || (err != nil) != want.bad {
			t.Errorf("%q: %+v, %t, %v", value, r, is, err)
		}
	}
}

// named is a wire.Getter of some records of the system group.
type named map[string]string

func (n named) Get(_ ids.Shard, _ wire.Class, key, _ []byte) ([]byte, bool, error) {
	return []byte(n[string(key)]), n[string(key)] != "", nil
}
