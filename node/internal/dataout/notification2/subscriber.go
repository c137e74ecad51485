package notification2

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"strings"

	"dormouse/actors/access"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/system"
)

// maxSubscribers bounds those of a tenant. Each has a record in every shard.
const maxSubscribers = 128

// subscriber is the definition called subscription/subscriber.
type subscriber struct {
	Reader uint64 `json:"reader,string"`
}

var subscriberKind = system.NewKind("notification subscriber", access.TenantAdmin, maxSubscribers, func(*subscriber) error { return nil })

func (b subscriber) readerIn(tenant string) feed.Reader {
	return feed.Reader{Tenant: access.Stored(tenant), ID: b.Reader, Service: changelog.Notifications}
}

// errUnsubscribed ends the consumer of a subscriber that is gone.
var errUnsubscribed = backend.Refuse(backend.ErrNotFound, "The subscriber was unsubscribed.")

// openSubscriber returns the subscriber of a token, which it creates if need be.
func (s *Service) openSubscriber(ctx context.Context, t *ticket) (subscriber, error) {
	d, found, err := subscriberKind.Get(s.o.Group, t.grant.Tenant, t.name())
	if err != nil || found {
		return d.Record, err
	}
	by, err := s.o.Hub.Check(&t.grant)
	if err != nil {
		return subscriber{}, err
	}
	b := subscriber{Reader: rand.Uint64() | 1<<63} // the leased readers have small IDs
	if _, err = s.o.Group.Define(ctx, &by, subscriberKind.Creating(t.name(), b)); errors.Is(err, backend.ErrConflict) {
		err = backend.Refuse(backend.ErrBusy, "Another node has just created the subscriber: try again.")
	}
	return b, err
}

// checkSubscriber returns errUnsubscribed if the definition of that name is gone, or is another one.
func (s *Service) checkSubscriber(tenant, name string, b subscriber) error {
	d, _, err := subscriberKind.Get(s.o.Group, tenant, name)
	if err == nil && d.Record != b {
		return errUnsubscribed
	}
	return err
}

// updateReaders has the shards log what the subscribers of a subscription's name want.
func (s *Service) updateReaders(ctx context.Context, tenant, subscription string) error {
	all, err := subscriberKind.List(s.o.Group, tenant, "", maxSubscribers)
	for _, d := range all {
		if err == nil && strings.HasPrefix(d.Name, subscription+"/") {
			if _, err = s.updateReader(ctx, tenant, d.Name, d.Record); errors.Is(err, errUnsubscribed) {
				err = nil
			}
		}
	}
	return err
}

// updateReader gives a subscriber's reader the kinds of its subscriptions, and returns them. Without
// subscriptions it has no reader, and so no backlog. The definitions may change meanwhile, so it
// repeats its work until they have not.
func (s *Service) updateReader(ctx context.Context, tenant, name string, b subscriber) (changelog.Kinds, error) {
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
		if done = t.kinds; err != nil {
			return 0, err
		}
	}
}

// Unsubscribe ends the subscriber of a token, with its backlog. The token must be of the caller's tenant.
func (s *Service) Unsubscribe(ctx context.Context, by *access.Principal, token string) error {
	t, err := s.openToken(token)
	if err == nil && t.grant.Tenant != by.Tenant {
		err = errBadToken
	}
	if err == nil {
		_, err = s.o.Hub.Check(&t.grant)
	}
	if errors.Is(err, access.ErrUnauthorized) { // the caller's own login is good
		_, sentence := backend.Judge(err)
		return backend.Refuse(backend.ErrUnprocessable, "%s A new token for the same subscriber will do.", sentence)
	} else if err != nil {
		return err
	}
	return s.removeSubscriber(ctx, by, t.name())
}

// removeSubscriber deletes the reader first, so that a failure leaves none without a definition. It
// does so again at the end, because a consumer may have registered it anew.
func (s *Service) removeSubscriber(ctx context.Context, by *access.Principal, name string) error {
	d, found, err := subscriberKind.Get(s.o.Group, by.Tenant, name)
	if err != nil || !found {
		return err
	}
	reader := d.Record.readerIn(by.Tenant)
	if err := s.o.Log.Unregister(ctx, reader); err != nil {
		return err
	}
	if err := subscriberKind.Remove(ctx, s.o.Group, by, name, d.Revision); err != nil && !errors.Is(err, backend.ErrNotFound) {
		return err
	}
	return s.o.Log.Unregister(ctx, reader)
}
