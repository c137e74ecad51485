package series

import (
	"encoding/hex"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
)

func TestAnnouncedSection(t *testing.T) {
	a := &Alarm{Severity: Warning, Status: Active}
	plain := hex.EncodeToString(a.Append(nil))
	a.Announced = Announced{States: []AlarmState{{Critical, 1, "Hot", []byte("{}")}}, Parents: []ids.Object{7}}
	record := a.Append(nil)
	const golden = "0412" + "01" + "0101" + "03486f74" + "027b7d" + "0000000000000007"
	if got := strings.TrimPrefix(hex.EncodeToString(record), plain); got != golden {
		t.Errorf("the section is %s", got)
	}
	if _, parsed, _, err := ParseReport(Key{}, record); err != nil || !reflect.DeepEqual(parsed.Announced, a.Announced) {
		t.Errorf("%+v: %v", parsed, err)
	}
	for n := len(plain)/2 + 1; n < len(record); n++ {
		if _, _, _, err := ParseReport(Key{}, record[:n]); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
}

func TestEarliestSection(t *testing.T) {
	a := &Alarm{Severity: Warning, Status: Active, First: Key{Time: 2000}}
	plain := hex.EncodeToString(a.Append(nil))
	a.Earliest = 1000
	record := a.Append(nil)
	if got := strings.TrimPrefix(hex.EncodeToString(record), plain); got != "0502"+"e807" {
		t.Errorf("the section is %s", got)
	}
	if _, parsed, _, err := ParseReport(Key{}, record); err != nil || parsed.FirstOccurrence().UnixMilli() != 1000 {
		t.Errorf("%+v: %v", parsed, err)
	}
}

func TestRecurredSection(t *testing.T) {
	a := &Alarm{Severity: Warning, Status: Active}
	plain := hex.EncodeToString(a.Append(nil))
	a.Recurred = time.UnixMilli(1000)
	record := a.Append(nil)
	if got := strings.TrimPrefix(hex.EncodeToString(record), plain); got != "0602d00f" {
		t.Errorf("the section is %s", got)
	}
	if _, got, _, err := ParseReport(Key{}, record); err != nil || !got.Recurred.Equal(a.Recurred) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestAnEventKeepsItsArrivalApartFromItsCreation(t *testing.T) {
	e := &Event{Report: Report{Created: time.UnixMilli(5000)}}
	if !e.Arrival().Equal(e.Created) {
		t.Errorf("an event that has not waited arrived at %v", e.Arrival())
	}
	e.Arrived = time.UnixMilli(1000)
	got, _, _, err := ParseReport(Key{}, e.Append(nil))
	if err != nil || !got.Arrival().Equal(e.Arrived) || !got.Created.Equal(e.Created) {
		t.Errorf("got %+v, %v", got, err)
	}
}
