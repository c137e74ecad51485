package endpoint

import (
	"encoding/binary"
	"testing"
	"time"

	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// finishedHandshake is what the node of a handshake holds until the endpoint has committed the session.
type finishedHandshake struct {
	w           *world
	established session.Established
	event       Establish // without Session and Reply
	device      *secured
}

// newHandshake returns a handshake with new keys from the world's current address.
func (w *world) newHandshake(master [48]byte, hasCID bool) *finishedHandshake {
	w.start()
	w.sessions++
	h := &finishedHandshake{w: w, device: &secured{next: 1}, event: Establish{Path: pathTo(w.peer)}}
	e := &h.established
	*e = session.Established{Secrets: dtlsrec.Secrets{Suite: dtlsrec.CCM8, Master: master[:]}, Sent: 1, Window: dtlsrec.FullWindow(0)}
	binary.BigEndian.PutUint32(e.Secrets.ServerRandom[:], uint32(w.sessions))
	if hasCID {
		e.Local, e.HasLocal = w.env.Key.NewCID(2, uint32(w.sessions)), true
		e.Peer, h.device.local, h.device.own = []byte{7}, e.Local[:], 1
	}
	var err error
	if h.device.cipher, err = dtlsrec.NewCipher(e.Secrets, false); err != nil {
		w.t.Fatal(err)
	}
	return h
}

// fullHandshake returns a full handshake with the current credentials, in which the device was given a session ID.
func (w *world) fullHandshake(wantsToResume, hasCID bool) *finishedHandshake {
	var master [48]byte
	binary.BigEndian.PutUint32(master[:], uint32(w.sessions+1))
	h := w.newHandshake(master, hasCID)
	c, _, _ := w.e.credentials()
	r := &session.Resumption{
		ID: w.env.Key.NewSessionID(1, [12]byte(master[:])), Master: master, Suite: dtlsrec.CCM8, Serial: c.Serial, Created: w.now,
	}
	if c.Mode == "" {
		r.Identity = c.Identity
	} else {
		r.Proof = []byte("certificate")
	}
	h.use(r)
	h.event.WantsToResume = wantsToResume
	return h
}

// resumedHandshake returns a handshake that resumes the stored session.
func (w *world) resumedHandshake(hasCID bool) *finishedHandshake {
	w.t.Helper()
	r := w.resumable()
	if r == nil {
		w.t.Fatalf("no session can be resumed after\n%s", w.out.String())
	}
	h := w.newHandshake(r.Master, hasCID)
	h.use(r)
	h.event.IsResumed = true
	return h
}

func (h *finishedHandshake) use(r *session.Resumption) {
	h.established.Identity, h.established.Proof, h.event.Serial, h.event.Resumption = r.Identity, r.Proof, r.Serial, r
}

// post gives a new copy of the session to the endpoint. The result is ErrClosed if the reply is lost.
func (h *finishedHandshake) post() (result error) {
	ev, result := h.event, ErrClosed
	var err error
	if ev.Session, err = session.New(h.established); err != nil {
		h.w.t.Fatal(err)
	}
	ev.Reply = func(err error) { result = err }
	h.w.handle(&ev)
	if result == nil {
		h.w.device = h.device
	}
	return result
}

// commit is post for a handshake that must succeed.
func (h *finishedHandshake) commit() *finishedHandshake {
	h.w.t.Helper()
	if err := h.post(); err != nil {
		h.w.t.Fatalf("the session is rejected: %v", err)
	}
	return h
}

// resumable returns the stored resumable session, or nil.
func (w *world) resumable() *session.Resumption {
	id := w.env.Key.Endpoint(testName)
	record, found, _ := w.store.Get(w.env.Shards.Of(id), wire.ClassResumption, wire.EndpointKey(id), nil)
	if !found {
		return nil
	}
	r, err := OpenResumption(w.env.Seal, id, record)
	if err != nil {
		w.t.Fatal(err)
	}
	return r
}

// newResumingClient returns a registered device that has a resumable session, and an observation of 40000/0/1.
func newResumingClient(t *testing.T, parameters string) *dtlsClient {
	c := newDTLSClient(t, observedFirst, parameters)
	c.fullHandshake(true, false).commit()
	c.say(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=3600&%s payload=</>;ct=110,</40000/0>`, parameters)
	c.serve()
	c.observes = nil
	return c
}

// outputOf returns what the world prints while f runs.
func (w *world) outputOf(f func()) string {
	w.out.Reset()
	f()
	return w.out.String()
}

// signpostsOf returns the changes of signposts that the events of f ask for: true for set, and false for cleared.
func signpostsOf(f func()) map[wire.Sign]bool {
	changes, handle := map[wire.Sign]bool{}, handleEvent
	defer func() { handleEvent = handle }()
	handleEvent = func(e *Endpoint, now time.Time, ev Event, fx *Effects) {
		handle(e, now, ev, fx)
		for _, s := range fx.Signposts {
			changes[s.Sign] = !s.Clear
		}
	}
	f()
	return changes
}
