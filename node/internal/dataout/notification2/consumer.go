package notification2

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/changelog"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/streams"
	"dormouse/node/owner"
	"dormouse/node/relations"
)

const (
	// saveInterval is how often a consumer saves its cursors, renews its claim, and looks for new
	// subscriptions while nothing happens.
	saveInterval = time.Second
	// stepTimeout bounds the start of a consumer, and an unsubscribe on its socket.
	stepTimeout = 20 * time.Second
	// maxLine bounds a message of a consumer, in bytes.
	maxLine = 1024
	// unsubscribeLine is the message with which a consumer ends its subscriber.
	unsubscribeLine = "unsubscribe_subscriber"
)

// errNoSubscription ends a consumer whose backlog has ended.
var errNoSubscription = backend.Refuse(backend.ErrNotFound, "The last subscription of this name was deleted, and the backlog with it.")

// consumer is one socket of a subscriber.
type consumer struct {
	*Service
	ticket
	record subscriber
	claim  claim
	conn   *streams.Socket
	end    context.CancelCauseFunc

	mu       sync.Mutex // guards progress
	progress *progress  // nil until the subscriber has a reader
}

// progress is how far a consumer has come with one reader.
type progress struct {
	*window
	saved []feed.Place // by shard; only the goroutine that saves uses it
}

// ServeConsumer serves a WebSocket until it ends. It returns an error only if it has written nothing.
// Once the client has the socket, its subscriber is owed all later changes.
func (s *Service) ServeConsumer(w http.ResponseWriter, r *http.Request, token string) error {
	t, err := s.openToken(token)
	if err != nil {
		return err
	}
	ctx, release, err := s.o.Hub.Admit(context.WithoutCancel(r.Context()), t.grant, Needs)
	if err != nil {
		return err
	}
	defer release()
	if err := streams.CheckUpgrade(r); err != nil {
		return err
	}
	c := &consumer{Service: s, ticket: t, claim: claim{Subscriber: t.grant.Tenant + "/" + t.name(), Holder: rand.Uint64()}}
	ctx, c.end = context.WithCancelCause(ctx)
	defer c.end(nil)
	starting, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if err := s.awaitClaim(starting, c.claim); err != nil {
		return err
	}
	var running sync.WaitGroup
	defer func() {
		c.end(nil)
		running.Wait()
		c.finish()
	}()
	if c.record, err = s.openSubscriber(starting, &t); err != nil {
		return err
	}
	f, kinds, err := c.openFollower(starting)
	if err != nil {
		return err
	}
	var accepted bool
	if c.conn, accepted = streams.Accept(ctx, w, r, maxLine); !accepted {
		f.Close()
		return nil
	}
	running.Go(func() { c.end(c.readLines(ctx)) })
	running.Go(func() { c.end(repeat(ctx, c.renew)) })
	running.Go(func() { c.end(repeat(ctx, c.save)) })
	c.end(c.deliver(ctx, f, kinds))
	<-c.conn.Closed()
	return nil
}

// finish saves the last acknowledgements, and only then lets the next consumer in.
func (c *consumer) finish() {
	ctx, cancel := context.WithTimeout(context.Background(), claimPatience)
	defer cancel()
	_ = c.save(ctx) // if it fails, messages come again
	c.claim.Release = true
	_ = claimMethod.Do(ctx, c.Service, c.claim) // if it fails, the claim runs out
}

func (c *consumer) currentProgress() *progress {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.progress
}

func (c *consumer) setProgress(p *progress) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.progress = p
}

// openFollower follows the kinds that the subscriptions have now. It goes on behind what this
// consumer has sent, or else from the stored cursors.
func (c *consumer) openFollower(ctx context.Context) (*streams.Follower, changelog.Kinds, error) {
	kinds, err := c.updateReader(ctx, c.grant.Tenant, c.name(), c.record)
	if err != nil {
		return nil, 0, err
	}
	if kinds == 0 {
		if c.currentProgress() != nil {
			return nil, 0, errNoSubscription
		}
		return c.o.Hub.Follow(c.grant.Identity, 0, nil), 0, nil
	}
	places, err := owner.AskShards(c.o.Log.Shards(), func(shard ids.Shard) (feed.Place, error) {
		return c.o.Log.Place(ctx, c.record.readerIn(c.grant.Tenant), shard)
	})
	if err != nil {
		return nil, 0, err
	}
	if p := c.currentProgress(); p != nil {
		passed, _ := p.positions()
		for shard := range places {
			places[shard].Cursor = passed[shard]
		}
		return c.o.Hub.Follow(c.grant.Identity, kinds, places), kinds, nil
	}
	f := c.o.Hub.Follow(c.grant.Identity, kinds, places)
	c.setProgress(&progress{newWindow(f.Position()), places})
	return f, kinds, nil
}

