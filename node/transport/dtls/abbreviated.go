package dtls

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"time"

	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
)

// This file makes the abbreviated handshake that resumes a session (RFC 6347 section 4.2.4, figure 2):
//
//	client                  Front                             caller
//	ClientHello       ──▶   cookie good                  ◀──  Resume
//	                  ◀──   ServerHello [CCS] Finished
//	[CCS] Finished    ──▶   checked against the keys
//	application data  ──▶   held; see early.go
//	                        Commit                       ──▶  stored
//	                        the held records             ──▶  Deliver
//
// A session ID travels in the clear, so anybody can offer it. Nothing changes for the device's working session until the
// client's Finished has been verified. For the same reason, a record that does not decrypt never ends the handshake.

const (
	// Each transmission of the server's flight encrypts its Finished under a new sequence number of epoch 1, starting at 0.
	// The next number is reserved for an alert, and the session's own records follow.
	abbreviatedAlertSequence = maxHelloFlights
	abbreviatedNextSequence  = abbreviatedAlertSequence + 1

	// commitRetryPause is the time between two attempts to commit a resumed session.
	commitRetryPause = time.Second
)

// abbreviated is the state of a handshake that resumes a session. Front.mu guards it.
type abbreviated struct {
	session *session.Resumption
	secrets dtlsrec.Secrets
	cipher  *dtlsrec.Cipher

	serverFinished, clientFinished []byte // whole handshake messages; the second is what the client must send
	fragments                      partial

	isProven bool   // the client's Finished has been verified
	received uint64 // the highest sequence number of a record with a part of that Finished

	early      [][]byte  // see holdEarlyLocked
	promptedAt time.Time // when early data last made the server repeat its flight
}

// resume answers a ClientHello that resumes a session.
func (f *Front) resume(r *running, c *clientHello, found *resumable) {
	s := found.session
	// The server random is always new, even if the client has restarted its handshake. Otherwise two different Finished
	// messages could be encrypted with the same key and nonce.
	h := &hellos{client: c, suite: s.Suite, sessionID: s.ID[:], isAbbreviated: true, cid: f.newCID(r, c)}
	// A record_size_limit is negotiated again (RFC 8449 section 4). A max_fragment_length gets no response, because the one
	// of the full handshake still applies (RFC 6066 section 1.1).
	h.limit.recordSize = c.limit.recordSize
	rand.Read(h.random[:]) // never fails
	h.add(dtlsrec.ServerHello, h.serverHello())
	a, err := newAbbreviated(h, s)
	if err != nil {
		f.fail(r, err)
		return
	}
	f.mu.Lock()
	if r.dropped {
		f.mu.Unlock()
		return
	}
	r.stage = talking
	r.hellos = h
	r.cid = h.cid
	r.earlier = nil
	r.abbreviated = a
	r.isAbbreviated = true
	r.credential = Credential{Endpoint: found.endpoint, Serial: s.Serial}
	if f.o.Audit != nil {
		r.auditedKeys = a.secrets.KeyBlock
	}
	datagrams := f.helloFlightLocked(r)
	f.mu.Unlock()
	f.sendAll(r, datagrams)
}

// newAbbreviated derives the new keys, and computes both Finished messages. Each covers the messages before it.
func newAbbreviated(h *hellos, s *session.Resumption) (a *abbreviated, err error) {
	a = &abbreviated{session: s}
	master := dtlsrec.NewPRF(s.Master[:])
	transcript := sha256.New()
	keyBlock := master.Expand(s.Suite.KeyBlockLen(), "key expansion", h.random[:], h.client.random[:])
	a.secrets = dtlsrec.Secrets{Suite: s.Suite, KeyBlock: keyBlock}
	finished := func(label string, sequence uint16) []byte {
		return message(dtlsrec.Finished, sequence, master.Expand(verifyLen, label, transcript.Sum(nil)))
	}
	transcript.Write(h.client.message)
	transcript.Write(h.ours[0])
	a.serverFinished = finished("server finished", h.nextSequence())
	transcript.Write(a.serverFinished)
	a.clientFinished = finished("client finished", h.client.sequence+1)
	a.cipher, err = dtlsrec.NewCipher(a.secrets, true)
	return a, err
}

// abbreviatedFlight returns the datagram with the server's ServerHello, ChangeCipherSpec and Finished. It returns nil
// once the sequence numbers that are reserved for the Finished are used up.
func (r *running) abbreviatedFlight() [][]byte {
	if r.sent >= maxHelloFlights {
		return nil
	}
	a := r.abbreviated
	datagram := plain(dtlsrec.TypeHandshake, r.next, r.hellos.ours[0])
	datagram = append(datagram, plain(dtlsrec.TypeChangeCipherSpec, r.next+1, []byte{1})...)
	datagram = a.cipher.Seal(datagram, dtlsrec.TypeHandshake, 1, uint64(r.sent), r.hellos.peerCID(), a.serverFinished)
	r.next += 2
	r.sent++
	return [][]byte{datagram}
}

// opens reports whether a record is encrypted with the keys of this handshake.
func (a *abbreviated) opens(h dtlsrec.Header, fragment []byte) bool {
	_, _, err := a.cipher.Open(nil, h, fragment)
	return err == nil
}

