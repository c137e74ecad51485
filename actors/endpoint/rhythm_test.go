package endpoint

import (
	"fmt"
	"testing"
	"time"

	"dormouse/internal/domain/checkin"
)

// stands is the device as its record says.
func (w *world) stands() checkin.View {
	w.t.Helper()
	w.e = nil // it sleeps
	w.start()
	facts := w.e.at.Rhythm(w.env.Settings(), w.shard.Served.Outages)
	return checkin.At(&facts, w.now)
}

// TestRhythm: a device that wakes up every 4 h, and says several things then, is known by
// that after three times; the rest follows from its record.
func TestRhythm(t *testing.T) {
	w := newWorld(t)
	mid := 0
	says := func(what string) {
		mid++
		w.receive(w.peer, fmt.Sprintf("CON POST mid=%d token=a1 path=rd%s", mid, what))
	}
	says(" query=ep=urn:dev:1&lt=86400&lwm2m=1.1&b=U&Q payload=</3/0>")
	if v := w.stands(); v.State != checkin.Awake || v.Regular || v.Usual != 24*time.Hour {
		t.Errorf("after its Register: %+v", v)
	}
	for range 3 {
		w.advance(4*time.Hour - 10*time.Second)
		says("/$loc")
		w.advance(10 * time.Second)
		says("/$loc")
	}
	last := w.now.Add(-10 * time.Second)
	w.advance(time.Hour)
	if v := w.stands(); v.State != checkin.Asleep || !v.Regular || v.Next.Sub(last).Round(time.Minute) != 4*time.Hour {
		t.Errorf("asleep: %+v", v)
	}
	w.advance(4 * time.Hour)
	if v := w.stands(); v.State != checkin.Late {
		t.Errorf("late: %+v", v)
	}
	w.advance(24 * time.Hour)
	if v := w.stands(); v.State != checkin.Lost {
		t.Errorf("lost: %+v", v)
	}
	says(" query=ep=urn:dev:1&lt=86400&lwm2m=1.1&b=U&Q payload=</3/0>")
	if v := w.stands(); v.State != checkin.Awake || !v.Regular {
		t.Errorf("back: %+v", v)
	}
	w.receive(w.peer, "CON DELETE mid=900 token=a1 path=rd/$loc")
	w.advance(1000 * time.Hour)
	if v := w.stands(); v.State != checkin.SignedOff {
		t.Errorf("signed off: %+v", v)
	}
}

// A contact record of format level 1 has no beats, so the lifetime counts.
func TestNoBeatsYet(t *testing.T) {
	w := newWorld(t)
	w.receive(w.peer, "CON POST mid=1 token=a1 path=rd query=ep=urn:dev:1&lt=600&lwm2m=1.1 payload=</3/0>")
	w.rewriteContact(func(c *Contact) { c.Beats = checkin.Beats{} })
	if v := w.stands(); v.State != checkin.AlwaysOn || v.Usual != 10*time.Minute || !w.e.at.Beats.IsZero() {
		t.Errorf("%+v", v)
	}
}

// TestBeatsAreSmall: they cost an Update 16 bytes at most.
func TestBeatsAreSmall(t *testing.T) {
	c := Contact{LastContact: at, LastUpdate: at, Registered: true, Lifetime: 86400}
	before := len(c.Append(nil))
	c.Beats = busyBeats()
	if after := len(c.Append(nil)); after > before+16 {
		t.Errorf("the record has %d bytes, %d before", after, before)
	}
}

// busyBeats are those of a device that has spoken for hours without a break, after others.
func busyBeats() (b checkin.Beats) {
	last := at
	for i := range 400 {
		now := last.Add(time.Minute)
		if i < 6 {
			now = last.Add(7 * time.Hour)
		}
		b.Heard(last, now, 93*time.Second, 0)
		last = now
	}
	return b
}
