package ids

import "encoding/binary"

// SessionID identifies a DTLS session that a device may resume (RFC 5246, section 7.4.1.2). The server chooses it
// before it knows the device, so it cannot name the device's shard. Its first half therefore has the layout of a CID,
// and is the key of a signpost that leads to the endpoint:
//
//	layout version 4 = 2 | shard 12 | random 32 | tag 16 | random 64
//
// It has 16 bytes because Mbed TLS discards shorter session IDs.
type SessionID [16]byte

// sessionIDVersion differs from cidVersion, so a DTLS record can never be routed by a session ID.
const sessionIDVersion = 2

// NewSessionID makes a session ID whose signpost lies in the given shard.
func (k Key) NewSessionID(s Shard, random [12]byte) (id SessionID) {
	binary.BigEndian.PutUint16(id[:], sessionIDVersion<<12|uint16(s)&0xfff)
	copy(id[2:6], random[:4])
	binary.BigEndian.PutUint16(id[6:], k.cidTag(id.CID()))
	copy(id[CIDLen:], random[4:])
	return id
}

// IssuedSessionID reports whether NewSessionID can have made id under this key. It rejects all but one in 65536
// invented IDs without a read.
func (k Key) IssuedSessionID(id SessionID) bool {
	return id[0]>>4 == sessionIDVersion && binary.BigEndian.Uint16(id[6:]) == k.cidTag(id.CID())
}

// CID returns the key of the session ID's signpost.
func (id SessionID) CID() CID { return CID(id[:CIDLen]) }