// receiveAbbreviatedLocked takes a datagram of a handshake that resumes a session. It returns what the caller must do
// after it has released f.mu.
func (f *Front) receiveAbbreviatedLocked(r *running, datagram []byte, now time.Time) (actions []func()) {
	for len(datagram) > 0 {
		h, fragment, rest, malformed := dtlsrec.ParseHeader(datagram, len(r.cid))
		if malformed != nil {
			break
		}
		record := datagram[:len(datagram)-len(rest)]
		datagram = rest
		var action func()
		switch {
		case r.owns(h) && r.stage == finished: // the session has been committed while the datagram was on its way here
			action = func() { f.o.Deliver(r.path, record) }
		case r.owns(h):
			action = f.receiveEncryptedLocked(r, h, fragment, record, now)
		case h.Epoch == 0 && h.Type == dtlsrec.TypeAlert && r.awaitsClientFlight():
			if err := r.receivePlain(h.Type, fragment); err != nil {
				action = func() { f.fail(r, err) }
			}
		}
		// The ChangeCipherSpec is not waited for. It is not authenticated, and the Finished shows that it was sent.
		if action != nil {
			actions = append(actions, action)
		}
	}
	return actions
}

// receiveEncryptedLocked takes one record of epoch 1 before the session has been committed.
func (f *Front) receiveEncryptedLocked(
	r *running, h dtlsrec.Header, fragment, record []byte, now time.Time,
) (action func()) {
	a := r.abbreviated
	content, contentType, err := a.cipher.Open(nil, h, fragment)
	if err != nil {
		return nil
	}
	r.heard = now
	if contentType != dtlsrec.TypeHandshake {
		return f.holdEarlyLocked(r, record, now)
	}
	if a.isProven || r.dropped {
		return nil
	}
	a.received = max(a.received, h.Sequence)
	a.isProven, err = a.checkFinished(content)
	switch {
	case err != nil:
		return f.abortAbbreviatedLocked(r, Broken, err, dtlsrec.DecryptError)
	case a.isProven:
		return f.commitAbbreviatedLocked(r)
	}
	return nil
}

// checkFinished adds the decrypted fragments of the client's Finished, and reports whether it is complete and correct.
func (a *abbreviated) checkFinished(content []byte) (isProven bool, err error) {
	theirs, err := a.fragments.addFinished(content)
	if theirs != nil && !hmac.Equal(theirs, a.clientFinished) {
		return false, errWrongFinished
	}
	return theirs != nil, err
}

// commitAbbreviatedLocked returns the function that has the session of a verified client stored.
func (f *Front) commitAbbreviatedLocked(r *running) (commit func()) {
	a := r.abbreviated
	s := r.abbreviated.session
	r.stage = committing
	e := Established{
		Path: r.path, Serial: s.Serial, Proof: s.Proof, Secrets: a.secrets, Resumption: s, IsResumed: true,
		RecordLimit: cmp.Or(r.hellos.limit.limit(), s.RecordLimit), // it lasts for the session (RFC 6066 section 4)
		HasCID:      r.cid != nil, PeerCID: bytes.Clone(r.hellos.peerCID()),
		NextSequence: r.firstSequenceOfCommit(abbreviatedNextSequence), ReceivedSequence: a.received,
		Identity: []byte(s.Identity), Endpoint: r.credential.Endpoint, Age: time.Since(r.since), Traffic: r.traffic,
	}
	copy(e.LocalCID[:], r.cid)
	return func() { f.o.Commit(e, func(err error) { f.committedAbbreviated(r, err) }) }
}

// committedAbbreviated takes the result of Options.Commit.
//
// The client considers the handshake complete and repeats nothing, so the front itself tries again after a transient
// error. Unlike in a full handshake, that cannot replace a newer session: see session.Resumption.Turn.
func (f *Front) committedAbbreviated(r *running, err error) {
	if err == nil {
		f.deliverEarly(r)
		return
	}
	isTransient := f.o.Transient(err)
	f.mu.Lock()
	switch {
	case r.dropped:
		f.mu.Unlock()
	case isTransient:
		r.stage = talking
		f.armRepeaterLocked(r, commitRetryPause)
		f.mu.Unlock()
	default:
		abort := f.abortAbbreviatedLocked(r, NotCommitted, err, dtlsrec.HandshakeFailure)
		f.mu.Unlock()
		f.o.Events.resumption(SessionRefused)
		abort()
	}
}

// abortAbbreviatedLocked ends a handshake whose client has the new keys, and returns the function that tells the client.
// The alert is encrypted, because such a client ignores records of epoch 0.
func (f *Front) abortAbbreviatedLocked(r *running, kind Failure, err error, d dtlsrec.AlertDescription) func() {
	alert := dtlsrec.Alert{Level: dtlsrec.Fatal, Description: d}.Append(nil)
	record := r.abbreviated.cipher.Seal(nil, dtlsrec.TypeAlert, 1, abbreviatedAlertSequence, r.hellos.peerCID(), alert)
	failed := f.giveUp(r, kind, err)
	return func() {
		f.o.Events.failed(*failed)
		f.sendAll(r, [][]byte{record})
	}
}

// auditAbbreviated tells Options.Audit of the encrypted record in a datagram of an abbreviated handshake.
func (f *Front) auditAbbreviated(r *running, datagram []byte) {
	for len(datagram) > 0 {
		h, _, rest, err := dtlsrec.ParseHeader(datagram, 0)
		if err != nil || h.Epoch == 1 { // the encrypted record is the last one, and may have the client's Connection ID
			f.o.Audit(r.auditedKeys, 1, sequenceOf(datagram), datagram)
			return
		}
		datagram = rest
	}
}

// sequenceOf returns the sequence number in the header of a record, which follows the type, version and epoch.
func sequenceOf(record []byte) (sequence uint64) {
	for _, b := range record[5:11] {
		sequence = sequence<<8 | uint64(b)
	}
	return sequence
}
