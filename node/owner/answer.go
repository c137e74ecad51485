package owner

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"dormouse/actors/claim"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/backend"
)

// Version is the first byte of every request. The first byte of an answer holds the version and a
// status (docs/formats/calls.md).
const Version = 1

const (
	statusDone      = Version << 4   // the result follows
	statusRefused   = Version<<4 | 1 // the kind and the sentence of encodeError follow
	statusElsewhere = Version<<4 | 2 // the probable leader follows: 8 bytes, 0 for none
)

// RequestError says that a request is malformed, or of a version or kind that this node does not
// know.
type RequestError string

func (e RequestError) Error() string { return "owner: " + string(e) }

// Code returns the number that the transport sends to the caller with the error.
func (RequestError) Code() uint16 { return 1 }

// ErrAnswer says that an answer cannot be read.
var ErrAnswer = errors.New("owner: malformed answer")

// ErrNotUnderstood says that a node did not know a request, as one of an older release may not.
var ErrNotUnderstood = errors.New("did not understand")

// sentinelErrors are the errors of credentials and sessions that keep their identity between
// nodes, as those of package backend do.
var sentinelErrors = []struct {
	kind string
	err  error
}{
	{"claim taken", claim.ErrTaken}, {"claim reserved", claim.ErrReserved}, {"claim pending", claim.ErrPending},
	{"endpoint credentials", endpoint.ErrCredentials}, {"endpoint suspended", endpoint.ErrSuspended}, {"endpoint full", endpoint.ErrFull}, {"endpoint busy", endpoint.ErrBusy},
}

// encodeError splits an error into a kind and a sentence for the answer to another node. The kind
// is "" if the error is no refusal but a failure of this node.
func encodeError(err error) (kind, sentence string) {
	kind, sentence = backend.Describe(err)
	if kind != "" {
		return kind, sentence
	}
	for _, r := range sentinelErrors {
		if errors.Is(err, r.err) {
			return r.kind, err.Error()
		}
	}
	return "", sentence
}

// decodeError rebuilds the error that another node passed to encodeError, so that errors.Is finds
// the same sentinel here.
func decodeError(from ids.Node, kind, sentence string) error {
	for _, r := range sentinelErrors {
		if r.kind == kind {
			return fmt.Errorf("%w (at node %s)", r.err, from)
		}
	}
	if err, ok := backend.Described(kind, sentence); ok {
		return err
	}
	return fmt.Errorf("owner: node %s answers %q: %s", from, kind, sentence)
}

// IsElsewhere reports that nothing was done because another node leads the shard, or soon will.
func IsElsewhere(err error) bool {
	return (errors.Is(err, endpoint.ErrElsewhere) || errors.Is(err, endpoint.ErrClosed)) && !errors.Is(err, backend.ErrUnknown)
}

// appendErrorAnswer appends the answer to a request that failed. If this node does not lead the
// shard, the answer names the node that probably does. Otherwise it carries the error.
func (d *Door) appendErrorAnswer(dst []byte, shard ids.Shard, err error) []byte {
	if IsElsewhere(err) {
		node, self, known := d.Cluster.Owner(shard)
		if self || !known { // the shell is about to take or to give up the shard
			node = 0
		}
		return binary.BigEndian.AppendUint64(append(dst, statusElsewhere), uint64(node))
	}
	kind, sentence := encodeError(err)
	if kind == "" {
		d.Logger.Error("a request of another node failed", "shard", shard, "error", err)
	}
	return wire.AppendText(wire.AppendText(append(dst, statusRefused), kind), sentence)
}

// parseAnswer returns the payload of a successful answer, or the error that the node reports.
func parseAnswer(from ids.Node, answer []byte) ([]byte, error) {
	f := wire.NewFields(answer)
	switch status := f.Byte(); status {
	case statusDone:
		return f.Rest(), nil
	case statusRefused:
		kind, sentence := f.Text(), f.Text()
		if f.Err() == nil {
			return nil, decodeError(from, kind, sentence)
		}
	case statusElsewhere:
		hint := ids.Node(f.Uint64())
		if f.Err() == nil {
			return nil, &Elsewhere{"node " + from.String(), hint}
		}
	}
	return nil, fmt.Errorf("%w of node %s", ErrAnswer, from)
}

// Ask sends one request to another node and returns the payload of its answer. The error is
// backend.ErrUnknown if the request may have been carried out, and ErrNotUnderstood if the node
// rejects its form.
func (d *Door) Ask(ctx context.Context, to ids.Node, kind byte, request []byte) ([]byte, error) {
	answer, err := d.Cluster.Call(ctx, to, kind, request)
	if err == nil {
		return parseAnswer(to, answer)
	}
	var delivery interface{ NotSent() bool }
	var rejection interface{ Code() uint16 }
	switch {
	case errors.As(err, &delivery) && delivery.NotSent():
		return nil, notSentError{fmt.Errorf("owner: call node %s: %w", to, err)}
	case errors.As(err, &rejection):
		return nil, fmt.Errorf("owner: node %s %w: %w", to, ErrNotUnderstood, err)
	}
	return nil, fmt.Errorf("%w: call node %s: %v", backend.ErrUnknown, to, err)
}
