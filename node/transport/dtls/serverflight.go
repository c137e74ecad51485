package dtls

import (
	"encoding/binary"

	"dormouse/codec/dtlsrec"
)

// message builds an unfragmented handshake message, including its header. This is the form that both
// sides hash.
func message(t dtlsrec.HandshakeType, sequence uint16, body []byte) []byte {
	h := dtlsrec.Handshake{Type: t, Length: len(body), Sequence: sequence, Fragment: len(body)}
	return append(h.Append(make([]byte, 0, dtlsrec.HandshakeHeaderLen+len(body))), body...)
}

// hellos holds the ClientHello and the server's response to it. It does not change after the response
// has been sent.
type hellos struct {
	client *clientHello
	suite  dtlsrec.Suite
	random [32]byte   // the server's random value
	cid    []byte     // the server's Connection ID; nil if none was negotiated
	limit  limitOffer // the negotiated record size limit
	ours   [][]byte   // the messages from ServerHello to ServerHelloDone

	sessionID     []byte // nil if the session cannot be resumed
	isAbbreviated bool   // the handshake resumes that session

	ephemeral []byte // the server's ECDHE private key; nil with a pre-shared key
}

// add appends a handshake message with the next sequence number to the server's flight.
func (h *hellos) add(t dtlsrec.HandshakeType, body []byte) {
	h.ours = append(h.ours, message(t, h.nextSequence(), body))
}

// nextSequence returns the sequence number of the server's next handshake message. The server's numbering
// starts at the ClientHello's sequence number, because the server has used each lower number for a
// HelloVerifyRequest (RFC 6347 section 4.2.2).
func (h *hellos) nextSequence() uint16 { return h.client.sequence + uint16(len(h.ours)) }

// serverHello returns the body of the ServerHello message. It contains only extensions that the client
// offered (RFC 5246 section 7.4.1.4).
func (h *hellos) serverHello() []byte {
	body := binary.BigEndian.AppendUint16(make([]byte, 0, 96), version12)
	body = append(body, h.random[:]...)
	body = append(append(body, byte(len(h.sessionID))), h.sessionID...)
	body = append(binary.BigEndian.AppendUint16(body, uint16(h.suite)), 0) // no compression

	var extensions []byte
	if h.client.renegotiation {
		extensions = appendExtension(extensions, extRenegotiation, 0)
	}
	if h.client.extendedMaster {
		extensions = appendExtension(extensions, extExtendedMaster)
	}
	if h.suite.ECDSA() && !h.isAbbreviated {
		extensions = h.client.ecdsa.appendAnswers(extensions)
	}
	extensions = h.limit.appendAnswer(extensions)
	if h.cid != nil {
		extensions = appendExtension(extensions, extConnectionID, append([]byte{byte(len(h.cid))}, h.cid...)...)
	}
	return appendVector(body, extensions)
}

// peerCID returns the Connection ID that the server puts into records for the client, or nil if none
// was negotiated. The client's requested ID applies only if the server responded to the extension (RFC
// 9146 section 3).
func (h *hellos) peerCID() []byte {
	if h.cid == nil {
		return nil
	}
	return h.client.cid
}

const (
	// fragmentUnit is the smallest fragment size that the server uses, in bytes. With the DTLS, UDP and
	// IPv6 headers, such a fragment fits an MTU of 256. Larger sizes are multiples of it, so the
	// fragments of a retransmitted flight begin where earlier fragments ended. Some clients cannot
	// reassemble fragments with other boundaries.
	fragmentUnit = 180
	// fragmentOverhead is the number of header bytes that a record adds to a fragment of a handshake
	// message.
	fragmentOverhead = dtlsrec.HeaderLen + dtlsrec.HandshakeHeaderLen
)

