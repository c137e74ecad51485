package session

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"strings"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Resumption is what the server keeps of a full DTLS handshake so that the device can later derive new keys from it,
// without a key exchange (RFC 5246, section 7.3). It holds the master secret, so it is encrypted when it is stored.
type Resumption struct {
	ID             ids.SessionID
	Master         [48]byte
	Suite          dtlsrec.Suite
	ExtendedMaster bool    // Master is an extended master secret (RFC 7627)
	ServerName     [8]byte // see HashServerName
	RecordLimit    int     // see Session

	Identity string // see Session
	Proof    []byte // see Session
	Serial   uint64 // the serial number of the credentials that the device has used

	Created time.Time // when the full handshake took place, in whole milliseconds
	// Turn orders the handshakes that resume the session. Each handshake takes a turn when it begins (TakeTurn), and is
	// committed only if that is not below the stored Turn. Its commit stores the next higher number. A delayed or repeated
	// commit can therefore neither replace a newer session nor start its own again, which would repeat nonces.
	Turn uint64
}

// HashServerName returns the form in which a Resumption keeps the server name that the device has asked for.
func HashServerName(name string) [8]byte {
	hash := sha256.Sum256([]byte(strings.ToLower(name)))
	return [8]byte(hash[:])
}

// Expires returns when the session can no longer be resumed. A random part of the ID shortens maxAge by up to a
// quarter, so that devices that have connected together do not all need a full handshake on the same day.
func (r *Resumption) Expires(maxAge time.Duration) time.Time {
	random := time.Duration(binary.BigEndian.Uint16(r.ID[len(r.ID)-2:]))
	return r.Created.Add(maxAge - maxAge/4/(1<<16)*random)
}

// TakeTurn sets Turn for a handshake that begins now. The time orders handshakes that overlap, which happens if a device
// resumes again before its last handshake has been committed. A clock that is behind does no harm.
func (r *Resumption) TakeTurn(now time.Time) { r.Turn = max(r.Turn, uint64(now.UnixMicro())) }

// Sign returns the key of the signpost that leads from the session ID to the endpoint.
func (r *Resumption) Sign() wire.Sign { return wire.CIDSign(r.ID.CID()) }

const (
	resumptionVersion        = 1
	resumptionExtendedMaster = 1 << 0
)

// Append appends the stored form, which docs/formats/session.md describes. The caller must encrypt it.
func (r *Resumption) Append(dst []byte) []byte {
	var flags byte
	if r.ExtendedMaster {
		flags = resumptionExtendedMaster
	}
	dst = append(dst, resumptionVersion, flags)
	dst = append(dst, r.ID[:]...)
	dst = append(dst, r.Master[:]...)
	dst = append(dst, r.ServerName[:]...)
	dst = binary.BigEndian.AppendUint16(dst, uint16(r.Suite))
	dst = binary.BigEndian.AppendUint16(dst, uint16(r.RecordLimit))
	dst = wire.AppendText(dst, r.Identity)
	dst = wire.AppendText(dst, string(r.Proof))
	dst = binary.AppendUvarint(dst, r.Serial)
	dst = wire.AppendTime(dst, r.Created)
	return binary.AppendUvarint(dst, r.Turn)
}

// ParseResumption reads what Append has written, or returns ErrRecord. The result keeps no part of b.
func ParseResumption(b []byte) (*Resumption, error) {
	f := wire.NewFields(b)
	version := f.Byte()
	flags := f.Byte()
	r := &Resumption{ExtendedMaster: flags&resumptionExtendedMaster != 0}
	copy(r.ID[:], f.Cut(len(r.ID)))
	copy(r.Master[:], f.Cut(len(r.Master)))
	copy(r.ServerName[:], f.Cut(len(r.ServerName)))
	r.Suite = dtlsrec.Suite(f.Uint16())
	r.RecordLimit = int(f.Uint16())
	r.Identity = f.Text()
	if proof := f.Bytes(); len(proof) > 0 {
		r.Proof = bytes.Clone(proof)
	}
	r.Serial = f.Uvarint()
	r.Created = f.Time()
	r.Turn = f.Uvarint()

	isKnown := version == resumptionVersion && flags&^resumptionExtendedMaster == 0 && r.Suite.Known()
	isInRange := len(r.Proof) <= MaxProof && (r.RecordLimit == 0 || validLimit(r.RecordLimit))
	if f.Err() != nil || !isKnown || !isInRange {
		return nil, ErrRecord
	}
	return r, nil
}
