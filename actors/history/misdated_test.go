package history_test

import (
	"encoding/hex"
	"reflect"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/internal/domain/reading"
)

func misdated(until, from, to int64) history.Misdated {
	return history.Misdated{{Span: reading.Span{From: from, To: to}, Until: until}}
}

func TestACutoffWithMisdatedSpansKeepsItsBytes(t *testing.T) {
	c := history.Cutoff{Endpoint: "m", Until: time.UnixMilli(1), Erased: time.UnixMilli(2), Misdated: misdated(1, 3, 4)}
	record := c.Append(nil)
	if got := hex.EncodeToString(record); got != "0200016d02040001060802" {
		t.Errorf("the record is %s", got)
	}
	if got, err := history.ParseCutoff(record); err != nil || !reflect.DeepEqual(got, c) {
		t.Errorf("read %+v, %v", got, err)
	}
	for n := range record {
		if _, err := history.ParseCutoff(record[:n]); err == nil {
			t.Errorf("%d bytes were accepted", n)
		}
	}
}

func TestMisdatedSpansAreBoundedAndFollowAMove(t *testing.T) {
	const erasures = 3 * history.MaxMisdated
	var old, moved history.Cutoff
	for i := int64(1); i <= erasures; i++ {
		old.Misdated = old.Misdated.With(misdated(10*i, 10*i, 10*i+5))
	}
	for range 2 {
		moved.Inherit(time.UnixMilli(1000), "a", &old)
	}
	if len(old.Misdated) != history.MaxMisdated || !reflect.DeepEqual(moved.Misdated, old.Misdated) {
		t.Fatalf("the spans %v became %v", old.Misdated, moved.Misdated)
	}
	for i := int64(1); i <= erasures; i++ {
		if !moved.Misdated.Between(time.UnixMilli(10*i-1), time.UnixMilli(1000)).Covers(10 * i) {
			t.Errorf("the span of erasure %d is lost", i)
		}
	}
}
