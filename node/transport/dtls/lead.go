package dtls

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/dtlsrec"
)

var (
	errReplaced = errors.New("the client started a new handshake")
	errClosed   = errors.New("DTLS handshake processing has been shut down")
	errTimedOut = errors.New("the handshake timed out")
)

// greet answers the ClientHello. It may look up a session or sign, and then blocks.
func (f *Front) greet(r *running, c *clientHello) {
	found, err := f.findResumable(r, c)
	if err != nil {
		f.fail(r, err)
		return
	}
	if found != nil {
		f.resume(r, c, found)
		return
	}
	h, err := f.answerHello(r, c)
	if err != nil {
		f.fail(r, err)
		return
	}
	f.mu.Lock()
	if r.dropped {
		f.mu.Unlock()
		return
	}
	r.stage, r.hellos, r.cid, r.flight, r.earlier = talking, h, h.cid, newClientFlight(h), nil
	datagrams := f.helloFlightLocked(r)
	f.mu.Unlock()
	f.sendAll(r, datagrams)
}

// answerHello makes our messages from ServerHello to ServerHelloDone.
func (f *Front) answerHello(r *running, c *clientHello) (*hellos, error) {
	h := &hellos{client: c, suite: r.suite}
	rand.Read(h.random[:]) // never fails
	h.cid = f.newCID(r, c)
	if f.issuesSessionIDs(r.path) {
		id := f.o.NewSessionID()
		h.sessionID = id[:]
	}
	if e := r.earlier; e != nil {
		h.random, h.sessionID = e.random, e.sessionID
		if h.cid != nil && e.cid != nil {
			h.cid = e.cid
		}
	}
	if c.limit.limit() > 0 {
		h.limit = c.limit
	}
	h.add(dtlsrec.ServerHello, h.serverHello())
	if h.suite.ECDSA() {
		own, err := f.o.Certificate(r.path, c.ecdsa.serverName)
		if err == nil && own == nil {
			return nil, errNoOffer
		}
		if err == nil {
			err = h.addECDSA(own)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: cannot load the server's certificate: %w", errInternal, err)
		}
	}
	h.add(dtlsrec.ServerHelloDone, nil)
	return h, nil
}

// newCID returns the Connection ID that the client's records must carry, or nil if it gets none.
func (f *Front) newCID(r *running, c *clientHello) []byte {
	if !c.hasCID || f.o.NewCID == nil || f.o.Stays != nil && f.o.Stays(r.path) {
		return nil
	}
	cid := f.o.NewCID()
	return cid[:]
}

func (f *Front) sendAll(r *running, datagrams [][]byte) {
	for _, d := range datagrams {
		if r.auditedKeys != nil {
			f.auditAbbreviated(r, d)
		}
		f.o.Send(r.path, d)
	}
}

// receive takes what a client sends after its ClientHello. again says that the client has not
// got our last flight. An error ends the handshake.
func (r *running) receive(datagram []byte, now time.Time) (again bool, err error) {
	for len(datagram) > 0 && err == nil {
		h, fragment, rest, malformed := dtlsrec.ParseHeader(datagram, len(r.cid))
		if malformed != nil {
			break
		}
		record := datagram[:len(datagram)-len(rest)]
		datagram = rest
		switch {
		case h.Epoch == 0:
			err = r.receivePlain(h.Type, fragment)
		case r.owns(h):
			again = r.receiveSealed(h, fragment, record) || again
		}
	}
	if again || r.stage == talking {
		r.heard = now
	}
	return again, err
}

// receivePlain takes a record of epoch 0.
func (r *running) receivePlain(t dtlsrec.ContentType, fragment []byte) (err error) {
	switch {
	case t == dtlsrec.TypeAlert:
		if a, malformed := dtlsrec.ParseAlert(fragment); malformed == nil && a.Ends() {
			return alertError(a.Description, r.suite)
		}
	case r.stage != talking:
	case t == dtlsrec.TypeChangeCipherSpec && string(fragment) == "\x01":
		r.flight.changed = true
	case t == dtlsrec.TypeHandshake:
		err = r.flight.addRecord(fragment)
		if m := r.flight.messages[0]; err == nil && m != nil && r.identity == nil && !r.suite.ECDSA() {
			r.identity, err = identityOf(m)
		}
	}
	return err
}

