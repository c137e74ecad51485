package dtlsfront

import "dormouse/codec/dtlsrec"

// partial is a handshake message of which fragments have come (RFC 6347 section 4.2.3). Its zero
// value is ready. The caller bounds the length of the message.
type partial struct {
	sequence uint16
	body     []byte
	received []byte // a bit for each byte of body
	missing  int
}

// add takes fragments in any order, overlapping ones too. With the last one it returns the
// message as if it had come in one piece, which is what both sides hash (RFC 6347 section
// 4.2.6), and is empty again.
func (p *partial) add(m dtlsrec.Handshake, fragment []byte) (whole []byte) {
	if !m.Whole() {
		if !p.fits(m, fragment) {
			*p = partial{m.Sequence, make([]byte, m.Length), make([]byte, (m.Length+7)/8), m.Length}
		}
		for i, b := range fragment {
			if at := m.Offset + i; !p.has(at) {
				p.body[at] = b
				p.received[at/8] |= 1 << (at % 8)
				p.missing--
			}
		}
		if p.missing > 0 {
			return nil
		}
		fragment = p.body
	}
	*p = partial{}
	return message(m.Type, m.Sequence, fragment)
}

func (p *partial) has(at int) bool { return p.received[at/8]>>(at%8)&1 != 0 }

// fits reports that a fragment can be of this message. If not, the peer has begun another one.
func (p *partial) fits(m dtlsrec.Handshake, fragment []byte) bool {
	if m.Sequence != p.sequence || m.Length != len(p.body) {
		return false
	}
	for i, b := range fragment {
		if at := m.Offset + i; p.has(at) && p.body[at] != b {
			return false
		}
	}
	return true
}
