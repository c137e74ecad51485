package dtls

import "dormouse/codec/dtlsrec"

// partial reassembles one handshake message from its fragments (RFC 6347 section 4.2.3). The zero value
// is ready to use. The caller must limit the length of the message.
type partial struct {
	sequence uint16
	body     []byte
	received []byte // a bit for each byte of body
	missing  int
}

// add stores one fragment. Fragments may arrive in any order and may overlap. When the message is
// complete, add resets p and returns the message in unfragmented form, which is the form that both
// sides hash (RFC 6347 section 4.2.6). Until then it returns nil.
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

// fits reports whether a fragment is consistent with the message that is being reassembled. If it is
// not, the peer has started sending a different message.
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
