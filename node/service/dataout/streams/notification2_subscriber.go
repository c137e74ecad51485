package streams

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
)

// maxSubscribers is the maximum number of subscribers per tenant. Each subscriber has a record in every
// shard.
const maxSubscribers = 128

// subscriber is the stored definition of a subscriber, which holds the ID of its change log reader. The
// definition's name has the form subscription/subscriber.
type subscriber struct {
	Reader uint64 `json:"reader,string"`
}

var subscriberKind = system.NewKind[subscriber]("notification subscriber", access.TenantAdmin, maxSubscribers, nil).KeptByRestore()

func (b subscriber) readerIn(tenant string) feed.Reader {
	return feed.Reader{Tenant: access.Stored(tenant), ID: b.Reader, Service: changelog.Notifications}
}

// errUnsubscribed is the error that closes a consumer's connection when its subscriber has been
// deleted.
var errUnsubscribed = api.Refuse(api.ErrNotFound, "The subscriber was unsubscribed.")

// openSubscriber returns the subscriber that a token names, and creates the subscriber if it does not
// exist.
func (s *Notifications) openSubscriber(ctx context.Context, t *ticket) (subscriber, error) {
	d, found, err := subscriberKind.Get(s.o.Group, t.grant.Tenant, t.name())
	if err != nil || found {
		return d.Record, err
	}
	by, err := s.o.Hub.Check(&t.grant)
	if err != nil {
		return subscriber{}, err
	}
	b := subscriber{Reader: rand.Uint64() | 1<<63} // the high bit avoids the small IDs that leased readers use
	_, err = s.o.Group.Define(ctx, &by, subscriberKind.Creating(t.name(), b))
	if errors.Is(err, api.ErrConflict) {
		err = api.Refuse(api.ErrBusy, "Another node created this subscriber at the same time. Try again.")
	}
	return b, err
}

// checkSubscriber returns errUnsubscribed if the named subscriber has been deleted, or has been
// replaced by a subscriber other than b.
func (s *Notifications) checkSubscriber(tenant, name string, b subscriber) error {
	d, _, err := subscriberKind.Get(s.o.Group, tenant, name)
	if err == nil && d.Record != b {
		return errUnsubscribed
	}
	return err
}

// updateReaders updates the log readers of all subscribers of a subscription name, so that the shards
// log the kinds of changes that these subscribers need.
func (s *Notifications) updateReaders(ctx context.Context, tenant, subscription string) error {
	all, err := subscriberKind.List(s.o.Group, tenant, "", maxSubscribers)
	for _, d := range all {
		if err == nil && strings.HasPrefix(d.Name, subscription+"/") {
			_, err = s.updateReader(ctx, tenant, d.Name, d.Record)
			if errors.Is(err, errUnsubscribed) {
				err = nil
			}
		}
	}
	return err
}

// updateReader makes a subscriber's change log reader match the subscriber's subscriptions, and returns the
// kinds of changes that they select. If no subscription is left, it removes the reader, which discards the
// undelivered messages. If the subscriptions change during the update, it repeats the update.
func (s *Notifications) updateReader(ctx context.Context, tenant, name string, b subscriber) (changelog.Kinds, error) {
	subscription, _, _ := strings.Cut(name, "/")
	for done, first := changelog.Kinds(0), true; ; first = false {
		t, err := s.topicOf(tenant, subscription)
		gone := s.checkSubscriber(tenant, name, b)
		if errors.Is(gone, errUnsubscribed) {
			t.kinds = 0
		} else if err = cmp.Or(err, gone); err != nil {
			return 0, err
		}
		switch {
		case !first && t.kinds == done:
			return done, gone
		case t.kinds == 0:
			err = s.o.Log.Unregister(ctx, b.readerIn(tenant))
		default:
			_, err = s.o.Log.Register(ctx, b.readerIn(tenant), t.kinds, 0)
		}
		done = t.kinds
		if err != nil {
			return 0, err
		}
	}
}

// Unsubscribe deletes the subscriber that a token names, together with its backlog of messages. The
// token must belong to the caller's tenant.
func (s *Notifications) Unsubscribe(ctx context.Context, by *access.Principal, token string) error {
	t, err := s.openToken(token)
	if err == nil && t.grant.Tenant != by.Tenant {
		err = errBadToken
	}
	if err == nil {
		_, err = s.o.Hub.Check(&t.grant)
	}
	if errors.Is(err, access.ErrUnauthorized) { // only the token is invalid, not the caller's own login
		_, sentence := api.Judge(err)
		return api.Refuse(api.ErrUnprocessable, "%s Create a new token for the same subscriber, and unsubscribe with that token.", sentence)
	} else if err != nil {
		return err
	}
	return s.removeSubscriber(ctx, by, t.name())
}

// removeSubscriber deletes the named subscriber and its change log reader. It deletes the reader first, so
// that a failure never leaves an orphaned reader. It deletes the reader once more at the end, because a
// connected client may have recreated the reader in the meantime.
func (s *Notifications) removeSubscriber(ctx context.Context, by *access.Principal, name string) error {
	d, found, err := subscriberKind.Get(s.o.Group, by.Tenant, name)
	if err != nil || !found {
		return err
	}
	reader := d.Record.readerIn(by.Tenant)
	if err := s.o.Log.Unregister(ctx, reader); err != nil {
		return err
	}
	if err := subscriberKind.Remove(ctx, s.o.Group, by, name, d.Revision); err != nil && !errors.Is(err, api.ErrNotFound) {
		return err
	}
	return s.o.Log.Unregister(ctx, reader)
}
