package endpoint

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// playResumption is a story for the search for failing reads.
func playResumption(t *testing.T) {
	t.Run("record", TestWhenTheResumableSessionIsStored)
	t.Run("repetition", TestRepeatedEstablishKeepsTheSession)
	t.Run("end", TestEndOfResumability)
	t.Run("side session", TestResumedSideSession)
	t.Run("re-encryption", TestResumableSessionIsEncryptedAgain)
}

// In the mode auto, a handshake wants to resume if its hello has offered a session ID. In the mode always, each one does.
func TestWhenTheResumableSessionIsStored(t *testing.T) {
	c := newDTLSClient(t, `{}`, "lwm2m=1.1")
	if c.fullHandshake(false, false).commit(); c.resumable() != nil {
		t.Fatal("a device that has never offered a session ID has a record")
	}
	first, second := c.fullHandshake(true, false), c.fullHandshake(false, false)
	firstSign, secondSign := first.event.Resumption.Sign(), second.event.Resumption.Sign()
	signposts := signpostsOf(func() { first.commit() })
	if r := c.resumable(); r == nil || r.ID != first.event.Resumption.ID || !signposts[firstSign] {
		t.Fatalf("stored %+v, signposts %v", r, signposts)
	}
	signposts = signpostsOf(func() { second.commit() })
	isSet, isChanged := signposts[firstSign]
	if r := c.resumable(); r.ID != second.event.Resumption.ID || !signposts[secondSign] || isSet || !isChanged {
		t.Fatalf("the next full handshake leaves %+v, signposts %v", r, signposts)
	}
	c.resumedHandshake(false).commit()
	c.resumedHandshake(true).commit()
	if r := c.resumable(); r.ID != second.event.Resumption.ID || r.Turn != 2 || !r.Created.Equal(second.event.Resumption.Created) {
		t.Errorf("two resumptions leave %+v", r)
	}
}

func TestOnlyOneOfTwoConcurrentResumptionsIsCommitted(t *testing.T) {
	c := newResumingClient(t, "lwm2m=1.1")
	slow := c.resumedHandshake(false)
	c.resumedHandshake(false).commit()
	if err := slow.post(); !errors.Is(err, ErrCredentials) {
		t.Errorf("the slower handshake: %v", err)
	}
	c.wantWorkingSession()
}

// A device may resume again before its last handshake has been committed.
func TestTheLaterOfTwoOverlappingResumptionsWins(t *testing.T) {
	for _, isInOrder := range []bool{true, false} {
		c := newResumingClient(t, "lwm2m=1.1")
		earlier, later := c.resumedHandshake(false), c.resumedHandshake(false)
		earlier.event.Resumption.TakeTurn(c.now)
		later.event.Resumption.TakeTurn(c.now.Add(time.Millisecond))
		if isInOrder {
			earlier.commit()
		}
		later.commit()
		if err := earlier.post(); !errors.Is(err, ErrCredentials) {
			t.Errorf("in order: %t; the earlier handshake afterwards: %v", isInOrder, err)
		}
		c.wantWorkingSession()
	}
}

func (c *dtlsClient) wantWorkingSession() {
	c.t.Helper()
	if c.step("update"); !strings.Contains(c.out.String(), "send ACK 2.04") || strings.Contains(c.out.String(), "AUDIT") {
		c.t.Errorf("an Update leads to\n%s", c.out.String())
	}
}

func TestRepeatedEstablishKeepsTheSession(t *testing.T) {
	for _, isResumed := range []bool{false, true} {
		c := newResumingClient(t, "lwm2m=1.1")
		h := c.fullHandshake(true, true)
		if isResumed {
			h = c.resumedHandshake(true)
		}
		h.commit()
		c.wantWorkingSession()
		c.e = nil
		signposts := signpostsOf(func() { h.commit() })
		if !signposts[wire.CIDSign(h.established.Local)] || signposts[h.event.Resumption.Sign()] == isResumed {
			t.Errorf("resumed: %t; the repetition sets the signposts %v", isResumed, signposts)
		}
		if out := c.outputOf(func() { c.deliver(c.peer, h.device.sent[0]) }); strings.Contains(out, "send") {
			t.Errorf("resumed: %t; a replay is answered:\n%s", isResumed, out)
		}
		c.wantWorkingSession()

		c.resumedHandshake(true).commit()
		if err := h.post(); !errors.Is(err, ErrCredentials) {
			t.Errorf("resumed: %t; a repetition after the next resumption: %v", isResumed, err)
		}
		c.wantWorkingSession()
	}
}

