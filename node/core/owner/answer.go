package owner

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/errortext"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
)

// Version is the protocol version, which is the first byte of every request between nodes. The first
// byte of a response contains both the version and a status (docs/formats/calls.md).
const Version = 1

const (
	statusDone      = Version << 4   // success; followed by the result
	statusRefused   = Version<<4 | 1 // failure; followed by the error kind and message from encodeError
	statusElsewhere = Version<<4 | 2 // not the leader; followed by the probable leader's ID (8 bytes, 0 if unknown)
)

// RequestError indicates that a request from another node is malformed, or has a version or kind that
// this node does not support.
type RequestError string

func (e RequestError) Error() string { return string(e) }

// Code returns the error code that the transport sends to the calling node together with the message.
func (RequestError) Code() uint16 { return 1 }

// ErrAnswer indicates that the response from another node cannot be parsed.
var ErrAnswer = errors.New("malformed response")

// sentinelErrors lists the credential and session errors that errors.Is can still match after they have
// been sent to another node. Package api does the same for its own errors.
var sentinelErrors = []struct {
	kind string
	err  error
}{
	{"claim taken", keyring.ErrTaken}, {"claim reserved", keyring.ErrReserved}, {"claim pending", keyring.ErrPending},
	{"endpoint credentials", endpoint.ErrCredentials}, {"endpoint suspended", endpoint.ErrSuspended}, {"endpoint full", endpoint.ErrFull}, {"endpoint busy", endpoint.ErrBusy},
	{"endpoint overtaken", endpoint.ErrOvertaken},
}

// encodeError splits an error into a kind and a message, for the response to another node. The kind is
// empty if the error is an internal failure of this node rather than a rejection of the request.
func encodeError(err error) (kind, sentence string) {
	kind, sentence = api.Describe(err)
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

// decodeError reconstructs an error that another node serialized with encodeError, so that errors.Is
// matches the same sentinel error on this node.
func decodeError(from ids.Node, kind, sentence string) error {
	for _, r := range sentinelErrors {
		if r.kind == kind {
			return fmt.Errorf("%w (at node %s)", r.err, from)
		}
	}
	if err, ok := api.Described(kind, sentence); ok {
		return err
	}
	err := fmt.Errorf("node %s responded with the error %q: %s", from, kind, sentence)
	if kind == "" { // the other node has failed, and the sentence is the one that it would show to its own clients
		return errortext.WithPublicSentence(err, sentence)
	}
	return err
}

// IsElsewhere reports whether err means that a request was not carried out because another node leads
// the shard, or is about to take it over.
func IsElsewhere(err error) bool {
	return (errors.Is(err, endpoint.ErrElsewhere) || errors.Is(err, endpoint.ErrClosed)) && !errors.Is(err, api.ErrUnknown)
}

// appendErrorAnswer appends the response for a failed request to dst. If the request failed because
// this node does not lead the shard, the response names the probable leader. Otherwise the response
// contains the encoded error.
func (d *Door) appendErrorAnswer(dst []byte, shard ids.Shard, err error) []byte {
	if IsElsewhere(err) {
		node, self, known := d.Cluster.Owner(shard)
		if self || !known { // the shell is about to take over or release the shard
			node = 0
		}
		return binary.BigEndian.AppendUint64(append(dst, statusElsewhere), uint64(node))
	}
	kind, sentence := encodeError(err)
	if kind == "" {
		d.Logger.Error("a request from another node failed", "shard", shard, "error", err)
	}
	dst = wire.AppendText(append(dst, statusRefused), kind)
	details := api.DetailsOf(err)
	if details.IsZero() {
		return wire.AppendText(dst, sentence)
	}
	encoded, _ := json.Marshal(details) // strings always encode
	return append(wire.AppendText(dst, sentence), encoded...)
}

// parseAnswer parses the response from another node. It returns the payload of a successful response,
// the error that the node reported, or ErrAnswer if the response is malformed.
func parseAnswer(from ids.Node, answer []byte) ([]byte, error) {
	f := wire.NewFields(answer)
	switch status := f.Byte(); status {
	case statusDone:
		return f.Rest(), nil
	case statusRefused:
		kind := f.Text()
		sentence := f.Text()
		var details msgcode.Details
		if rest := f.Rest(); !f.CutOff() && (len(rest) == 0 || json.Unmarshal(rest, &details) == nil) {
			return nil, api.WithDetails(decodeError(from, kind, sentence), details)
		}
	case statusElsewhere:
		hint := ids.Node(f.Uint64())
		if f.Err() == nil {
			return nil, &Elsewhere{"node " + from.String(), hint}
		}
	}
	return nil, fmt.Errorf("%w from node %s", ErrAnswer, from)
}

// Ask sends one request to another node and returns the payload of the response. It returns
// api.ErrUnknown if the call failed but the request may have been carried out.
func (d *Door) Ask(ctx context.Context, to ids.Node, kind byte, request []byte) ([]byte, error) {
	answer, err := d.Cluster.Call(ctx, to, kind, request)
	if err == nil {
		return parseAnswer(to, answer)
	}
	var delivery interface{ NotSent() bool }
	var rejection interface{ Code() uint16 }
	switch {
	case errors.As(err, &delivery) && delivery.NotSent():
		return nil, notSentError{fmt.Errorf("cannot send a request to node %s: %w", to, err)}
	case errors.As(err, &rejection):
		return nil, fmt.Errorf("node %s did not understand the request: %w", to, err)
	}
	return nil, fmt.Errorf("%w: the request to node %s failed: %v", api.ErrUnknown, to, err)
}
