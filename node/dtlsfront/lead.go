package dtlsfront

import (
	"bytes"
	"crypto/rand"
	"errors"
	"time"

	"dormouse/codec/dtlsrec"
)

var (
	errReplaced = errors.New("dtlsfront: the client began anew")
	errClosed   = errors.New("dtlsfront: closed")
	errTimedOut = errors.New("dtlsfront: not done in time")
	errAlert    = errors.New("dtlsfront: the client gave up")
)

// greet answers the ClientHello.
func (f *Front) greet(r *running, c *clientHello) {
	h := &hellos{client: c}
	rand.Read(h.random[:]) // never fails
	if c.hasCID && f.o.NewCID != nil && (f.o.Stays == nil || !f.o.Stays(r.path)) {
		cid := f.o.NewCID()
		h.cid = cid[:]
	}
	f.mu.Lock()
	if r.dropped {
		f.mu.Unlock()
		return
	}
	r.stage, r.hellos, r.cid = talking, h, h.cid
	flight := r.stamp(h.flight())
	f.mu.Unlock()
	f.o.Send(r.path, flight)
}

// verify checks the client's last flight, and has the session stored. Nobody changes what
// it reads of r while r is verifying.
func (f *Front) verify(r *running) {
	a, err := r.hellos.agree(f.key(r, r.identity), r.keyMessage, r.sealed)
	if err != nil {
		f.fail(r, err)
		return
	}
	if f.o.Audit != nil {
		f.o.Audit(a.secrets.KeyBlock, 1, 0, a.finished)
	}
	f.mu.Lock()
	if r.dropped {
		f.mu.Unlock()
		return
	}
	r.stage, r.cipher, r.final = committing, a.cipher, r.stamp(a.flight())
	e := Established{
		Path: r.path, Identity: r.identity, Endpoint: r.credential.Endpoint, Serial: r.credential.Serial, Secrets: a.secrets,
		HasCID: r.cid != nil, PeerCID: r.hellos.peerCID(), NextSequence: 1, ReceivedSequence: a.received,
	}
	copy(e.LocalCID[:], r.cid)
	f.mu.Unlock()
	f.o.Commit(e, func(err error) { f.committed(r, err) })
}

// key is the PSK of an identity, or one that nobody has. Both are made in any
// case, so that neither takes longer.
func (f *Front) key(r *running, identity []byte) []byte {
	c, known := f.o.PSK(r.path, identity)
	nobodys := f.secrets.nobodysKey(identity)
	if !known || len(c.Key) == 0 {
		c, known = Credential{Key: nobodys}, false
	}
	key := c.Key
	c.Key = nil // a handshake that waits for its commit need not keep it
	f.mu.Lock()
	defer f.mu.Unlock()
	r.credential, r.unknown = c, !known
	return key
}

// repeat answers the same ClientHello again; record is its number. If the
// session is there already, the client has moved on: nothing.
func (r *running) repeat(record uint64) []byte {
	if r.stage != talking {
		return nil
	}
	r.next = max(r.next, record)
	return r.stamp(r.hellos.flight())
}

// receive takes what a client sends after its ClientHello, and returns what is
// to be sent. An error ends the handshake. The client's ChangeCipherSpec is not waited
// for: it tells nothing that a record of the next epoch does not.
func (r *running) receive(datagram []byte) (answer []byte, err error) {
	for len(datagram) > 0 && err == nil {
		h, fragment, rest, malformed := dtlsrec.ParseHeader(datagram, len(r.cid))
		if malformed != nil {
			break
		}
		record := datagram[:len(datagram)-len(rest)]
		datagram = rest
		switch {
		case h.Epoch != 0 && r.owns(h):
			if again := r.receiveSealed(h, fragment, record); again != nil {
				answer = again
			}
		case h.Epoch == 0 && h.Type == dtlsrec.TypeAlert:
			if a, malformed := dtlsrec.ParseAlert(fragment); malformed == nil && a.Ends() {
				err = errAlert
			}
		case h.Epoch == 0 && h.Type == dtlsrec.TypeHandshake && r.stage == talking:
			err = r.receiveKey(fragment)
		}
	}
	return answer, err
}

// receiveKey takes the fragments of a ClientKeyExchange that a record has.
func (r *running) receiveKey(record []byte) (err error) {
	for len(record) > 0 && r.keyMessage == nil {
		m, body, rest, malformed := dtlsrec.ParseHandshake(record)
		if malformed != nil {
			break
		}
		if record, r.keyMessage = rest, r.key.add(m, body); r.keyMessage != nil {
			r.identity, err = identityOf(r.keyMessage)
		}
	}
	return err
}

// receiveSealed takes a record of epoch 1: one is kept to be verified, and when the
// last flight has left, each that is a Finished is answered by it.
func (r *running) receiveSealed(h dtlsrec.Header, fragment, record []byte) (answer []byte) {
	if h.Type != dtlsrec.TypeHandshake && h.Type != dtlsrec.TypeCID {
		return nil
	}
	switch {
	case r.stage == finished:
		if _, t, err := r.cipher.Open(nil, h, fragment); err == nil && t == dtlsrec.TypeHandshake {
			return r.final
		}
	case r.stage == talking && (r.sealed == nil || r.keyMessage == nil):
		r.sealed = bytes.Clone(record)
	}
	return nil
}

// committed releases the last flight, unless it is too late.
func (f *Front) committed(r *running, err error) {
	f.mu.Lock()
	if r.dropped || r.stage != committing {
		f.mu.Unlock()
		return
	}
	now := time.Now()
	if err != nil {
		failed := f.giveUp(r, NotCommitted, err)
		alert := r.alert(dtlsrec.InternalError)
		f.mu.Unlock()
		f.o.Send(r.path, alert)
		f.o.Events.failed(*failed)
		return
	}
	done := Done{Path: r.path, Endpoint: r.credential.Endpoint, Suite: r.hellos.client.suite, CID: r.cid != nil, Took: now.Sub(r.since)}
	f.admission.end(r.prefix, now)
	f.keep(r)
	final := r.final
	f.mu.Unlock()
	f.o.Send(r.path, final)
	f.o.Events.done(done)
}