// deliver sends messages, with a new follower each time that the kinds change. It closes f, and
// returns why it cannot go on.
func (c *consumer) deliver(ctx context.Context, f *streams.Follower, kinds changelog.Kinds) error {
	for {
		err := c.deliverKinds(ctx, f, kinds)
		if f.Close(); err != nil {
			return err
		}
		if f, kinds, err = c.openFollower(ctx); err != nil {
			return err
		}
	}
}

// deliverKinds returns nil when the subscriptions have other kinds.
func (c *consumer) deliverKinds(ctx context.Context, f *streams.Follower, kinds changelog.Kinds) error {
	for {
		quiet, cancel := context.WithTimeout(context.Background(), saveInterval)
		b, ok, err := f.Next(ctx, quiet.Done())
		if cancel(); err != nil {
			return err
		}
		t, err := c.topicOf(c.grant.Tenant, c.subscription) // after the read: a subscription is older than its changes
		if err != nil || t.kinds != kinds {
			return err
		}
		if ok {
			if err := c.sendBatch(ctx, &t, b, f.Position()[b.Shard]); err != nil {
				return err
			}
		}
	}
}

// sendBatch sends what the topic wants of a batch, which ends at the cursor.
func (c *consumer) sendBatch(ctx context.Context, t *topic, b streams.Batch, end changelog.Cursor) error {
	p := c.currentProgress()
	above := streams.Ancestry{Parents: relations.Graph{State: c.o.State, Shards: c.o.Log.Shards()}.Parents}
	for i := range b.Messages {
		m := &b.Messages[i]
		frame, err := t.frameFor(m, &above)
		switch {
		case err != nil:
			return err
		case frame == nil:
			p.pass(b.Shard, m.Cursor)
		case !p.add(ctx.Done(), m):
			return context.Cause(ctx)
		case c.conn.Write(frame) != nil:
			return context.Canceled
		}
	}
	p.pass(b.Shard, end)
	return nil
}

// readLines takes acknowledgements until the socket is closed.
func (c *consumer) readLines(ctx context.Context) error {
	for {
		text, err := c.conn.Read()
		if err != nil {
			return context.Canceled
		}
		line := strings.TrimSpace(string(text))
		if line == unsubscribeLine {
			c.end(c.unsubscribe(ctx))
		} else if p := c.currentProgress(); p != nil {
			p.acknowledge(line)
		}
	}
}

// unsubscribe goes on if the socket is closed meanwhile: a client need not wait for it.
func (c *consumer) unsubscribe(ctx context.Context) error {
	by, err := c.o.Hub.Check(&c.grant)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTimeout)
	defer cancel()
	return c.removeSubscriber(ctx, &by, c.name())
}

// repeat calls f every saveInterval, until it fails or ctx ends.
func repeat(ctx context.Context, f func(context.Context) error) error {
	for timing.Sleep(ctx, saveInterval) {
		if err := f(ctx); err != nil {
			return err
		}
	}
	return nil
}

// renew fails if the subscriber or its last subscription is gone, or if it has another consumer.
func (c *consumer) renew(ctx context.Context) error {
	if err := claimMethod.Do(ctx, c.Service, c.claim); errors.Is(err, backend.ErrConflict) {
		return err
	}
	if c.currentProgress() != nil { // deliver does not notice it while it waits for acknowledgements
		if t, err := c.topicOf(c.grant.Tenant, c.subscription); err == nil && t.kinds == 0 {
			return errNoSubscription
		}
	}
	return c.checkSubscriber(c.grant.Tenant, c.name(), c.record)
}

// save stores the cursors that have moved. A shard that fails is tried again the next time. It fails
// only if the reader is gone although it is needed, which a new connection repairs.
func (c *consumer) save(ctx context.Context) error {
	p := c.currentProgress()
	if p == nil {
		return nil
	}
	_, acknowledged := p.positions()
	_, err := owner.AskShards(c.o.Log.Shards(), func(shard ids.Shard) (_ owner.Nothing, err error) {
		place, to := &p.saved[shard], acknowledged[shard]
		if place.Cursor == to {
			return
		}
		if err = c.o.Log.SaveCursor(ctx, place.Reader, shard, place.Generation, to, nil); err == nil {
			place.Cursor = to
		} else if !errors.Is(err, backend.ErrNotFound) {
			err = nil
		}
		return
	})
	if t, _ := c.topicOf(c.grant.Tenant, c.subscription); err != nil && t.kinds != 0 {
		return backend.Refuse(backend.ErrBusy, "The backlog of the subscriber was deleted: connect again.")
	}
	return nil
}
