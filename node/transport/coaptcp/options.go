package coaptcp

import (
	"context"
	"crypto/tls"
	"time"

	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Options configure a Server. All functions are required, except that the three for TLS are needed only with
// SecureAddresses. They are called concurrently, and must not block unless their comment allows it.
type Options struct {
	// Addresses and SecureAddresses are the host:port of the listeners for TCP and for TLS.
	Addresses, SecureAddresses []string
	// Node is this node in return paths, and Key hashes endpoint names.
	Node ids.Node
	Key  ids.Key

	// MaxConnections limits the connections of all listeners together.
	MaxConnections int
	// PingAfter is the silence after which a device gets a Ping. 0 means never.
	PingAfter time.Duration

	// Forward takes a datagram to an endpoint. It may drop the datagram, and must not change or keep it. If age is not 0,
	// the endpoint must treat the datagram as having arrived that long ago.
	Forward func(path wire.ReturnPath, to ids.Endpoint, datagram []byte, age time.Duration)

	// AwaitTurn blocks until the node's rate limit allows a TLS handshake.
	AwaitTurn func(ctx context.Context) error
	// Certificate returns the server's certificate for the name that a client has asked for, which may be "". It may block.
	Certificate func(path wire.ReturnPath, serverName string) (*tls.Certificate, error)
	// Establish decides whether a client may connect, and makes the connection its endpoint's current one. The client has
	// proven that it has the key of the first certificate, and nothing else has been checked. Establish may block until
	// ctx ends. It returns the endpoint's name, and reports any rejection itself. The text of its error is sent to the
	// client; see also Rejection.
	Establish func(ctx context.Context, h Handshake) (name string, err error)

	// Faulted is told why a connection was rejected or aborted. It may block, which delays only that connection.
	Faulted func(path wire.ReturnPath, f Fault)
	// Rejected is told of a request that no endpoint could serve.
	Rejected func(path wire.ReturnPath, m *coap.Message, fault intake.Fault)
}

// Rejection is an error of Options.Establish after which the device has no connection. The server delays the Abort for a
// client that is rejected repeatedly.
type Rejection struct {
	Why string // the text of the Abort
	// Alert should be set if the client has no right to connect. With TLS 1.2, it then fails the handshake, and no Abort is
	// sent. Clients tend to reconnect at once if a connection ends after a successful handshake.
	Alert dtlsrec.AlertDescription
}

func (r *Rejection) Error() string { return r.Why }

// Fault describes a connection that the server has rejected or aborted.
type Fault struct {
	Kind     FaultKind
	Why      string       // what the client was told, or the error of its TLS handshake
	Endpoint ids.Endpoint // the device that used the connection, or 0 if that is unknown
	Name     string       // its name, or "" if that is unknown
}

// FaultKind is the cause of a Fault.
type FaultKind uint8

const (
	BadFrame           FaultKind = iota // a frame was malformed or too long
	Stalled                             // a frame came too slowly, or the client did not read
	TooManyConnections                  // Options.MaxConnections
	BadHandshake                        // the TLS handshake has failed or timed out
	faultKinds
)

// FaultKinds is the number of kinds, for tables of counters.
const FaultKinds = int(faultKinds)

var faultKindNames = [faultKinds]string{"bad_frame", "stalled", "too_many_connections", "tls_handshake"}

func (k FaultKind) String() string { return faultKindNames[k] }
