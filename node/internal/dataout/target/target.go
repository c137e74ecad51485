// Package target delivers messages to other servers: webhooks, MQTT, NATS JetStream, Kafka,
// PostgreSQL and mail.
//
// A Target connects only through an outbound.Guard. It keeps no queue and repeats nothing: it
// reports what the other server has acknowledged, and its caller decides what to send again.
package target

import (
	"context"
	"time"

	"dormouse/node/internal/dataout/alarmmail"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/outbound"
)

// Target is the way from one subscription at one node to another server. It connects when it is
// first used, and again after a failure. Its methods may be called concurrently.
type Target interface {
	// Send delivers messages of one shard, and returns how many of the first ones the server has
	// acknowledged. Messages of one device arrive in their order: none is delivered for the first
	// time before all earlier ones of its device are.
	//
	// If n is less than len(batch), err says why. A *RefusedError is about a message. Any other
	// error is about the target. Send returns soon after ctx ends. No error holds a secret.
	Send(ctx context.Context, batch []feed.Message) (n int, err error)
	// Close ends the connections.
	Close()
}

// RefusedError says that the server works, but will never take a message as it is.
type RefusedError struct {
	Reason string
	// Among is how many messages the refusal is about, beginning with the first one that is not
	// acknowledged. If it is more than 1, at least one of them is at fault.
	Among int
}

func (e *RefusedError) Error() string { return e.Reason }

// CrashError says that the server has failed while it handled a request. A message may be the cause.
type CrashError struct{ Reason string }

func (e *CrashError) Error() string { return e.Reason }

// BusyError says that the server has asked not to be called for a while.
type BusyError struct {
	Reason string
	Wait   time.Duration
}

func (e *BusyError) Error() string { return e.Reason }

// GoneError says that the server wants no more messages. The subscription pauses.
type GoneError struct{ Reason string }

func (e *GoneError) Error() string { return e.Reason }

// Env is what a Target needs to know besides its Config.
type Env struct {
	Guard *outbound.Guard
	// Node and Subscription are unique in the cluster, and Generation rises when the
	// subscription goes back in time. Client IDs and IDs against duplicates are made of them.
	Node, Subscription string
	Generation         uint64
	// Mail is the operator's server, or nil. Mails give Name as that of the subscription.
	Mail *alarmmail.Server
	Name string
}
