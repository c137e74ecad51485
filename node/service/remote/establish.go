package remote

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// numbersPerTry separates the DTLS sequence numbers of two tries to establish a session. The endpoint may have stored the
// first try, sent a few requests in that session and replaced it before the second try arrives. It then no longer
// recognises the session, and would use the same nonces again.
const numbersPerTry = 1 << 14

// Establish takes a session to its endpoint, wherever that is. ev.Reply is called
// once, from any goroutine, with nil when the session is committed. It does not
// block.
//
// An attempt with an unknown outcome is repeated. After a full handshake that is safe, because the client cannot use
// the session before it has received the server's last flight. If the client has meanwhile given up and made a newer
// session, the endpoint rejects the repetition because of its Age. A client that resumes a session uses it before the
// commit, so the endpoint recognises that repetition by session.Resumption.Turn.
func (r *Router) Establish(id ids.Endpoint, ev *endpoint.Establish) {
	posted := time.Now()
	request := func() []byte { // each try gets its own copy, because an endpoint that fails has changed the session
		aged := *ev
		aged.Age += time.Since(posted)
		if !ev.Path.IsStream() && aged.Age < traffic.MinPatience {
			aged.Age = 0
		}
		return appendEstablish(nil, id, &aged)
	}
	endTry := func(err error) error {
		if _, isElsewhere := errors.AsType[*owner.Elsewhere](err); err != nil && !isElsewhere && !ev.Session.IsTLS() {
			ev.Session.Skip(numbersPerTry)
		}
		return err
	}
	err := r.errand(func(ctx context.Context) {
		_, err := r.Route(ctx, r.Env.Shards.Of(id), owner.Trip{
			Here: func(ctx context.Context) error {
				_, copied, err := parseEstablish(request()[1:])
				if err != nil {
					return err
				}
				return endTry(r.establish(ctx, id, copied))
			},
			There: func(ctx context.Context, to ids.Node) error {
				_, err := r.Ask(ctx, to, owner.KindEstablish, request())
				return endTry(err)
			},
			Repeat: true,
		})
		ev.Reply(err)
	})
	if err != nil {
		ev.Reply(err)
	}
}

// establish posts a session here and waits for the commit.
func (r *Router) establish(ctx context.Context, id ids.Endpoint, ev endpoint.Establish) error {
	done := make(chan error, 1)
	ev.Reply = func(err error) { done <- err }
	if err := r.parts.Load().shell.Post(id, &ev); err != nil {
		return err
	}
	return settled(ctx, done)
}

// settled waits for the answer to what was taken: that the shard was lost says
// nothing then.
func settled(ctx context.Context, done <-chan error) error {
	select {
	case err := <-done:
		if errors.Is(err, endpoint.ErrMoved) {
			return &owner.Elsewhere{By: "this node, which has handed the shard over,"}
		}
		if errors.Is(err, endpoint.ErrElsewhere) || errors.Is(err, endpoint.ErrClosed) {
			return fmt.Errorf("%w: %v", api.ErrUnknown, err)
		}
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w: %v", api.ErrUnknown, ctx.Err())
	}
}

// appendEstablish appends version endpoint(8) serial [extension] path secret state. It holds
// keys: it travels between nodes that know each other, and is never logged.
func appendEstablish(dst []byte, id ids.Endpoint, ev *endpoint.Establish) []byte {
	dst = binary.AppendUvarint(id.Append(append(dst, owner.Version)), ev.Serial)
	if ev.Resumption != nil || ev.Age.Milliseconds() > 0 || ev.Traffic != (traffic.Handshake{}) {
		dst = appendExtension(dst, ev)
	}
	dst = appendBytes(dst, ev.Path.Append(nil))
	dst = appendBytes(dst, ev.Session.AppendSecret(nil))
	return ev.Session.AppendState(dst)
}

// parseEstablish reads what is behind the version. The session copies what it keeps.
func parseEstablish(b []byte) (id ids.Endpoint, ev endpoint.Establish, err error) {
	malformed := owner.RequestError("the request from another node to establish a DTLS session is malformed")
	f := wire.NewFields(b)
	id = ids.Endpoint(f.Uint64())
	ev.Serial = f.Uvarint()
	path := f.Bytes()
	if len(path) == 0 {
		parseExtension(&f, &ev)
		path = f.Bytes()
	}
	n := 0
	if ev.Path, n, err = wire.ParseReturnPath(path); err != nil || n != len(path) {
		return 0, endpoint.Establish{}, malformed
	}
	secret, state := f.Bytes(), f.Rest()
	if f.Err() != nil {
		return 0, endpoint.Establish{}, malformed
	}
	if ev.Session, err = session.ParseSecret(secret); err != nil || ev.Session.ParseState(state) != nil {
		return 0, endpoint.Establish{}, malformed
	}
	return id, ev, nil
}

// The flags in a request's extension.
const (
	establishResumed       = 1 << 0
	establishWantsToResume = 1 << 1
	establishTraffic       = 1 << 2
)

// appendExtension appends a request's optional fields. They begin with an empty text, which no path is.
func appendExtension(dst []byte, ev *endpoint.Establish) []byte {
	var flags byte
	if ev.IsResumed {
		flags |= establishResumed
	}
	if ev.WantsToResume {
		flags |= establishWantsToResume
	}
	if ev.Traffic != (traffic.Handshake{}) {
		flags |= establishTraffic
	}
	var resumption []byte
	if ev.Resumption != nil {
		resumption = ev.Resumption.Append(nil)
	}
	dst = binary.AppendUvarint(append(dst, 0, flags), uint64(ev.Age.Milliseconds()))
	if flags&establishTraffic != 0 {
		dst = ev.Traffic.Counts.Append(append(dst, ev.Traffic.RecordOverhead))
	}
	return appendBytes(dst, resumption)
}

// parseExtension reads what follows the empty text, and makes f fail if that is malformed.
func parseExtension(f *wire.Fields, ev *endpoint.Establish) {
	flags := f.Byte()
	ev.Age = time.Duration(min(f.Uvarint(), math.MaxInt32)) * time.Millisecond
	if flags&establishTraffic != 0 {
		ev.Traffic.RecordOverhead = f.Byte()
		ev.Traffic.Counts = traffic.ParseCounts(f)
		flags &^= establishTraffic
	}
	var err error
	if resumption := f.Bytes(); len(resumption) > 0 || flags != 0 { // both flags concern the resumable session
		ev.Resumption, err = session.ParseResumption(resumption)
	}
	if err != nil || flags&^(establishResumed|establishWantsToResume) != 0 {
		f.Fail()
	}
	ev.IsResumed, ev.WantsToResume = flags&establishResumed != 0, flags&establishWantsToResume != 0
}

func (r *Router) serveEstablish(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	id, ev, err := parseEstablish(request)
	if err != nil {
		return 0, nil, err
	}
	shard := r.Env.Shards.Of(id)
	if err := r.Leads(shard); err != nil {
		return shard, nil, err
	}
	return shard, dst, r.establish(ctx, id, ev)
}
