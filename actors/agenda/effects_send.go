package agenda

import (
	"time"

	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// Send is one datagram to a device. Payload is valid until Effects.Reset.
type Send struct {
	Path    wire.ReturnPath
	Payload []byte
}

// SendMessage encodes a message, sends it unencrypted and returns its bytes.
func (e *Effects) SendMessage(path wire.ReturnPath, m *coap.Message) []byte {
	arena, err := m.Append(e.arena)
	if err != nil {
		panic("endpoint: " + err.Error()) // the server's own messages have valid tokens and options
	}
	return e.sendAppended(path, arena)
}

// SendBytes sends a copy of an encoded datagram.
func (e *Effects) SendBytes(path wire.ReturnPath, payload []byte) {
	e.sendAppended(path, append(e.arena, payload...))
}

// SendSealed encrypts an encoded message, sends the DTLS record and returns its length. It sends nothing and returns 0
// if the session has ended or cannot carry a message of that length.
func (e *Effects) SendSealed(path wire.ReturnPath, s *session.Session, message []byte) int {
	return len(e.sendAppended(path, s.Seal(e.arena, message)))
}

// SendClose ends a DTLS session and tells the peer.
func (e *Effects) SendClose(path wire.ReturnPath, s *session.Session) {
	e.sendAppended(path, s.Close(e.arena))
}

// sendAppended takes the arena after a datagram was appended to it. It sends that datagram unless it is empty.
func (e *Effects) sendAppended(path wire.ReturnPath, arena []byte) (payload []byte) {
	payload = arena[len(e.arena):len(arena):len(arena)]
	e.arena = arena
	if len(payload) > 0 {
		e.Sends = append(e.Sends, Send{path, payload})
	}
	return payload
}

// ExpireSends forbids the datagrams from the index first on to leave after the given time, even if their commit takes that
// long. The zero time changes nothing.
func (e *Effects) ExpireSends(first int, at time.Time) {
	if at.IsZero() {
		return
	}
	if e.expiries == nil {
		e.expiries = map[int]time.Time{}
	}
	for i := first; i < len(e.Sends); i++ {
		e.expiries[i] = at
	}
}

// ExpiryOfSend returns the time that ExpireSends has given to the datagram with an index, or the zero time.
func (e *Effects) ExpiryOfSend(i int) time.Time { return e.expiries[i] }
