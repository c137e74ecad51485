package session

import (
	"encoding/binary"
	"sync"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// The stored forms, in docs/formats/session.md.
const (
	secretVersion = 1
	stateVersion  = 1

	secretLocal byte = 1 << 0 // a Connection ID of ours follows
	secretProof byte = 1 << 1 // a proof follows
	secretLimit byte = 1 << 2 // a record limit follows

	stateEnded byte = 1 << 0
	stateFull  byte = 1 << 1 // the window is full up to its edge: no bits follow

	// MaxState is the most that AppendState appends, bytes.
	MaxState = 1 + 7 + 7 + 8
)

// AppendSecret appends what stays the same as long as the session lives. It
// holds keys: the caller seals it.
func (s *Session) AppendSecret(dst []byte) []byte {
	if s.isTLS {
		return s.appendTLSSecret(dst)
	}
	var flags byte
	if s.HasLocal {
		flags |= secretLocal
	}
	if len(s.Proof) > 0 {
		flags |= secretProof
	}
	if s.RecordLimit > 0 {
		flags |= secretLimit
	}
	dst = append(dst, secretVersion, flags)
	dst = binary.BigEndian.AppendUint16(dst, uint16(s.Secrets.Suite))
	dst = append(dst, s.Secrets.KeyBlock...)
	if s.HasLocal {
		dst = append(dst, s.Local[:]...)
	}
	dst = append(append(dst, byte(len(s.Peer))), s.Peer...)
	dst = wire.AppendText(dst, s.Identity)
	if len(s.Proof) > 0 {
		dst = append(append(dst, byte(len(s.Proof))), s.Proof...)
	}
	if s.RecordLimit > 0 {
		dst = binary.BigEndian.AppendUint16(dst, uint16(s.RecordLimit))
	}
	return dst
}

// ParseSecret reads what AppendSecret wrote, and copies what it keeps. The
// session is of no use before ParseState.
func ParseSecret(b []byte) (*Session, error) {
	if len(b) > 0 && b[0] == tlsVersion {
		return NewTLS(b[1:])
	}
	f := wire.NewFields(b)
	if f.Byte() != secretVersion {
		return nil, ErrRecord
	}
	flags := f.Byte()
	s := spareSessions.Get().(*Session)
	s.HasLocal = flags&secretLocal != 0
	s.ended = true
	s.Secrets.Suite = dtlsrec.Suite(f.Uint16())
	if flags&^(secretLocal|secretProof|secretLimit) != 0 || !s.Secrets.Suite.Known() {
		return nil, ErrRecord
	}
	s.Secrets.KeyBlock = append(s.keyBlock[:0], f.Cut(s.Secrets.Suite.KeyBlockLen())...)
	if s.HasLocal {
		copy(s.Local[:], f.Cut(len(s.Local)))
	}
	s.Peer = append([]byte(nil), f.Cut(int(f.Byte()))...)
	s.Identity = f.Text()
	if flags&secretProof != 0 {
		if s.Proof = append([]byte(nil), f.Cut(int(f.Byte()))...); len(s.Proof) == 0 || len(s.Proof) > MaxProof {
			return nil, ErrRecord
		}
	}
	if flags&secretLimit != 0 {
		if s.RecordLimit = int(f.Uint16()); !validLimit(s.RecordLimit) {
			return nil, ErrRecord
		}
	}
	if f.Err() != nil || len(s.Identity) > MaxIdentity {
		return nil, ErrRecord
	}
	return s, nil
}

// spareSessions holds zeroed sessions, because ParseSecret is called for each message of a sleeping device.
var spareSessions = sync.Pool{New: func() any { return new(Session) }}

// Recycle erases the session, and lets ParseSecret use its memory. Nobody may use the session afterwards.
func (s *Session) Recycle() {
	*s = Session{}
	spareSessions.Put(s)
}

// AppendState appends the state as it has to be stored now, at most MaxState
// bytes, and takes it for stored: the caller commits it, or drops the session.
func (s *Session) AppendState(dst []byte) []byte {
	if s.isTLS {
		return append(dst, tlsState)
	}
	head := byte(stateVersion) << 4
	if s.ended {
		head |= stateEnded
	}
	if s.window.Full() {
		head |= stateFull
	}
	dst = binary.AppendUvarint(append(dst, head), s.reserved)
	dst = binary.AppendUvarint(dst, s.window.Edge)
	if head&stateFull == 0 {
		dst = binary.BigEndian.AppendUint64(dst, s.window.Bits)
	}
	s.dirty = false
	return dst
}

// ParseState gives a session of ParseSecret the state that AppendState wrote.
// It sends from the end of the stored block on.
func (s *Session) ParseState(b []byte) error {
	if s.isTLS {
		return parseTLSState(b)
	}
	f := wire.NewFields(b)
	head := f.Byte()
	reserved, edge := f.Uvarint(), f.Uvarint()
	window := dtlsrec.FullWindow(edge)
	if head&stateFull == 0 {
		window.Bits = f.Uint64()
	}
	if f.Err() != nil || head>>4 != stateVersion || head&0xf&^(stateEnded|stateFull) != 0 {
		return ErrRecord
	}
	if reserved > dtlsrec.MaxSequence+1 || edge > dtlsrec.MaxSequence || !window.Valid() {
		return ErrRecord
	}
	s.window, s.next, s.reserved = window, reserved, reserved
	s.ended = head&stateEnded != 0 || reserved > dtlsrec.MaxSequence
	s.dirty = false
	return nil
}
