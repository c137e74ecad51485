package dtls

import (
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

// ErrOptions is returned by New for options that make no front.
var ErrOptions = errors.New("incomplete options")

// Options of New. PSK or Keys, Send and Commit are needed; the zero value of the others
// is a default. The functions are called concurrently and must not call Close.
type Options struct {
	// PSK looks up the key of an identity and the endpoint that it belongs to, at the
	// listener that the path names.
	// It may block, and a handshake lasts until it returns. It should take the
	// same time for an unknown identity (ok is false) as for a known one.
	PSK func(path wire.ReturnPath, identity []byte) (c Credential, ok bool)

	// Keys is used in place of PSK. It returns all keys that an identity may use, the
	// newest first, and none for an unknown identity. An error says that the keys cannot be
	// read now: the client gets internal_error, which does not count against its prefix.
	Keys func(path wire.ReturnPath, identity []byte) ([]Credential, error)

	// Certificate returns ours, for the listener that the path names and the server name
	// that the client asks for, which may be "". The private key is ECDSA on P-256, and its
	// public part is also our raw key. It may block. Without a certificate, only PSK is on offer.
	Certificate func(path wire.ReturnPath, serverName string) (*tls.Certificate, error)

	// Authenticate decides whether a client with a certificate or raw key gets in, and as
	// which endpoint. It is called only after the client's CertificateVerify and Finished
	// were checked, and may block. An error that wraps ErrUnknownCA or one of its
	// siblings refuses the client. Any other error is treated like one of Keys. A Credential
	// beside an error may name the endpoint, for Failed. Nil: only PSK is on offer.
	Authenticate func(path wire.ReturnPath, c Client) (Credential, error)

	// NewCID makes the Connection ID of a session, before its identity is
	// known. Nil: none is offered, and clients stay with their address.
	NewCID func() ids.CID

	// Resume returns the session that has an ID, and the name of its endpoint. It may block. An error that wraps
	// ErrUnknownSession or one of its siblings leads to a full handshake, and so does any other error that is not
	// Transient. After a transient error the front waits for the client to repeat its hello. Resumption needs
	// NewSessionID and Deliver. If Resume is nil, no session IDs are issued.
	Resume func(id ids.SessionID) (s *session.Resumption, endpoint string, err error)

	// NewSessionID makes the ID of a session, before its identity is known.
	NewSessionID func() ids.SessionID

	// Deliver passes a record to the resumed session that has just been committed. It must not block, and must not keep
	// the bytes.
	Deliver func(path wire.ReturnPath, record []byte)

	// Stays reports the paths whose clients stay with their address all the same; nil:
	// none do.
	Stays func(path wire.ReturnPath) bool

	// Send sends a datagram, without blocking for long. The bytes are the
	// front's again when it returns.
	Send func(path wire.ReturnPath, datagram []byte)

	// Commit stores a session. done is called once, at any time, by any
	// goroutine, also before Commit returns: with nil the last flight leaves and
	// the client has its session; with an error the handshake has failed.
	Commit func(e Established, done func(error))

	// Transient reports that an error of Keys, Authenticate or Commit may pass. The client then
	// gets no alert, and all three are tried again when it repeats its flight. Default: none may.
	Transient func(error) bool

	// MaxHalfOpen is the most handshakes under way, default 4096. Each takes
	// about 1 kB, 3 kB with certificates, and 24 kB with the longest messages.
	MaxHalfOpen int

	// Rate is how many handshakes begin in a second of a storm, and twice as many may
	// while few wait; default: any number. One with a certificate or raw key counts as five.
	Rate int

	// Busy reports that a tenth of Rate should do. It must be quick. Default: never.
	Busy func() bool

	// QueueBytes is the memory for hellos that wait because of Rate, MaxHalfOpen or
	// PerPrefix. Default: they are passed over.
	QueueBytes int

	// PerPrefix is the most under way from one source prefix (/24 of IPv4, /64 of
	// IPv6), default a quarter of MaxHalfOpen. Mobile operators have thousands of
	// devices behind one prefix.
	PerPrefix int

	// FailuresPerPrefix is how many handshakes from one source prefix may fail
	// for a key, identity or certificate that is refused in a minute, before its
	// ClientHellos are passed over; default 600.
	FailuresPerPrefix int

	// MaxFinal is the most finished handshakes whose last flight is kept for
	// clients that did not get it, default 16384; the oldest goes first. Each
	// takes about 2 kB.
	MaxFinal int

	// Timeout is how long a client may be silent before its handshake ends, and then the
	// keeping of its last flight; default, and at most, 90 s. Each ends after 5 minutes in any case.
	Timeout time.Duration

	// CookieKey is the secret of cookies, at least 16 bytes: the same for all
	// nodes that a client's second datagram may reach. Nil: a random one.
	CookieKey []byte

	// Events to tell of.
	Events Events

	// Audit, where set, is told of the records of epoch 1 that each handshake
	// seals, with its Finished: key block, epoch and sequence number, record. It is for
	// tests: see actors/session.
	Audit func(keyBlock []byte, epoch uint16, sequence uint64, record []byte)
}

// Credential is what PSK and Keys know of an identity, and Authenticate of a client.
type Credential struct {
	Key      []byte // pre-shared
	Endpoint string
	Serial   uint64 // of the key: Commit can see that it was changed meanwhile

	// Proof is what the session keeps of a certificate or raw key: at most session.MaxProof
	// bytes, which mean nothing to the front.
	Proof []byte

	// IsEnded marks a key that is no longer valid. A handshake with it fails like one with a wrong key, but with ErrEndedKey.
	IsEnded bool
}

// Established is a session as the handshake leaves it. Commit owns all of it.
type Established struct {
	Path     wire.ReturnPath
	Identity []byte // of the pre-shared key; nil with a certificate or raw key
	Endpoint string // of the Credential
	Serial   uint64 // likewise
	Proof    []byte // likewise

	// RecordLimit is the most plaintext that the client takes in a record, in
	// bytes; 0: it has named no limit.
	RecordLimit int

	// Secrets are those of epoch 1. We are the server.
	Secrets dtlsrec.Secrets

	// LocalCID is in every record of the client, if HasCID.
	LocalCID ids.CID
	HasCID   bool
	// PeerCID is what our records must carry; if it is empty they are classic.
	PeerCID []byte

	// NextSequence is beyond every sequence number that we have used in epoch 1.
	NextSequence uint64
	// ReceivedSequence is the one of the client's Finished in epoch 1, the only
	// record that was accepted: a Window begins with Accept of it.
	ReceivedSequence uint64

	// Resumption is the session that the handshake has resumed if IsResumed is set. Otherwise it lets the client resume
	// this session, and is nil if the client was given no session ID.
	Resumption *session.Resumption
	IsResumed  bool
	// OfferedSessionID reports whether the client of a full handshake had tried to resume a session.
	OfferedSessionID bool
	// Age is the time since the ClientHello with a cookie arrived.
	Age time.Duration
	// Traffic counts the datagrams of the handshake, including the last flight that is still to be sent.
	Traffic traffic.Counts
}

const (
	// maxTimeout is above the longest pause between two tries of a client: 60 s by RFC 6347
	// section 4.2.4.1, and 72 s for one that doubles the 9 s of RFC 7925 section 11 three times.
	maxTimeout  = 90 * time.Second
	maxDuration = 5 * time.Minute
)

func (o Options) withDefaults() (Options, error) {
	if o.PSK == nil && o.Keys == nil || o.Send == nil || o.Commit == nil {
		return o, fmt.Errorf("the options Send and Commit, and either PSK or Keys, must be set: %w", ErrOptions)
	}
	if o.Resume != nil && (o.NewSessionID == nil || o.Deliver == nil) {
		return o, fmt.Errorf("the option Resume needs NewSessionID and Deliver: %w", ErrOptions)
	}
	if o.CookieKey == nil {
		o.CookieKey = make([]byte, 32)
		rand.Read(o.CookieKey) // never fails
	}
	if len(o.CookieKey) < 16 {
		return o, fmt.Errorf("a cookie key of %d bytes is too short: %w", len(o.CookieKey), ErrOptions)
	}
	if o.Keys == nil {
		o.Keys = keysOf(o.PSK)
	}
	if o.Busy == nil {
		o.Busy = func() bool { return false }
	}
	o.MaxHalfOpen = orDefault(o.MaxHalfOpen, 4096)
	o.PerPrefix = orDefault(o.PerPrefix, max(1, o.MaxHalfOpen/4))
	o.FailuresPerPrefix = orDefault(o.FailuresPerPrefix, 600)
	o.MaxFinal = orDefault(o.MaxFinal, 16384)
	if o.Transient == nil {
		o.Transient = func(error) bool { return false }
	}
	if o.Timeout <= 0 || o.Timeout > maxTimeout {
		o.Timeout = maxTimeout
	}
	return o, nil
}

func orDefault(value, otherwise int) int {
	if value <= 0 {
		return otherwise
	}
	return value
}

// prefixOf is the source prefix that limits count by.
func prefixOf(a netip.Addr) netip.Prefix {
	a = a.Unmap().WithZone("")
	bits := 64
	if a.Is4() {
		bits = 24
	}
	p, _ := a.Prefix(bits) // a prefix of that length exists for every address
	return p
}
