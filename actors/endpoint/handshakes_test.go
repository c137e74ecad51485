package endpoint

import (
	"bytes"
	"testing"
	"time"

	"dormouse/actors/conn"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

func (m *sessionModel) handshakeRecord() []byte {
	record, _, _ := m.store.Get(m.shard.ID, wire.ClassHandshakes, wire.EndpointKey(m.e.id), nil)
	return record
}

// newCountingDevice returns a registered DTLS device whose history has one handshake. That history has replaced a
// malformed record.
func newCountingDevice(t *testing.T) *sessionModel {
	m := newSessionModel(t, 1)
	m.store.Put(m.shard.ID, wire.ClassHandshakes, wire.EndpointKey(m.e.id), []byte("malformed"))
	m.handshake(m.peer, true, 0)
	m.say(coap.POST, "rd", "lwm2m=1.1", "lt=600")
	return m
}

func TestOnlyHandshakesWriteTheHandshakeHistory(t *testing.T) {
	m := newCountingDevice(t)
	first := m.handshakeRecord()
	if history, err := traffic.ParseHandshakeHistory(first); err != nil || !history.HasConnectionID() {
		t.Fatalf("%x, %v", first, err)
	}
	for range 4 {
		m.advance(5 * time.Minute)
		m.say(coap.POST, "rd/"+m.location())
	}
	if !bytes.Equal(m.handshakeRecord(), first) {
		t.Error("an Update has changed the record")
	}
	m.advance(5 * time.Minute)
	m.handshake(m.peer, false, 0)
	var fx Effects
	m.e.countHandshake(m.now, conn.ResumedHandshake, &fx)
	m.commit(&fx)

	history, err := traffic.ParseHandshakeHistory(m.handshakeRecord())
	want := traffic.HandshakeCounts{WakeUps: 6, WakeUpsWithFull: 2, Full: 2, Resumed: 1}
	if got := history.Count(traffic.Activity{}); err != nil || got != want || history.HasConnectionID() {
		t.Errorf("%+v, %v; want %+v without a Connection ID", history, err, want)
	}
}

func TestHandshakeHistoryEndsWithTheDevice(t *testing.T) {
	succeeds := func(_ []string, err error) {
		if err != nil {
			t.Error(err)
		}
	}
	for _, c := range []struct {
		event  Event
		isKept bool
	}{
		{&Remove{Reply: succeeds}, false},
		{&Release{Reply: succeeds}, false},
		{&DropCredentials{Reply: succeeds}, true},
		{&Move{Tenant: "north", Reply: func(err error) { succeeds(nil, err) }}, true},
	} {
		m := newCountingDevice(t)
		m.handle(c.event)
		if isKept := m.store.Count(wire.ClassHandshakes) == 1; isKept != c.isKept {
			t.Errorf("after %T, the record is kept: %t", c.event, isKept)
		}
	}
}

func TestAnAbandonedHandshakeDoesNotEndANewerSession(t *testing.T) {
	for name, c := range map[string]struct {
		currentAge, age      time.Duration // at the end of each handshake; the second ends 10 seconds after the first
		isClosed, isAccepted bool
	}{
		"abandoned":                        {0, 20 * time.Second, false, false},
		"abandoned for a slow one":         {5 * time.Second, 20 * time.Second, false, false},
		"slow":                             {0, 8 * time.Second, false, true},
		"begun at about the same time":     {0, 10500 * time.Millisecond, false, true},
		"abandoned for one that is closed": {0, 20 * time.Second, true, false},
		"the current one was abandoned":    {30 * time.Second, 20 * time.Second, false, true},
	} {
		for _, isReloaded := range []bool{false, true} {
			m := newCountingDevice(t)
			m.advance(time.Minute)
			m.slowHandshake(m.peer, true, 0, c.currentAge)
			current := m.device
			m.advance(10 * time.Second)
			if c.isClosed {
				var fx Effects
				m.e.conn().Close(m.now, "test", &fx)
				m.commit(&fx)
			}
			if isReloaded {
				m.e.connection = conn.State{}
			}
			m.slowHandshake("192.0.2.99:5684", true, 0, c.age)
			if isAccepted := m.device != current; isAccepted != c.isAccepted {
				t.Errorf("%s, reloaded %v: accepted is %v", name, isReloaded, isAccepted)
			}
		}
	}
}
