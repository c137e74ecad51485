package conn

import (
	"errors"
	"net/netip"
	"strconv"

	"dormouse/actors/agenda"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// ErrNoSession is the reason for rejecting a DTLS record for which there is no session.
var ErrNoSession = errors.New("no session")

// Sealer encrypts secrets at rest. The additional data binds a secret to the record in which it is stored.
type Sealer interface {
	Seal(dst, text, data []byte) []byte
	Open(dst, sealed, data []byte) ([]byte, error)
}

// Keys is what a node provides for storing and restoring sessions.
type Keys struct {
	Sealer Sealer
	Audit  session.Audit // sees every outgoing DTLS record; nil except in tests
}

// Owner names the record to which an encrypted secret is bound. The secret cannot be decrypted for any other record.
type Owner struct {
	Class    wire.Class
	Endpoint ids.Endpoint
}

// append appends the additional data for the Sealer, which is the record's class and key.
func (o Owner) append(dst []byte) []byte { return o.Endpoint.Append(append(dst, byte(o.Class))) }

// Session is a DTLS session with the LwM2M server or the bootstrap server. Its user stores it in two parts. The secret
// is encrypted at rest and never changes. The state is a few bytes, and changes with nearly every record.
//
// The zero value stands for no session. Only Exists, Peer and AppendChangedState may be called on it.
type Session struct{ live *session.Session }

// BeginSession takes over the result of a handshake, and returns it with the two parts that must be stored.
func BeginSession(established *session.Session, keys Keys, owner Owner) (s Session, secret, state []byte) {
	s = newSession(established, keys)
	return s, s.SealSecret(keys, owner), established.AppendState(nil)
}

func newSession(live *session.Session, keys Keys) Session {
	live.Audit = keys.Audit
	return Session{live}
}

// RestoreSession rebuilds a session from its stored parts. scratch is working memory, and may be nil.
func RestoreSession(secret, state []byte, keys Keys, owner Owner, scratch []byte) (Session, error) {
	data := owner.append(scratch[:0])
	live, err := openSecret(keys.Sealer, secret, data, data[len(data):])
	if err == nil {
		err = live.ParseState(state)
	}
	if err != nil {
		return Session{}, err
	}
	return newSession(live, keys), nil
}

// OpenProof returns Peer.Proof of a stored session. data is the class and key of the record that owns the secret.
func OpenProof(sealer Sealer, secret, data []byte) ([]byte, error) {
	live, err := openSecret(sealer, secret, data, nil)
	if err != nil {
		return nil, err
	}
	return live.Proof, nil
}

// OpenCIDSign is like [OpenProof], but returns the sign of the session's Connection ID, or the zero Sign if it has none.
func OpenCIDSign(sealer Sealer, secret, data []byte) (wire.Sign, error) {
	live, err := openSecret(sealer, secret, data, nil)
	if err != nil || !live.HasLocal {
		return wire.Sign{}, err
	}
	return wire.CIDSign(live.Local), nil
}

// openSecret decrypts a secret into scratch, parses it and erases the decrypted bytes.
func openSecret(sealer Sealer, secret, data, scratch []byte) (*session.Session, error) {
	plain, err := sealer.Open(scratch, secret, data)
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	return session.ParseSecret(plain)
}

// SealSecret returns the session's secret, encrypted under the node's current key.
func (s Session) SealSecret(keys Keys, owner Owner) []byte {
	return keys.Sealer.Seal(nil, s.live.AppendSecret(nil), owner.append(nil))
}

// AppendChangedState appends the session's state if it has changed since it was last stored. The caller must commit the
// state with the current event, or else a sequence number could be used twice or a record be accepted twice.
func (s Session) AppendChangedState(dst []byte) (state []byte, hasChanged bool) {
	if !s.isDirty() {
		return dst, false
	}
	return s.live.AppendState(dst), true
}

func (s Session) isDirty() bool { return s.Exists() && s.live.Dirty() }

// Exists reports whether s is a session and not the zero value.
func (s Session) Exists() bool { return s.live != nil }

// HasEnded reports whether either side has closed the session, or its sequence numbers are used up.
func (s Session) HasEnded() bool { return s.live.Ended() }

// Peer describes the device that has made the session.
func (s Session) Peer() Peer {
	if !s.Exists() {
		return Peer{}
	}
	return PeerOf(s.live)
}

// PeerOf describes the device that has made a session.
func PeerOf(s *session.Session) Peer {
	return Peer{Identity: s.Identity, Proof: s.Proof, MaxMessage: s.MaxMessage(), CanRoam: s.HasLocal}
}

// Established returns the underlying session, for exported functions that take one.
func (s Session) Established() *session.Session { return s.live }

// CipherSuite returns the name of the session's cipher suite, or only "TLS" for a session over TCP.
func (s Session) CipherSuite() string {
	if s.live.IsTLS() {
		return "TLS"
	}
	return s.live.Secrets.Suite.String()
}

// Credential describes for the message log how the device has authenticated itself.
func (s Session) Credential() string {
	if len(s.live.Proof) > 0 {
		return "certificate or raw public key"
	}
	return "PSK identity " + strconv.Quote(s.live.Identity)
}

// isRouted reports whether the session has a signpost. A TLS session needs none, because its node knows the endpoint.
func (s Session) isRouted() bool { return s.Exists() && !s.live.IsTLS() }

// sign returns what the session's records are routed by: its Connection ID, or else the device's address.
func (s Session) sign(address netip.AddrPort) wire.Sign {
	if s.live.HasLocal {
		return wire.CIDSign(s.live.Local)
	}
	return wire.SecureSign(address)
}

// Decrypt returns the authentic records of a datagram that have not been received before. They are valid until the next
// call. The error says why the first of the other records was dropped.
func (s Session) Decrypt(datagram []byte) ([]session.Content, error) { return s.live.Open(datagram) }

// Unwrap returns the encoded CoAP message in a decrypted record. If the record belongs to DTLS itself, Unwrap instead
// sends the alert that answers it, if any. A repeated Finished is answered by node/transport/dtls for as long as that helps.
func Unwrap(record *session.Content, path wire.ReturnPath, fx *agenda.Effects) (message []byte, isMessage bool) {
	if record.Reply != nil {
		fx.SendBytes(path, record.Reply)
	}
	return record.Payload, record.Type == dtlsrec.TypeApplicationData
}

// Send encrypts and sends an encoded message. It shortens the diagnostic text of an error response to fit the device's
// record size limit, and returns the message in that form. recordLength is 0 if nothing was sent, because the session
// has ended or the message is too long.
func (s Session) Send(path wire.ReturnPath, message []byte, fx *agenda.Effects) (sent []byte, recordLength int) {
	sent = exchange.ClipDiagnostic(message, s.live.MaxMessage())
	return sent, fx.SendSealed(path, s.live, sent)
}

// Close ends the session and sends a close_notify alert, unless the session has already ended.
func (s Session) Close(path wire.ReturnPath, fx *agenda.Effects) { fx.SendClose(path, s.live) }