// receiveSealed takes a record of epoch 1. It is kept to be verified. Once the last flight has
// left, receiveSealed reports that the record is the client's Finished again.
func (r *running) receiveSealed(h dtlsrec.Header, fragment, record []byte) (again bool) {
	switch {
	case h.Type != dtlsrec.TypeHandshake && h.Type != dtlsrec.TypeCID:
	case r.stage == finished:
		_, t, err := r.last.cipher.Open(nil, h, fragment)
		return err == nil && t == dtlsrec.TypeHandshake
	case r.stage == talking || r.stage == verifying:
		r.flight.addSealed(record)
	}
	return false
}

// verify checks the client's last flight, and has the session stored. While r is verifying,
// nobody else uses r.check or changes the client's messages.
func (f *Front) verify(r *running) {
	proven, err := f.checkFinished(r)
	if proven {
		err = f.establish(r, r.check)
	}
	if err != nil && !f.postpone(r, verifying, err) {
		f.fail(r, err)
	}
}

// postpone reports that the error of a stage is transient. Then r waits for the client's last
// flight again. The front does not try by itself: the session of a client that has given up
// could replace its next one.
func (f *Front) postpone(r *running, at stage, err error) bool {
	if !f.o.Transient(err) {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if r.stage == at {
		r.stage, r.check, r.last = talking, nil, nil
	}
	return true
}

// checkFinished reports that the client's Finished is right. Without an error, false says
// that fragments of it are missing: r is talking again.
func (f *Front) checkFinished(r *running) (proven bool, err error) {
	if r.check == nil {
		if r.check, err = f.newFinishedCheck(r); err != nil {
			return false, err
		}
	}
	for records := f.takeSealed(r); records != nil; records = f.takeSealed(r) {
		for _, record := range records {
			if proven, err = r.check.add(r.check.open(record, len(r.cid)), r.flight.finishedSequence()); proven || err != nil {
				return proven, err
			}
		}
		if r.check.chosen == nil {
			return false, r.unopened
		}
	}
	return false, nil
}

// takeSealed returns the records that wait to be opened. If there are none, r is talking again.
func (f *Front) takeSealed(r *running) (records [][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if records, r.flight.sealed = r.flight.sealed, nil; records == nil || r.dropped {
		r.stage = talking
		return nil
	}
	return records
}

// establish has the session of a client stored that has proven its key, if that key is welcome.
func (f *Front) establish(r *running, check *finishedCheck) error {
	c := check.chosen
	if c.credential.IsEnded {
		return ErrEndedKey
	}
	credential, err := c.credential, error(nil)
	if c.client != nil {
		credential, err = f.o.Authenticate(r.path, *c.client)
		if _, refused := findVerdict(refusedClients, err); err != nil && !refused {
			err = fmt.Errorf("%w: cannot authenticate the client: %w", errInternal, err)
		}
	}
	last := &lastFlight{
		cipher: c.cipher, keyBlock: c.secrets.KeyBlock, peerCID: r.hellos.peerCID(),
		finished: check.finished("server finished", r.hellos.nextSequence()),
	}
	f.mu.Lock()
	if r.credential = credential; err != nil || r.dropped {
		f.mu.Unlock()
		return err
	}
	r.stage, r.last = committing, last
	e := Established{
		Path: r.path, Identity: r.identity, Endpoint: credential.Endpoint, Serial: credential.Serial, Proof: credential.Proof,
		RecordLimit: r.hellos.limit.limit(), Secrets: c.secrets,
		HasCID: r.cid != nil, PeerCID: bytes.Clone(last.peerCID), ReceivedSequence: check.received,
		NextSequence: r.firstSequenceOfCommit(finishedRecords),
		Resumption:   r.hellos.resumption(c, r.identity, credential), OfferedSessionID: len(r.hellos.client.sessionID) > 0,
		Age: time.Since(r.since), Traffic: r.trafficWithLastFlight(),
	}
	copy(e.LocalCID[:], r.cid)
	r.check = nil
	f.mu.Unlock()
	f.o.Commit(e, func(err error) { f.committed(r, err) })
	return nil
}

// committed releases the last flight, unless it is too late.
func (f *Front) committed(r *running, err error) {
	if err != nil && f.postpone(r, committing, err) {
		return
	}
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
	done := Done{Path: r.path, Endpoint: r.credential.Endpoint, Suite: r.suite, CID: r.cid != nil, Took: now.Sub(r.since)}
	f.admission.end(r.prefix, now)
	send := f.lastFlightLocked(r)
	f.keep(r, now)
	f.mu.Unlock()
	send()
	f.o.Events.done(done)
}
