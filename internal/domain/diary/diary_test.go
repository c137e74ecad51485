package diary

import (
	"bytes"
	"encoding/hex"
	"slices"
	"testing"
	"time"
)

var monday = time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)

func hour(n int) time.Time { return monday.Add(time.Duration(n) * time.Hour) }

func rejection(at time.Time, cause string) Tally {
	t := Once(Rejection, at)
	t.Cause = cause
	return t
}

func sampleDevice() Device {
	var d Device
	d.AddHeard(hour(1))
	d.AddHeard(hour(47))
	d.Tallies.Add(Once(Register, hour(1)))
	d.Tallies.Add(rejection(hour(30), "wrong_key"))
	d.Tallies.Add(rejection(hour(26), "wrong_key"))
	return d
}

func TestDeviceRecord(t *testing.T) {
	const want = "010002acc50200000202800000" + "05a0bcd7b30d01" + "01a0fe0a02c07009" + "77726f6e675f6b6579"
	d := sampleDevice()
	record := d.Append(nil)
	if got := hex.EncodeToString(record); got != want {
		t.Errorf("the record is %s, want %s", got, want)
	}
	parsed, err := ParseDevice(record)
	if err != nil || !bytes.Equal(parsed.Append(nil), record) || !parsed.Tallies[1].Last.Equal(hour(30)) {
		t.Errorf("parsed as %+v, %v", parsed, err)
	}
	for n := range record {
		cut, err := ParseDevice(record[:n])
		if err == nil && len(cut.Tallies) == len(d.Tallies) {
			t.Errorf("the first %d bytes pass for the whole record", n)
		}
	}
}

func FuzzRecords(f *testing.F) {
	d := sampleDevice()
	f.Add(d.Append(nil))
	f.Add((&Shard{Since: monday, Periods: []Period{{Outage, hour(1), hour(2)}}}).Append(nil))
	f.Fuzz(func(t *testing.T, record []byte) {
		if d, err := ParseDevice(record); err == nil {
			again, err := ParseDevice(d.Append(nil))
			if err != nil || !bytes.Equal(again.Append(nil), d.Append(nil)) {
				t.Errorf("a device's diary changes from %+v to %+v: %v", d, again, err)
			}
		}
		if s, err := ParseShard(record); err == nil {
			again, err := ParseShard(s.Append(nil))
			if err != nil || !slices.Equal(again.Periods, s.Periods) {
				t.Errorf("a shard's diary changes from %+v to %+v: %v", s, again, err)
			}
		}
	})
}

// The device makes a handshake and registers at each of its four daily wake-ups, and misses a request every day.
func TestAnOrdinaryDiaryStaysBelowOneKilobyte(t *testing.T) {
	var d Device
	now := monday
	for n := range 400 * 4 {
		now = hour(6 * n)
		d.AddHeard(now)
		d.Tallies.Add(Once(FullHandshake, now))
		d.Tallies.Add(Once(Register, now.Add(time.Second)))
		if n%4 == 2 {
			d.Tallies.Add(Once(UnansweredRequest, now.Add(time.Minute)))
		}
		d.Expire(now)
		if size := len(d.Append(nil)); size > 900 {
			t.Fatalf("the record has %d bytes on day %d", size, n/4)
		}
	}
	if covered := now.Sub(d.HeardHours()[0]); covered < Retention || now.Sub(d.Since) < Retention {
		t.Errorf("the diary covers %v, since %v", covered, d.Since)
	}
}

func TestRejectionsDisplaceNothing(t *testing.T) {
	d := sampleDevice()
	for n := range 10000 {
		d.Tallies.Add(rejection(hour(24).Add(time.Duration(n)*time.Second), "wrong_key"))
	}
	if len(d.Tallies) != 2 || d.Tallies[0].Kind != Register || d.Tallies[1].Count != 10002 {
		t.Errorf("the tallies are %+v", d.Tallies)
	}
}

func TestTrimBefore(t *testing.T) {
	for _, c := range []struct {
		before, since  time.Time
		hours, tallies int
	}{
		{hour(1), hour(1), 2, 2},
		{hour(1).Add(time.Second), hour(1).Add(time.Second), 1, 1},
		{hour(27), hour(30), 1, 0}, // the rejections cannot be divided
		{hour(48), hour(48), 0, 0},
	} {
		d := sampleDevice()
		d.TrimBefore(c.before)
		d.AddHeard(c.before.Add(-time.Second)) // a contact record must not bring it back
		if !d.Since.Equal(c.since) || len(d.HeardHours()) != c.hours || len(d.Tallies) != c.tallies {
			t.Errorf("trimmed before %v: %+v", c.before, d)
		}
	}
}

func TestExpireRemovesWhatAWrongClockHasRecorded(t *testing.T) {
	d := sampleDevice()
	d.AddHeard(monday.AddDate(10, 0, 0))
	d.Tallies.Add(Once(Register, monday.AddDate(10, 0, 0)))
	d.Expire(hour(48))
	if want := sampleDevice(); !bytes.Equal(d.Append(nil), want.Append(nil)) {
		t.Errorf("the diary is %+v", d)
	}
}

func TestPeriods(t *testing.T) {
	s := Shard{Since: monday}
	s.Add(Period{Outage, hour(1), hour(2)})
	s.Add(Period{Outage, hour(1), hour(3)})
	s.AddMergedOutages(hour(3))
	s.AddMergedOutages(hour(9))
	for n := range 700 {
		s.Add(Period{UncountedRejections, hour(10 + n), hour(10 + n)})
	}
	want := []Period{{Outage, hour(1), hour(3)}, {UnknownOutages, hour(3), hour(9)}, {UncountedRejections, hour(10), hour(709)}}
	if !slices.Equal(s.Periods, want) || !s.Since.Equal(monday) {
		t.Fatalf("the diary is %+v", s)
	}
	for n := range MaxPeriods {
		s.Add(Period{Outage, hour(10 + 2*n), hour(11 + 2*n)})
	}
	if len(s.Periods) != MaxPeriods+2 || !s.Since.Equal(hour(3)) {
		t.Errorf("after too many outages, there are %d periods since %v", len(s.Periods), s.Since)
	}
}
