package conn

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// Host is what a connection needs of its endpoint. All methods are called during an event of the endpoint, and may
// use the connection again. The implementation must be a single pointer, so that making a Conn does not allocate.
type Host interface {
	Receiver
	Authority
	Store
	Reporter
}

// Receiver is the layer above the connection.
type Receiver interface {
	// Deliver handles the message that is now in Datagram.Message. event is Datagram.Event.
	Deliver(now time.Time, event any, r Received, fx *agenda.Effects)
	// ServeDownload handles a request for firmware that came in the side session with the given sign. The response is
	// sent later, with Conn.SendInSideSession, and may have at most maxMessage bytes unless that is 0.
	ServeDownload(path wire.ReturnPath, m *coap.Message, side wire.Sign, maxMessage int, fx *agenda.Effects)
	// RepeatRequest sends the server's outstanding request again, if there is one.
	RepeatRequest(now time.Time, fx *agenda.Effects)
	// IsAwake reports whether the device is believed to listen.
	IsAwake(now time.Time) bool

	// SessionBeginning is called before a session becomes the main one. The device may have restarted, so it may not
	// recognise a repetition of any earlier request.
	SessionBeginning(now time.Time, fx *agenda.Effects)
	// SessionBegun is called once that session is in place. previous is the path that the device had before.
	SessionBegun(now time.Time, origin Origin, previous wire.ReturnPath, fx *agenda.Effects)
	// SessionEnding is called before the main session is removed without a successor. proof is its Peer.Proof.
	SessionEnding(now time.Time, proof []byte, fx *agenda.Effects)
	// PathLost is called when the TCP connection of a device without credentials has closed.
	PathLost(now time.Time, fx *agenda.Effects)
	// IsPathLost reports whether that has happened to the current connection.
	IsPathLost() bool
	// RequestNotWritten is called if one transmission of the request with the given token has not reached the TCP
	// connection. The token may be empty.
	RequestNotWritten(token []byte)
	// StreamClosed is called after the node of the device's TCP connection has reported it closed.
	StreamClosed(now time.Time, fx *agenda.Effects)
}

// Authority decides whether a device may use its sessions.
type Authority interface {
	// IsSuspended reports whether the device or its tenant is suspended.
	IsSuspended() bool
	// JudgeProof returns why the certificate or raw public key behind a proof is no longer accepted. It returns "" if it
	// is accepted or the proof is empty, and an error if it cannot tell.
	JudgeProof(now time.Time, proof []byte) (why string, err error)
	// HasCredentials reports whether the device still has the credentials with which a session was made.
	HasCredentials(s *session.Session, serial uint64) bool
}

// Store reads the connection's records. A failed read also fails the event.
type Store interface {
	// Keys returns what is needed to store and restore sessions.
	Keys() Keys
	// ReadSecret returns the record of wire.ClassSecret, or an error if there is none. The result is valid only until
	// the shard reads or writes another record.
	ReadSecret() ([]byte, error)
	// Read returns the endpoint's record of another class.
	Read(class wire.Class) (record []byte, found bool, err error)
}

// Reporter serves notices and the device's message log.
type Reporter interface {
	// Name returns the endpoint's name, or "" if it has not been read.
	Name() string
	// DescribeRejection describes the device for the operators' list of rejected devices.
	DescribeRejection(why string) *agenda.Refused
	// TraceSent adds an outgoing message to the message log, if the device has one.
	TraceSent(path wire.ReturnPath, message []byte, fx *agenda.Effects)
	// TraceEvent adds a change of the connection to the message log, if the device has one.
	TraceEvent(what string, fx *agenda.Effects)
}
