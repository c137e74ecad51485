package streams

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/node/api"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/groups"
)

const (
	// reloadInterval is how often a request that is waiting for a Bayeux session's messages checks whether
	// another node has changed that session.
	reloadInterval = 2 * time.Second
	// gatherTime is how long a Bayeux poll keeps reading after it has found its first messages, so that it
	// can return more of them in one response.
	gatherTime = 20 * time.Millisecond
	// fullAnswer is the response size in bytes at which a poll stops reading further pages of the log.
	fullAnswer = 256 << 10
)

// errTakenOver is the error that closes a WebSocket when another connection has taken over its session.
var errTakenOver = api.Refuse(api.ErrForbidden, "Another connection has taken over this session.")

// poll returns the pending messages of a Bayeux session. If there are none, it waits for at most the duration
// hold. Before it returns, it commits the session's position after these messages. The argument holder is 0
// for long polling. Otherwise it identifies the calling WebSocket, and poll fails if another connection has
// taken over the session.
func (s *Realtime) poll(ctx context.Context, c *client, id clientID, holder uint64, hold time.Duration) ([][]byte, error) {
	deadline := time.Now().Add(hold)
	for {
		edited := s.edits.watch(id)
		stored, err := s.loadOwn(c, id)
		if err != nil {
			return nil, err
		}
		if holder != 0 && stored.Holder != holder {
			return nil, errTakenOver
		}
		p := &poll{Realtime: s, id: id, session: stored, edited: edited}
		messages, err := p.run(ctx, c, deadline)
		if !isChanged(err) {
			return messages, err
		}
	}
}

// poll holds the state of one attempt to collect messages for a specific revision of a Bayeux session.
type poll struct {
	*Realtime
	id      clientID
	session *session
	edited  context.Context

	subscriptions []subscription
	follower      *Follower
	messages      [][]byte
	bytes         int
}

// run collects the session's messages, waiting until deadline for the first message, and commits the
// new position. If the session was changed in the meantime, it returns errChanged and no messages.
func (p *poll) run(ctx context.Context, c *client, deadline time.Time) ([][]byte, error) {
	subscriptions, kinds := p.session.subscriptions()
	p.subscriptions, p.follower = subscriptions, p.o.Hub.FollowLive(c.grant.Identity, kinds, p.session.Position.unpack())
	defer p.follower.Close()
	for {
		if err := p.checkPermission(c, kinds); err != nil {
			return nil, err
		}
		p.renewLeases(ctx, c, kinds)
		if err := p.collect(ctx, min(time.Until(deadline), reloadInterval)); err != nil {
			return nil, err
		}
		if len(p.messages) > 0 || !time.Now().Before(deadline) {
			break
		}
		p.edited = p.edits.watch(p.id)
		if now, err := p.load(p.id); err != nil || now.Revision != p.session.Revision {
			return nil, errChanged
		}
	}
	if err := p.advance(ctx, p.follower.Position()); err != nil {
		return nil, err
	}
	return p.messages, nil
}

// renewLeases restarts change logging for a Bayeux session that has been idle for a long time. Shards log
// changes for such sessions only under expiring leases, which may have run out. If the renewal fails, the
// poll continues with the shards that it can read, and the Hub retries later.
func (p *poll) renewLeases(ctx context.Context, c *client, kinds changelog.Kinds) {
	if p.session.idle(time.Now()) > Linger {
		ctx, cancel := context.WithTimeout(ctx, reloadInterval)
		defer cancel()
		_ = p.o.Hub.Lease(ctx, c.grant.Identity, kinds)
	}
}

// collect gathers the messages for a Bayeux session's response. It waits for the first message for at most
// the given duration, and then adds any further messages that are already available.
func (p *poll) collect(ctx context.Context, wait time.Duration) error {
	waiting, stop := context.WithTimeout(p.edited, wait)
	defer stop()
	for end := time.Now().Add(reloadInterval); p.bytes < fullAnswer && time.Now().Before(end); {
		b, ok, err := p.follower.Next(ctx, waiting.Done())
		if !ok {
			return err
		}
		above := Ancestry{Parents: groups.Graph{State: p.o.State, Shards: p.env.Shards}.Parents, DevicesOnly: p.session.Agent}
		had := len(p.messages)
		for i := range b.Messages {
			if p.messages, err = appendDeliveries(p.messages, p.subscriptions, &b.Messages[i], &above); err != nil {
				return err
			}
		}
		for _, text := range p.messages[had:] {
			p.bytes += len(text)
			stop()
		}
		if had > 0 && time.Until(end) > gatherTime { // a steady trickle of messages must not delay the response
			end = time.Now().Add(gatherTime)
		}
	}
	return nil
}

// advance commits the session's new log position. If the position has not changed, it writes only once
// per touchInterval, to record that the session is still in use.
func (p *poll) advance(ctx context.Context, to feed.Position) error {
	e := edit{Advance: p.session.Revision}
	if p.session.Position != nil {
		e.Position = packPosition(to)
	}
	if slices.Equal(e.Position, p.session.Position) && p.session.idle(time.Now()) < touchInterval {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout) // not cancellable, because messages before a committed position must be sent
	defer cancel()
	err := p.edit(ctx, p.id, e)
	if errors.Is(err, api.ErrUnknown) { // the outcome is unknown, and duplicates are better than lost messages
		return nil
	}
	return err
}
