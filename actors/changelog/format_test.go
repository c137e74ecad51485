package changelog

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

var (
	goldenTime   = time.UnixMilli(1_800_000_000_000)
	goldenChange = Change{Alarms, Updated, 7, "ep", goldenTime, []byte{0xb0}, []ids.Object{9}, nil, false, time.Time{}}
	goldenPlace  = Place{Reader{"t", 9, Streams}, Alarms | Devices, 2, Cursor{5, 3}, 4, goldenTime}
	goldenPage   = Page{[]Entry{{Cursor: Behind(5), Gap: Gap{Alarms, Trimmed, 4}}, {Cursor: Cursor{6, 1}, Change: goldenChange}}, Behind(6), true}
)

// goldenStore has a log of a gap and a change, and its reader.
func goldenStore(t testing.TB) *storetest.Store {
	var (
		s storetest.Store
		w Writer
		b wire.Batch
	)
	if _, err := w.Admit(&b, goldenTime, Log{&s, 0, "t"}, nil, Alarms); err != nil {
		t.Fatal(err)
	}
	w.Append(&b, "t", &goldenChange)
	goldenPlace.Put(&b)
	w.MakeRows(&b, goldenTime, nil)
	s.Apply(0, &b)
	return &s
}

func TestGoldenRecords(t *testing.T) {
	var got []string
	for _, r := range goldenStore(t).Records() {
		got = append(got, fmt.Sprintf("%c %x %x", r.Class, r.Key, r.Value))
	}
	want := []string{
		"O 7400 ",
		"O 740000066517289880" + "00 01" + "20" + "00" + "080200",
		"O 740000066517289880" + "01 01" + "5e" + "08" + "00" + "0802000000000000000702657080c0e285e36801b0" + "010000000000000009",
		"P 74000000000000000009 01" + "01" + "8801" + "02" + "00000000000000050003" + "04" + "80c0e285e368",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the records are\n%q, want\n%q", got, want)
	}
	if readers, err := AllReaders(goldenStore(t), 0); err != nil || !slices.Equal(readers, []Place{goldenPlace}) {
		t.Errorf("the readers are %+v, %v", readers, err)
	}
}

func TestAlarmHasTheParentsOfItsTenant(t *testing.T) {
	var (
		store storetest.Store
		w     Writer
		b     wire.Batch
	)
	for relation := range byte(6) { // the other object has the number of the relation
		store.Put(0, wire.ClassRelation, ids.Object(relation).Append(append(wire.ObjectKey(7), relation)), nil)
	}
	w.Want("old", AllKinds)
	w.Want("new", AllKinds)
	s := &Subject{Log: &w, Tenant: "old", Device: 7, Home: Log{&store, 0, "old"}}
	s.LogDeletion(&b, Measurements, Deletion{})
	s.In("new").In("old").LogDeletion(&b, Alarms, Deletion{})
	s.LogDeletion(&b, Events, Deletion{})
	s.In("new").LogDeletion(&b, Alarms, Deletion{})
	var got [][]ids.Object
	err := EachAppended(&b, func(_ string, c Change) { got = append(got, c.Parents) })
	if want := [][]ids.Object{nil, {3, 4}, {3, 4}, nil}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the parents are %v, %v", got, err)
	}
}

func TestGoldenCalls(t *testing.T) {
	q := Query{Cursor{5, 3}, Alarms, 4, 500, 300}
	f := wire.NewFields(q.Append(nil))
	if got := fmt.Sprintf("%x", q.Append(nil)); got != "00000000000000050003"+"08"+"04"+"f403"+"ac02" || ReadQuery(&f) != q {
		t.Errorf("the query is %s", got)
	}
	const want = "0000000000000006ffff" + "01" + "0000000000000005ffff" + "080104" + "00000000000000060001" + "00" + "0802000000000000000702657080c0e285e36801b0" + "010000000000000009"
	page, err := ParsePage(goldenPage.Append(nil))
	if got := fmt.Sprintf("%x", goldenPage.Append(nil)); got != want || err != nil || !reflect.DeepEqual(page, goldenPage) {
		t.Errorf("the page is %s, and is read as %+v, %v", got, page, err)
	}
}

// A record that is cut, or of another version, is an error. It is never taken for an empty log.
func TestDamagedRecords(t *testing.T) {
	records := goldenStore(t).Records()
	first, header := Behind(NumberAt(goldenTime)), 4
	for _, r := range records[2:] {
		for n := range len(r.Value) + 1 {
			s, value := goldenStore(t), []byte(r.Value[:n])
			if n == len(r.Value) {
				value[0]++
			}
			s.Put(0, r.Class, []byte(r.Key), value)
			_, readErr := Log{s, 0, "t"}.Read(Query{After: first, Kinds: Alarms})
			err := errors.Join(readErr, new(Writer).Load(s, 0))
			if !errors.Is(err, wire.ErrFields) && (r.Class != wire.ClassChange || n != header) {
				t.Errorf("%c with %x: %v", r.Class, value, err)
			}
		}
	}
}

func FuzzRecords(f *testing.F) {
	f.Add(goldenPage.Append(nil))
	for _, r := range goldenStore(f).Records() {
		f.Add([]byte(r.Value))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var s storetest.Store
		s.Put(0, wire.ClassChange, recordKey("t", 1), data)
		_, _ = ParsePlace(recordKey("t", 1), data)
		_, _ = Log{&s, 0, "t"}.Read(Query{After: Cursor{Number: 1}, Kinds: AllKinds, Entries: 9, Bytes: 99})
		if page, err := ParsePage(data); err == nil {
			if again, err := ParsePage(page.Append(nil)); err != nil || !reflect.DeepEqual(again, page) {
				t.Errorf("%+v comes back as %+v, %v", page, again, err)
			}
		}
	})
}

func TestShare(t *testing.T) {
	for _, c := range []struct {
		sizes []uint64
		want  uint64
	}{{nil, math.MaxUint64}, {[]uint64{60, 40}, math.MaxUint64}, {[]uint64{500, 10}, 90}, {[]uint64{500, 10, 60}, 45}, {[]uint64{101}, 100}} {
		if got := Share(c.sizes, 100); got != c.want {
			t.Errorf("logs of %v bytes may keep %d of 100 each, want %d", c.sizes, got, c.want)
		}
	}
}

// The rows of failed proposals must not make a log look larger than it is, or a trim takes too much.
func TestFailedRowsDoNotCount(t *testing.T) {
	s := goldenStore(t)
	var w Writer
	if err := w.Load(s, 0); err != nil {
		t.Fatal(err)
	}
	for _, failed := range []error{errors.New("full"), errors.New("full"), nil} {
		var b wire.Batch
		w.Append(&b, "t", &goldenChange)
		w.MakeRows(&b, goldenTime, nil)
		if w.Settle(&b, failed, func(string, int) {}); failed == nil {
			s.Apply(0, &b)
		}
	}
	if e, err := (Log{s, 0, "t"}).Extent(); err != nil || e.Bytes() != 2*uint64(rowOverhead+len(goldenChange.append(nil))) {
		t.Errorf("two rows have %d bytes, %v", e.Bytes(), err)
	}
}

// A change that was appended just before its last reader went is not committed in any form.
func TestChangeWithoutLogIsDropped(t *testing.T) {
	var (
		w Writer
		b wire.Batch
	)
	w.Want("t", Alarms)
	w.Append(&b, "t", &goldenChange)
	w.Want("t", 0)
	if w.MakeRows(&b, goldenTime, nil); b.Len() != 0 {
		t.Errorf("the batch is %x", b.Bytes())
	}
}
