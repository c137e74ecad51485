package history_test

import (
	"encoding/hex"
	"errors"
	"reflect"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

func TestACutoffKeepsItsBytes(t *testing.T) {
	c := history.Cutoff{
		Endpoint: "m", Until: time.UnixMilli(1), Erased: time.UnixMilli(2), IsUnfinished: true, Discarded: 3,
		Former: []history.FormerTenant{{Tenant: "a", Left: time.UnixMilli(4), Until: time.UnixMilli(1)}},
	}
	record := c.Append(nil)
	if got := hex.EncodeToString(record); got != "0101016d02040301610802" {
		t.Errorf("the record is %s", got)
	}
	if got, err := history.ParseCutoff(record); err != nil || !reflect.DeepEqual(got, c) {
		t.Errorf("read %+v, %v", got, err)
	}
	const withoutMoves = 7
	for n := range record {
		if _, err := history.ParseCutoff(record[:n]); err == nil && n != withoutMoves {
			t.Errorf("%d bytes were accepted", n)
		}
	}
}

func FuzzParseCutoff(f *testing.F) {
	f.Add([]byte("\x01\x01\x01m\x02\x04\x03\x01a\x08\x02"))
	f.Fuzz(func(t *testing.T, record []byte) {
		c, err := history.ParseCutoff(record)
		if again, _ := history.ParseCutoff(c.Append(nil)); err == nil && !reflect.DeepEqual(again.Append(nil), c.Append(nil)) {
			t.Errorf("%+v became %+v", c, again)
		}
	})
}

func TestAnErasureReachesFormerTenants(t *testing.T) {
	at := time.UnixMilli
	for name, test := range map[string]struct{ created, want int64 }{
		"the device has moved":               {created: 5, want: 30},
		"the name was used again after that": {created: 20, want: 10},
	} {
		var c history.Cutoff
		c.Inherit(at(10), "a", &history.Cutoff{Until: at(7)})
		c.Begin(at(40), at(30), at(test.created))
		c.Begin(at(41), at(8), at(test.created))
		if !c.Until.Equal(at(30)) || !c.Former[0].Until.Equal(at(test.want)) {
			t.Errorf("%s: %+v", name, c)
		}
	}
}

func TestARecorderRejectsAndCountsErasedData(t *testing.T) {
	const device, until = 7, 1_700_000_000_000
	store := new(storetest.Store)
	var b wire.Batch
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must((&history.Keeper{State: store}).PutCutoff("a", device, &history.Cutoff{Until: time.UnixMilli(until)}, &b))
	store.Apply(0, &b)
	shape := series.Shape{Type: "t", Series: []series.Series{{Fragment: "f", Name: "x"}, {Fragment: "f", Name: "y"}}}
	for tenant, want := range map[string]error{"a": history.ErrErased, "b": nil} {
		b.Reset()
		r, err := (&history.Keeper{State: store}).Open(tenant, device, &b)
		must(err)
		for ms, want := range map[int64]error{until - 1: want, until: nil} {
			at := time.UnixMilli(ms)
			_, _, ofMeasurement := r.Measure(&history.Measurement{Shape: shape, Time: at, Values: make([]series.Number, 2)}, &b)
			_, _, ofEvent := r.Happened(at, false, &series.Event{}, &b)
			_, _, ofAlarm := r.Raise(at, false, &series.Alarm{Status: series.Cleared, Severity: series.Major}, &b)
			for _, err := range []error{ofMeasurement, ofEvent, ofAlarm} {
				if !errors.Is(err, want) {
					t.Errorf("tenant %s at %d: %v, want %v", tenant, ms, err, want)
				}
			}
		}
		store.Apply(0, &b)
	}
	c, err := history.ReadCutoff(store, 0, "a", device)
	if err != nil || c.Discarded != 4 {
		t.Errorf("%d readings were counted: %v", c.Discarded, err)
	}
}