func TestStoredResponsesSurviveOnlyAResumption(t *testing.T) {
	for _, isResumed := range []bool{false, true} {
		c := newResumingClient(t, "lwm2m=1.1")
		c.step("send /40000/0/1=5")
		stored := c.store.Count(wire.ClassMeasurement)
		if c.peer = "192.0.2.9:1"; isResumed {
			c.resumedHandshake(false).commit()
		} else {
			c.fullHandshake(true, false).commit()
		}
		c.e, c.now = nil, c.now.Add(time.Second)
		c.mid-- // the device retransmits
		c.step("send /40000/0/1=5")
		isStoredAgain := c.store.Count(wire.ClassMeasurement) > stored
		if !strings.Contains(c.out.String(), "send ACK 2.04") || isStoredAgain == isResumed {
			t.Errorf("resumed: %t; the retransmission leads to\n%s", isResumed, c.out.String())
		}
	}
}

func TestRequestsWaitForTwoSecondsAfterAResumption(t *testing.T) {
	const read = "send CON GET"
	wakeUp := func() *dtlsClient {
		c := newResumingClient(t, "lwm2m=1.1&Q")
		c.play("wait 10m; submit read /40000/0/2")
		if out := c.outputOf(func() { c.resumedHandshake(false).commit() }); strings.Contains(out, read) {
			t.Fatalf("the request leaves at once:\n%s", out)
		}
		return c
	}
	c := wakeUp()
	if out := c.outputOf(func() { c.advance(reconnectPause - time.Millisecond) }); strings.Contains(out, read) {
		t.Errorf("the request leaves during the pause:\n%s", out)
	}
	if out := c.outputOf(func() { c.advance(time.Millisecond) }); !strings.Contains(out, read) {
		t.Errorf("the request does not leave after the pause:\n%s", out)
	}
	c = wakeUp()
	if c.step("update"); !strings.Contains(c.out.String(), read) {
		t.Errorf("a message does not end the pause:\n%s", c.out.String())
	}
}

func TestResumptionRenewsNoObservation(t *testing.T) {
	for _, parameters := range []string{"lwm2m=1.1", "lwm2m=1.1&Q"} {
		c := newResumingClient(t, parameters)
		for _, steps := range []string{"wait 10m", "update; wait 10m", "notify 40000/0/1; wait 10m"} {
			c.resumedHandshake(false).commit()
			c.play(steps + "; observes → end; state → OBSERVED")
		}
		c.fullHandshake(true, false).commit()
		c.play("update; wait 5s; observes → 40000/0/1 end")
	}
}

func TestResumedSideSession(t *testing.T) {
	begin := func() (*pullWorld, *clientSession) {
		w := newPullWorld(t)
		w.peer = w.first.peer
		w.first.secured = w.fullHandshake(true, true).commit().device
		w.e.firmware().Job().Stage = firmware.Pull
		w.peer = "192.0.2.9:1"
		h := w.resumedHandshake(true).commit()
		side := &clientSession{h.device, w.peer}
		w.say(side, getBlock, "2.05")
		h.commit() // a repetition, which must not restart the session's numbers
		w.e = nil
		w.say(side, getBlock, "2.05")
		w.say(w.first, unknownPath, "4.04")
		return w, side
	}
	w, side := begin()
	w.say(side, newRegister, "2.01")
	if w.say(w.first, unknownPath, ""); w.sidesAreStored() || w.resumable().Turn != 1 {
		t.Errorf("after the side session has become the main one, %+v is resumable", w.resumable())
	}

	w, side = begin()
	if w.deliver(side.peer, side.alert(dtlsrec.Warning, dtlsrec.CloseNotify)); w.sidesAreStored() || w.resumable() == nil {
		t.Error("a close_notify must end the side session, and keep it resumable")
	}
	w, side = begin()
	if w.deliver(side.peer, side.alert(dtlsrec.Fatal, dtlsrec.InternalError)); w.resumable() != nil {
		t.Error("the session can be resumed after a fatal alert")
	}
	w.say(w.first, unknownPath, "4.04")
}

func (d *secured) alert(level dtlsrec.AlertLevel, description dtlsrec.AlertDescription) []byte {
	return d.seal(dtlsrec.TypeAlert, dtlsrec.Alert{Level: level, Description: description}.Append(nil))
}

