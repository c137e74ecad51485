package dtls

import (
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

// Events are the functions that are told what an operator should know. They
// must not block, and are called without any lock. Nil ones are left out.
type Events struct {
	HandshakeDone   func(Done)
	HandshakeFailed func(Failed)
	Refused         func(Refused)
	// Storm is told when many hellos wait, and when none does any more.
	Storm func(begins bool)
	// Resumption is told what has become of a session ID that a client has offered.
	Resumption func(ResumptionResult)
	// LateTraffic is told of the datagrams that a full handshake has caused after Established.Traffic was counted.
	LateTraffic func(endpoint string, counts traffic.Counts)
}

// Done says that the last flight has left.
type Done struct {
	Path     wire.ReturnPath
	Endpoint string
	Suite    dtlsrec.Suite
	CID      bool          // a Connection ID was agreed on
	Took     time.Duration // since the ClientHello with a cookie

	IsResumed bool // the handshake has resumed a session
}

// Failed says that an admitted handshake came to nothing.
type Failed struct {
	Path     wire.ReturnPath
	Kind     Failure
	Identity []byte // as far as it came to that
	Endpoint string // that PSK named with the key, and the key's serial; "" before that
	Serial   uint64
	Err      error  // what was found, or what Authenticate or Commit failed with
	Subject  string // of the client's certificate, as far as it came to that; the client chose this text

	// IsResumed means that the handshake was resuming a session. Its client may be anybody who has seen the session ID.
	IsResumed bool
}

// Failure is why a handshake failed.
type Failure uint8

const (
	WrongKey        Failure = iota // the client's key is not the identity's
	UnknownIdentity                // looks like WrongKey to the client
	TimedOut                       // the client fell silent, or the commit did
	PeerAlert                      // the client gave up
	NotCommitted                   // Commit failed
	Replaced                       // the client began anew
	Closed                         // by Close
	Broken                         // the client broke the protocol
	UnknownCA                      // ErrUnknownCA
	Expired                        // ErrExpired
	Revoked                        // ErrRevoked
	OtherName                      // ErrOtherName
	BadCertificate                 // ErrBadCertificate, or it cannot be parsed, or its key is not of P-256
	UnknownKey                     // ErrUnknownKey
	NoCertificate                  // the client sent none
	WrongSignature                 // the client does not have the private key of its certificate or raw key
	OursRefused                    // the client's alert says that it does not accept our certificate
	Internal                       // Keys, Certificate or Authenticate could not answer: the client may try again
	failures
)

var failureNames = [failures]string{
	"wrong_key", "unknown_identity", "timed_out", "peer_alert", "not_committed", "replaced", "closed", "broken",
	"unknown_ca", "expired", "revoked", "other_name", "bad_certificate", "unknown_key", "no_certificate", "wrong_signature",
	"ours_refused", "internal",
}

// FailureKinds is the number of kinds, for tables of counters.
const FailureKinds = int(failures)

func (f Failure) String() string { return failureNames[f] }

// Refused says that a datagram began or continued no handshake.
type Refused struct {
	Path wire.ReturnPath
	Kind Refusal
}

// Refusal is why.
type Refusal uint8

const (
	Malformed    Refusal = iota // no DTLS 1.2 record, no ClientHello in it, or one of a renegotiation
	Stray                       // of no handshake that is under way
	Fragmented                  // a ClientHello in fragments that is longer than maxHello
	BadCookie                   // too old, forged, or of another address: a new one was sent
	BadVersion                  // older than DTLS 1.2: alert protocol_version
	NoSuite                     // none of our suites: alert handshake_failure
	HalfOpenFull                // MaxHalfOpen handshakes are under way
	PrefixFull                  // PerPrefix of them from this prefix
	TooManyFails                // FailuresPerPrefix
	QueueFull                   // it has to wait, and QueueBytes are taken
	Abandoned                   // the client fell silent while its hello waited
	refusals
)

var refusalNames = [refusals]string{
	"malformed", "stray", "fragmented", "bad_cookie", "bad_version", "no_suite", "half_open_full", "prefix_full", "too_many_failures",
	"queue_full", "abandoned",
}

// Refusals is the number of kinds, for tables of counters.
const Refusals = int(refusals)

func (r Refusal) String() string { return refusalNames[r] }

func (e *Events) done(d Done) {
	if e.HandshakeDone != nil {
		e.HandshakeDone(d)
	}
}

func (e *Events) failed(f Failed) {
	if e.HandshakeFailed != nil {
		e.HandshakeFailed(f)
	}
}

func (e *Events) refused(path wire.ReturnPath, kind Refusal) {
	if e.Refused != nil {
		e.Refused(Refused{path, kind})
	}
}

func (e *Events) resumption(result ResumptionResult) {
	if e.Resumption != nil {
		e.Resumption(result)
	}
}
