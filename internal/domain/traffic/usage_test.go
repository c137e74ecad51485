package traffic

import (
	"testing"
	"time"

	"dormouse/codec/wire"
)

func TestMonthsAdvance(t *testing.T) {
	december := MonthOf(time.Date(2027, 1, 1, 0, 30, 0, 0, time.FixedZone("", 3600)))
	if december.String() != "2026-12" || (december+1).String() != "2027-01" {
		t.Fatalf("the months are %v and %v", december, december+1)
	}
	for now, want := range map[Month][2]uint64{
		december: {2, 1}, december + 1: {0, 2}, december + 2: {0, 0}, december - 1: {1, 0}, december - 24: {2, 1},
	} {
		u := Usage{This: Counts{2}, Last: Counts{1}, Month: december}
		u.Advance(now)
		if got := [2]uint64{u.In(now)[0], u.In(now - 1)[0]}; got != want {
			t.Errorf("in %v, the two months have %v, want %v", now, got, want)
		}
	}
}

func TestCountsReturnToTheirMonthAfterAWrongClock(t *testing.T) {
	const january, february Month = 685, 686
	var u Usage
	u.Add(january, &Counts{1})
	u.Add(february, &Counts{10})
	u.Add(january, &Counts{100})
	if u.In(january)[0] != 101 || u.In(february)[0] != 10 {
		t.Errorf("got %+v", u)
	}
}

func TestFrameLength(t *testing.T) {
	for body, want := range map[int]int{0: 4, 12: 16, 13: 18, 268: 273, 269: 275, 65805: 65813} {
		if got := FrameLength(append([]byte{0x42, 0x45, 0, 1, 7, 7}, make([]byte, body)...)); got != want {
			t.Errorf("a body of %d bytes makes a frame of %d, want %d", body, got, want)
		}
	}
	if FrameLength([]byte{0x60, 0, 0, 1}) != 0 || FrameLength([]byte{0x50, 0xe4, 0, 1}) != 0 {
		t.Error("an empty ACK or a signal counts as a frame")
	}
}

func FuzzUsage(f *testing.F) {
	f.Add((&Usage{This: Counts{1 << 40, 0, 3}, Last: Counts{Retransmissions: 9}, Month: 685, RecordOverhead: 22}).Append(nil))
	parse := func(b []byte) (u Usage, err error) {
		fields := wire.NewFields(b)
		u.Parse(&fields)
		return u, fields.Err()
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		u, err := parse(b)
		if err != nil {
			return
		}
		stored := u.Append(nil)
		again, err := parse(stored)
		_, truncated := parse(stored[:len(stored)-1])
		if err != nil || again != u || truncated == nil {
			t.Errorf("%+v is read as %+v, %v", u, again, err)
		}
	})
}
