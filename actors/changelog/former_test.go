package changelog

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/storetest"
)

func TestGoldenChangeWithALine(t *testing.T) {
	c := Change{Kind: Measurements, Action: Created, Device: 7, Endpoint: "b", Time: goldenTime, Body: []byte{0xb0},
		Line: search.Predecessors{{ID: 6, Endpoint: "a"}}, IsDated: true}
	encoded := c.append(nil)
	if got, want := fmt.Sprintf("%x", encoded), "02c10000000000000007016280c0e285e36801b00100000000000000060161"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	f := wire.NewFields(encoded)
	if got := readChange(&f); !reflect.DeepEqual(got, c) {
		t.Errorf("got %+v", got)
	}
}

func TestItemsAreDatedOnlyWhileFormerFactsAreKept(t *testing.T) {
	for isKept, want := range map[bool]string{false: "0803000000000000000700000000", true: "0823000000000000000700000000" + "80c0e285e368"} {
		s := Subject{Log: &Writer{KeepsFormerFacts: func() bool { return isKept }}, Device: 7, Time: goldenTime}
		s.Log.Want("", Alarms)
		a := series.Alarm{Report: series.Report{Created: goldenTime.Add(-time.Hour)}, Status: series.Cleared}
		s.RememberOccurrence(&a)
		if a.Recurred.IsZero() == isKept {
			t.Errorf("with former facts %t, the alarm has recurred at %v", isKept, a.Recurred)
		}
		var b wire.Batch
		s.LogAlarm(&b, Deleted, &a)
		var got Change
		if err := EachAppended(&b, func(_ string, c Change) { got = c }); err != nil {
			t.Fatal(err)
		}
		got.Time = time.Time{}
		got.Body = nil
		if encoded := fmt.Sprintf("%x", got.append(nil)); encoded != want {
			t.Errorf("with former facts %t, the deletion is %s", isKept, encoded)
		}
	}
}

func TestFormerFactsHoldForTheirBatchOnlyIfTheObjectLeaves(t *testing.T) {
	var (
		s storetest.Store
		w Writer
		b wire.Batch
	)
	log := Log{&s, 0, "t"}
	start, err := w.Admit(&b, goldenTime, log, nil, Alarms)
	if err != nil {
		t.Fatal(err)
	}
	w.Append(&b, "t", &goldenChange)
	w.MakeDatedRows(&b, goldenTime, nil, []Former{{"t", 1, []byte("changed"), false}, {"t", 2, []byte("left"), true}, {"other", 2, []byte("x"), true}})
	s.Apply(0, &b)
	page, err := log.Read(Query{After: start, Kinds: Alarms, Entries: 10, Bytes: 1000})
	if err != nil || len(page.Entries) != 1 || !page.Entries[0].Change.IsDated {
		t.Fatalf("%+v, %v", page, err)
	}
	read := func() (got string) {
		note := func(_ uint64, facts []byte) bool { got += string(facts); return true }
		if log.EachFormer(1, page.Entries[0].Cursor.Number, note) != nil || log.EachFormer(2, page.Entries[0].Cursor.Number, note) != nil {
			t.Error("cannot read the former facts")
		}
		return got
	}
	if got := read(); got != "left" {
		t.Errorf("the former facts at the change are %q", got)
	}
	b.Reset()
	object, until, err := log.NextWithFormer(2)
	if err != nil || object != 2 {
		t.Fatal(object, err)
	}
	log.DeleteFormer(&b, object, until)
	s.Apply(0, &b)
	if last, _ := log.Last(); read() != "" || last.Number != page.Next.Number {
		t.Errorf("after the deletion, the facts are %q and the last row is %d", read(), last.Number)
	}
}
