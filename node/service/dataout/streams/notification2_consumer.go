package streams

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/groups"
)

const (
	// saveInterval is how often a WebSocket consumer saves its position in the change log and renews the
	// lease that makes it its subscriber's only consumer. An idle consumer also checks for new subscriptions
	// at this interval.
	saveInterval = time.Second
	// stepTimeout limits the time to start a consumer, and the time to process an unsubscribe request
	// from its WebSocket.
	stepTimeout = 20 * time.Second
	// maxLine is the maximum size of a message that a client sends on its WebSocket, in bytes.
	maxLine = 1024
	// unsubscribeLine is the WebSocket message with which a client deletes its subscriber.
	unsubscribeLine = "unsubscribe_subscriber"
)

// errNoSubscription is the error that closes a consumer's connection when its last subscription, and
// therefore its backlog, has been deleted.
var errNoSubscription = api.Refuse(api.ErrNotFound, "The last subscription with this name was deleted, together with its undelivered notifications.")

// consumer is the server side of the WebSocket connection on which a subscriber receives and
// acknowledges notifications.
type consumer struct {
	*Notifications
	ticket
	record subscriber
	claim  claim
	conn   *Socket
	end    context.CancelCauseFunc

	mu       sync.Mutex // guards progress
	progress *progress  // nil until the subscriber has a reader in the change log
}

// progress tracks which messages of one change log reader a consumer has sent, which have been
// acknowledged, and which cursors have been saved.
type progress struct {
	*window
	saved []feed.Place // indexed by shard; used only by the goroutine that saves the cursors
}

// ServeConsumer upgrades the request to a WebSocket and sends the notifications of the token's
// subscriber until the connection ends. It returns an error only if it has not written a response. Once
// the client's connection is established, the subscriber is guaranteed to receive all later changes.
func (s *Notifications) ServeConsumer(w http.ResponseWriter, r *http.Request, token string) error {
	t, err := s.openToken(token)
	if err != nil {
		return err
	}
	ctx, release, err := s.o.Hub.Admit(context.WithoutCancel(r.Context()), t.grant, NotificationNeeds)
	if err != nil {
		return err
	}
	defer release()
	if err := CheckUpgrade(r); err != nil {
		return err
	}
	c := &consumer{Notifications: s, ticket: t, claim: claim{Subscriber: t.grant.Tenant + "/" + t.name(), Holder: rand.Uint64()}}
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
	c.conn, accepted = Accept(ctx, w, r, maxLine)
	if !accepted {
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

// finish saves the consumer's last acknowledgements. Only then does it release the consumer's exclusive lease
// on the subscriber, which lets the subscriber's next consumer connect.
func (c *consumer) finish() {
	ctx, cancel := context.WithTimeout(context.Background(), claimPatience)
	defer cancel()
	_ = c.save(ctx) // if this fails, some messages are delivered again
	c.claim.Release = true
	_ = claimMethod.Do(ctx, c.Notifications, c.claim) // if this fails, the claim expires by itself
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

// openFollower starts following the change log for the kinds of changes that the subscriber's
// subscriptions currently select, and returns the follower and these kinds. The follower continues
// after the messages that this consumer has already sent, or initially from the stored cursors.
func (c *consumer) openFollower(ctx context.Context) (*Follower, changelog.Kinds, error) {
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

// deliver sends notifications to the WebSocket client until an error occurs, and returns that error. It
// starts by reading the change log through f, which follows the given kinds of changes. Whenever the
// subscribed kinds change, deliver opens a new Follower for them. It closes every Follower, including f.
func (c *consumer) deliver(ctx context.Context, f *Follower, kinds changelog.Kinds) error {
	for {
		err := c.deliverKinds(ctx, f, kinds)
		f.Close()
		if err != nil {
			return err
		}
		if f, kinds, err = c.openFollower(ctx); err != nil {
			return err
		}
	}
}

// deliverKinds reads changes from f and sends them to the client as notifications. The argument kinds is the
// set of kinds of changes that f follows. As soon as the subscriptions need a different set, deliverKinds
// returns nil, so that the caller can open a new Follower.
func (c *consumer) deliverKinds(ctx context.Context, f *Follower, kinds changelog.Kinds) error {
	for {
		quiet, cancel := context.WithTimeout(context.Background(), saveInterval)
		b, ok, err := f.Next(ctx, quiet.Done())
		cancel()
		if err != nil {
			return err
		}
		t, err := c.topicOf(c.grant.Tenant, c.subscription) // read after the batch, so it includes every subscription created before these changes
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

// sendBatch sends the client those messages of a batch that the topic's subscriptions select. end is
// the log position at which the batch ends.
func (c *consumer) sendBatch(ctx context.Context, t *topic, b Batch, end changelog.Cursor) error {
	p := c.currentProgress()
	above := Ancestry{Parents: groups.Graph{State: c.o.State, Shards: c.o.Log.Shards()}.Parents}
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

// readLines reads the client's acknowledgements and unsubscribe requests until the WebSocket is closed.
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

// unsubscribe deletes the consumer's subscriber at the client's request. It continues even if the
// WebSocket is closed in the meantime, so the client does not have to wait for it.
func (c *consumer) unsubscribe(ctx context.Context) error {
	by, err := c.o.Hub.Check(&c.grant)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTimeout)
	defer cancel()
	return c.removeSubscriber(ctx, &by, c.name())
}

// repeat calls f every saveInterval until f returns an error or ctx ends. It returns the error from f,
// or nil if ctx ended.
func repeat(ctx context.Context, f func(context.Context) error) error {
	for timing.Sleep(ctx, saveInterval) {
		if err := f(ctx); err != nil {
			return err
		}
	}
	return nil
}

// renew extends the lease that makes this connection the only consumer of its subscriber. It returns an error
// if another consumer holds the lease, or if the subscriber or its last subscription has been deleted.
func (c *consumer) renew(ctx context.Context) error {
	if err := claimMethod.Do(ctx, c.Notifications, c.claim); errors.Is(err, api.ErrConflict) {
		return err
	}
	if c.currentProgress() != nil { // deliver cannot notice the deletion while it is waiting for acknowledgements
		if t, err := c.topicOf(c.grant.Tenant, c.subscription); err == nil && t.kinds == 0 {
			return errNoSubscription
		}
	}
	return c.checkSubscriber(c.grant.Tenant, c.name(), c.record)
}

// save stores how far the client has acknowledged the change log, in each shard where that position has
// advanced. If saving fails in a shard, the next call retries it.
//
// The only error that save returns is that the subscriber's log reader has been deleted although
// subscriptions still exist. The client must then reconnect, which recreates the reader.
func (c *consumer) save(ctx context.Context) error {
	p := c.currentProgress()
	if p == nil {
		return nil
	}
	_, acknowledged := p.positions()
	_, err := owner.AskShards(c.o.Log.Shards(), func(shard ids.Shard) (_ owner.Nothing, err error) {
		place := &p.saved[shard]
		to := acknowledged[shard]
		if place.Cursor == to {
			return
		}
		err = c.o.Log.SaveCursor(ctx, place.Reader, shard, place.Generation, to, nil)
		if err == nil {
			place.Cursor = to
		} else if !errors.Is(err, api.ErrNotFound) {
			err = nil
		}
		return
	})
	if t, _ := c.topicOf(c.grant.Tenant, c.subscription); err != nil && t.kinds != 0 {
		return api.Refuse(api.ErrBusy, "The subscriber's undelivered notifications were deleted. Reconnect to continue.")
	}
	return nil
}