// fragmentUnits gives the fragment size, in multiples of fragmentUnit, for the first, the second and
// all later transmissions of a flight. The resulting datagrams have up to 1105, 385 and 205 bytes. The
// size decreases because the flight may have been lost for exceeding the path's MTU (RFC 6347 section
// 4.1.1.1).
var fragmentUnits = [...]int{6, 2, 1}

// fragmentLen returns the maximum size in bytes of the handshake fragments in the server's flight. The
// argument sent is the number of earlier transmissions of the flight, because retransmissions use smaller
// fragments.
func (h *hellos) fragmentLen(sent int) int {
	units := fragmentUnits[min(sent, len(fragmentUnits)-1)]
	if limit := h.limit.limit(); limit > 0 {
		// A record_size_limit below one unit does not apply to unencrypted records.
		units = max(1, min(units, (limit-dtlsrec.HandshakeHeaderLen)/fragmentUnit))
	}
	return units * fragmentUnit
}

// helloFlight returns the datagrams of the server's response to the ClientHello. A message is
// fragmented only if it does not fit into a datagram of its own. The first record uses the record
// sequence number of the ClientHello, because the client may have seen all lower numbers in
// HelloVerifyRequests (RFC 6347 section 4.2.1). Retransmitted records get new numbers, so that the
// client does not discard them as replays.
func (r *running) helloFlight() (datagrams [][]byte) {
	longest := r.hellos.fragmentLen(r.sent)
	r.sent++
	datagram := make([]byte, 0, 144) // large enough for a flight with a pre-shared key
	for _, whole := range r.hellos.ours {
		m, body, _, _ := dtlsrec.ParseHandshake(whole) // cannot fail: the server built the message
		for first := true; first || m.Offset < m.Length; first, m.Offset = false, m.Offset+m.Fragment {
			m.Fragment = min(longest, m.Length-m.Offset)
			if len(datagram)+m.Fragment > longest {
				datagrams = append(datagrams, datagram)
				datagram = make([]byte, 0, fragmentOverhead+longest)
			}
			record := dtlsrec.Header{Type: dtlsrec.TypeHandshake, Sequence: r.next, Length: dtlsrec.HandshakeHeaderLen + m.Fragment}
			datagram = append(m.Append(record.Append(datagram)), body[m.Offset:][:m.Fragment]...)
			r.next++
		}
	}
	return append(datagrams, datagram)
}

// finishedRecords is how many record sequence numbers of epoch 1 are reserved for transmissions of the
// server's Finished message. The session's own records start after them.
const finishedRecords = 8

// lastFlight holds the server's final flight (ChangeCipherSpec and Finished), so that it can be
// retransmitted if the client does not receive it.
type lastFlight struct {
	cipher   *dtlsrec.Cipher
	keyBlock []byte // for Options.Audit
	peerCID  []byte
	finished []byte // the server's Finished message
	sealed   uint64 // the count of record sequence numbers used so far
	record   []byte // the most recent encrypted record with the Finished message
}

// lastFlightLocked returns a function that sends or resends the server's ChangeCipherSpec and Finished
// messages. Each transmission encrypts Finished under a new record sequence number. Once the numbers reserved
// for this purpose (finishedRecords) are used up, the previous record is sent again. The caller must hold
// f.mu, and must release it before calling the returned function.
func (f *Front) lastFlightLocked(r *running) (send func()) {
	l := r.last
	sequence := l.sealed
	fresh := l.sealed < finishedRecords
	if fresh {
		l.record = l.cipher.Seal(nil, dtlsrec.TypeHandshake, 1, sequence, l.peerCID, l.finished)
		l.sealed++
	}
	record := l.record
	datagram := append(plain(dtlsrec.TypeChangeCipherSpec, r.next, []byte{1}), record...)
	r.next++
	r.traffic.AddSent(len(datagram))
	return func() {
		if fresh && f.o.Audit != nil {
			f.o.Audit(l.keyBlock, 1, sequence, record)
		}
		f.o.Send(r.path, datagram)
	}
}