func TestResumableSessionIsEncryptedAgain(t *testing.T) {
	c := newResumingClient(t, "lwm2m=1.1")
	h, key := c.resumedHandshake(false), wire.EndpointKey(c.e.id)
	c.command("rotate", "")
	record, _, _ := c.store.Get(c.shard.ID, wire.ClassResumption, key, nil)
	parts, err := Sealed(wire.ClassResumption, record)
	if err != nil || len(parts) != 1 || !c.env.Seal.Current(parts[0]) {
		t.Fatalf("%x is not encrypted with the new key: %v", record, err)
	}
	h.commit()
	c.wantWorkingSession()

	c.store.Put(c.shard.ID, wire.ClassResumption, key, []byte("damaged"))
	if c.command("rotate", ""); c.store.Count(wire.ClassResumption) != 0 {
		t.Error("a record that cannot be decrypted is kept")
	}
}

func TestEndOfResumability(t *testing.T) {
	expectSuccess := func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
	withIdentities := func(_ []string, err error) { expectSuccess(err) }
	send := func(ev Event) func(*world) { return func(w *world) { w.handle(ev) } }
	alert := func(level dtlsrec.AlertLevel, d dtlsrec.AlertDescription) func(*world) {
		return func(w *world) { w.deliver(w.peer, w.device.alert(level, d)) }
	}
	closeNotify := alert(dtlsrec.Warning, dtlsrec.CloseNotify)
	ends := map[string]func(*world){
		"key removal": send(&DropCredentials{Reply: withIdentities}),
		"key replacement": send(&SetCredentials{
			Endpoint: testName, Identity: "psk-1", Key: []byte{9}, Replace: true, Reply: withIdentities}),
		"suspension":  send(&Suspend{Suspended: true, Reply: expectSuccess}),
		"removal":     send(&Remove{Reply: withIdentities}),
		"tenant move": send(&Move{Tenant: "north", Reply: expectSuccess}),
	}
	for name, end := range ends {
		t.Run(name, func(t *testing.T) { newResumingClient(t, "lwm2m=1.1").wantEndOfResumability(end) })
		t.Run(name+" after a close_notify", func(t *testing.T) {
			c := newResumingClient(t, "lwm2m=1.1")
			closeNotify(c.world)
			c.wantEndOfResumability(end)
		})
	}
	t.Run("fatal alert", func(t *testing.T) {
		newResumingClient(t, "lwm2m=1.1").wantEndOfResumability(alert(dtlsrec.Fatal, dtlsrec.InternalError))
	})
	t.Run("tenant move before the first Register", func(t *testing.T) {
		w := newWorld(t)
		w.handle(&SetCredentials{Endpoint: testName, Identity: "psk-1", Key: []byte{1}, Reply: withIdentities})
		w.fullHandshake(true, false).commit()
		w.wantEndOfResumability(ends["tenant move"])
	})
	t.Run("rejected certificate", func(t *testing.T) {
		w := newWorld(t)
		w.handle(&Announce{Device: provision.Device{Endpoint: testName, Mode: provision.X509}, Serial: 1, Reply: withIdentities})
		w.fullHandshake(true, false).commit()
		w.env.CheckProof = func(time.Time, []byte) (string, error) { return WhyRevoked, nil }
		w.wantEndOfResumability(func(w *world) {
			w.deliver(w.peer, w.device.seal(dtlsrec.TypeApplicationData, []byte{0x40, 0, 0, 1}))
		})
	})
	t.Run("a close_notify is no end", func(t *testing.T) {
		c := newResumingClient(t, "lwm2m=1.1")
		if closeNotify(c.world); c.e.at.Session != nil {
			t.Fatal("the session has not ended")
		}
		c.resumedHandshake(false).commit()
		c.wantWorkingSession()
	})
}

// wantEndOfResumability checks that end deletes the record and its signpost, and stops a handshake that is under way.
func (w *world) wantEndOfResumability(end func(*world)) {
	w.t.Helper()
	underWay := w.resumedHandshake(false)
	w.e = nil
	isSet, isChanged := signpostsOf(func() { end(w) })[underWay.event.Resumption.Sign()]
	if w.resumable() != nil || isSet || !isChanged {
		w.t.Errorf("the record or its signpost remains after\n%s", w.out.String())
	}
	if w.e = nil; underWay.post() == nil {
		w.t.Error("a handshake that was under way is committed")
	}
}
