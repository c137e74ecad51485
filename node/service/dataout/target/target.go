// Package target delivers the messages of a subscription to external servers: webhooks, MQTT brokers,
// NATS JetStream, Kafka, PostgreSQL and email.
//
// A Target connects only through an outbound.Guard, which restricts the allowed addresses. A Target
// neither queues nor retries messages. It reports which messages the server has acknowledged, and its
// caller decides which to resend.
package target

import (
	"context"
	"time"

	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/mail"
)

// Target delivers the messages of one subscription from one node to an external server. It connects
// when it is first used, and reconnects after a failure. Its methods may be called concurrently.
type Target interface {
	// Send delivers a batch of messages from one shard, and returns the number of messages at the start
	// of the batch that the server has acknowledged. The messages of a device arrive in order: a
	// message is not delivered for the first time until all earlier messages of that device have been
	// delivered.
	//
	// If n is less than len(batch), err gives the reason. A *RefusedError means that a message was
	// rejected, and any other error concerns the target as a whole. Send returns soon after ctx ends.
	// Errors never contain secrets.
	Send(ctx context.Context, batch []feed.Message) (n int, err error)
	// Close closes the connections to the server.
	Close()
}

// RefusedError reports that the target server is working, but will never accept a message in its
// current form.
type RefusedError struct {
	Reason string
	// Among is the number of messages that the rejection covers, starting with the first unacknowledged
	// message. If Among is greater than 1, at least one of these messages caused the rejection.
	Among int
}

func (e *RefusedError) Error() string { return e.Reason }

// CrashError reports that the target server failed while handling a request, possibly because of one of
// the messages.
type CrashError struct{ Reason string }

func (e *CrashError) Error() string { return e.Reason }

// BusyError reports that the target server has asked the sender to pause for the duration Wait before
// the next request.
type BusyError struct {
	Reason string
	Wait   time.Duration
}

func (e *BusyError) Error() string { return e.Reason }

// GoneError reports that the target server permanently accepts no more messages. This error pauses the
// subscription.
type GoneError struct{ Reason string }

func (e *GoneError) Error() string { return e.Reason }

// Env holds the settings of the node and the subscription that a Target needs in addition to its
// Config.
type Env struct {
	Guard *outbound.Guard
	// Node and Subscription identify the node and the subscription uniquely within the cluster.
	// Generation increases whenever the subscription is rewound. Targets build client IDs and
	// deduplication IDs from these values.
	Node, Subscription string
	Generation         uint64
	// Mail is the SMTP server that the operator has configured, or nil. Name is the subscription name
	// to show in emails.
	Mail *mail.Server
	Name string
}
