package dtlsfront

import (
	"encoding/binary"

	"dormouse/codec/dtlsrec"
)

// message is a handshake message in one piece, which is the form that both sides hash.
func message(t dtlsrec.HandshakeType, sequence uint16, body []byte) []byte {
	h := dtlsrec.Handshake{Type: t, Length: len(body), Sequence: sequence, Fragment: len(body)}
	return append(h.Append(make([]byte, 0, dtlsrec.HandshakeHeaderLen+len(body))), body...)
}

// hellos are the client's hello and our answer. They do not change once the answer has left.
type hellos struct {
	client *clientHello
	suite  dtlsrec.Suite
	random [32]byte   // ours
	cid    []byte     // ours; nil: none is agreed on
	limit  limitOffer // as far as it is agreed on
	ours   [][]byte   // the messages from ServerHello to ServerHelloDone

	ephemeral []byte // our private key of ECDHE; nil with a pre-shared key
}

// add appends a message to our flight.
func (h *hellos) add(t dtlsrec.HandshakeType, body []byte) {
	h.ours = append(h.ours, message(t, h.nextSequence(), body))
}

// nextSequence is the number of our next message. We count on from the number of the
// client's hello, because each hello before it got a HelloVerifyRequest (RFC 6347 section 4.2.2).
func (h *hellos) nextSequence() uint16 { return h.client.sequence + uint16(len(h.ours)) }

// serverHello has no extension that the client did not offer (RFC 5246 section 7.4.1.4),
// and no session ID, because nothing is resumed.
func (h *hellos) serverHello() []byte {
	body := binary.BigEndian.AppendUint16(make([]byte, 0, 64), version12)
	body = append(append(body, h.random[:]...), 0)
	body = append(binary.BigEndian.AppendUint16(body, uint16(h.suite)), 0) // no compression

	var extensions []byte
	if h.client.renegotiation {
		extensions = appendExtension(extensions, extRenegotiation, 0)
	}
	if h.client.extendedMaster {
		extensions = appendExtension(extensions, extExtendedMaster)
	}
	if h.suite.ECDSA() {
		extensions = h.client.ecdsa.appendAnswers(extensions)
	}
	extensions = h.limit.appendAnswer(extensions)
	if h.cid != nil {
		extensions = appendExtension(extensions, extConnectionID, append([]byte{byte(len(h.cid))}, h.cid...)...)
	}
	return appendVector(body, extensions)
}

// peerCID is what our records carry. The client's wish counts only if we answered it (RFC
// 9146 section 3).
func (h *hellos) peerCID() []byte {
	if h.cid == nil {
		return nil
	}
	return h.client.cid
}

const (
	// fragmentUnit is our shortest fragment. With the headers of DTLS, UDP and IPv6 it fits an
	// MTU of 256. Longer ones are multiples of it, so the fragments of a repeated flight begin
	// where earlier ones ended. Some clients cannot join any others.
	fragmentUnit = 180
	// fragmentOverhead is what a record adds to the bytes of a message.
	fragmentOverhead = dtlsrec.HeaderLen + dtlsrec.HandshakeHeaderLen
)

// fragmentUnits says how long fragments are when a flight is sent for the first, the second
// and any later time. That gives datagrams of up to 1105, 385 and 205 bytes: the flight may have
// been lost because it was too large for the path (RFC 6347 section 4.1.1.1).
var fragmentUnits = [...]int{6, 2, 1}

// fragmentLen is the longest fragment of a flight that was sent so many times before.
func (h *hellos) fragmentLen(sent int) int {
	units := fragmentUnits[min(sent, len(fragmentUnits)-1)]
	if limit := h.limit.limit(); limit > 0 {
		// A record_size_limit below one unit does not hold for records in the clear.
		units = max(1, min(units, (limit-dtlsrec.HandshakeHeaderLen)/fragmentUnit))
	}
	return units * fragmentUnit
}

// helloFlight returns the datagrams of our answer to the hello. A message is cut only if it
// does not fit a datagram of its own. The first record has the number of the client's
// ClientHello, for the client may have seen all lower ones in HelloVerifyRequests (RFC 6347
// section 4.2.1). What is repeated gets new numbers, or it would be taken for a replay.
func (r *running) helloFlight() (datagrams [][]byte) {
	longest := r.hellos.fragmentLen(r.sent)
	r.sent++
	datagram := make([]byte, 0, 128) // enough with a pre-shared key
	for _, whole := range r.hellos.ours {
		m, body, _, _ := dtlsrec.ParseHandshake(whole) // ours
		for first := true; first || m.Offset < m.Length; first, m.Offset = false, m.Offset+m.Fragment {
			m.Fragment = min(longest, m.Length-m.Offset)
			if len(datagram)+m.Fragment > longest {
				datagrams, datagram = append(datagrams, datagram), make([]byte, 0, fragmentOverhead+longest)
			}
			record := dtlsrec.Header{Type: dtlsrec.TypeHandshake, Sequence: r.next, Length: dtlsrec.HandshakeHeaderLen + m.Fragment}
			datagram = append(m.Append(record.Append(datagram)), body[m.Offset:][:m.Fragment]...)
			r.next++
		}
	}
	return append(datagrams, datagram)
}

// finishedRecords is how many record numbers of epoch 1 are kept for our Finished. The session
// begins behind them.
const finishedRecords = 8

// lastFlight is ChangeCipherSpec and Finished, kept for a client that does not get them.
type lastFlight struct {
	cipher   *dtlsrec.Cipher
	keyBlock []byte // for Options.Audit
	peerCID  []byte
	finished []byte // our message
	sealed   uint64 // how many record numbers are used
	record   []byte // the newest with our Finished
}

// lastFlightLocked numbers the last flight anew, as long as there are numbers. What it returns
// sends the flight, and is called without mu.
func (f *Front) lastFlightLocked(r *running) (send func()) {
	l := r.last
	sequence, fresh := l.sealed, l.sealed < finishedRecords
	if fresh {
		l.record = l.cipher.Seal(nil, dtlsrec.TypeHandshake, 1, sequence, l.peerCID, l.finished)
		l.sealed++
	}
	record := l.record
	datagram := append(plain(dtlsrec.TypeChangeCipherSpec, r.next, []byte{1}), record...)
	r.next++
	return func() {
		if fresh && f.o.Audit != nil {
			f.o.Audit(l.keyBlock, 1, sequence, record)
		}
		f.o.Send(r.path, datagram)
	}
}
