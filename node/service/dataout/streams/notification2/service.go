// Package notification2 implements the Notifications 2.0 API of Cumulocity IoT: subscriptions, tokens,
// and WebSocket consumers that acknowledge each message.
//
// Subscriptions and subscribers are stored as definitions in the system group, the Raft group that all
// nodes hold. A subscriber is created by its first connection, and has a reader in feed.Log whose
// cursors advance with its acknowledgements. At whichever node it connects, it therefore receives every
// change at least once, and the changes of each source in order.
package notification2

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"dormouse/actors/endpoint"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/streams"
	"dormouse/persistence/seal"
)

// These constants are the URL paths of the Notifications 2.0 API.
const (
	SubscriptionsPath = "/notification2/subscriptions"
	TokenPath         = "/notification2/token"
	UnsubscribePath   = "/notification2/unsubscribe"
	ConsumerPath      = "/notification2/consumer"
)

// maxSubscriptions is the maximum number of notification subscriptions per tenant.
const maxSubscriptions = 5000

var subscriptionKind = system.NewKind("notification subscription", access.TenantAdmin, maxSubscriptions, func(s *Subscription) error {
	_, err := s.compile()
	return err
})

// Options holds the dependencies of a Service. All fields are required.
type Options struct {
	Group *system.Group
	Log   *feed.Log
	// State reads any shard, regardless of which node is its leader.
	State endpoint.State
	Hub   *streams.Hub
	Seal  *seal.Ring
}

// Service implements the Notifications 2.0 API for all tenants. Its methods may be called concurrently.
type Service struct {
	o      Options
	claims claimTable

	mu    sync.Mutex       // guards views; held while a view is loaded from the store
	views map[string]*view // keyed by the tenant's ID in the API
}

// New returns a Notifications 2.0 Service with the given dependencies.
func New(o Options) *Service { return &Service{o: o, views: map[string]*view{}} }

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) {
	door, _ := s.o.Log.Door()
	return door, ""
}

// In implements owner.Service. It returns s unchanged, because the arguments of the service's only call
// between nodes already identify the tenant.
func (s *Service) In(string) *Service { return s }

// Hub returns the streams.Hub that issues and checks the grants (authorizations) that the service's
// tokens contain.
func (s *Service) Hub() *streams.Hub { return s.o.Hub }

// view is an immutable snapshot of this node's copy of a tenant's notification subscriptions.
type view struct {
	mark   string
	byID   map[string]system.Defined[Subscription]
	topics map[string]topic
}

// viewOf returns the current snapshot of a tenant's subscriptions. It rebuilds the cached snapshot if
// the definitions have changed.
func (s *Service) viewOf(tenant string) (*view, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	mark, err := s.o.Group.DefinitionsMark()
	if err != nil {
		return nil, err
	}
	var v view
	if old := s.views[tenant]; old != nil && old.mark == mark {
		return old, nil
	} else if old != nil {
		v = *old
	}
	all, changed, err := subscriptionKind.All(s.o.Group, tenant, v.byID)
	if err != nil {
		return nil, err
	}
	v.mark = mark
	if changed {
		v.byID = all
		v.topics = map[string]topic{}
		for _, d := range all {
			if r, err := d.Record.compile(); err == nil { // the subscription was validated before it was stored
				t := v.topics[d.Record.Name]
				t.add(r)
				v.topics[d.Record.Name] = t
			}
		}
	}
	s.views[tenant] = &v
	return &v, nil
}

func (s *Service) topicOf(tenant, name string) (topic, error) {
	v, err := s.viewOf(tenant)
	if err != nil {
		return topic{}, err
	}
	return v.topics[name], nil
}

// ForgetTenant discards this node's cached subscriptions of a tenant. tenant must be in its stored form
// (see access.Stored).
func (s *Service) ForgetTenant(tenant string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.views, access.Named(tenant))
}

// Check validates a subscription that is about to be created, and returns api.ErrUnprocessable if
// it is invalid. It does not check whether the subscription's source exists.
func Check(sub *Subscription) error {
	_, err := sub.compile()
	if err == nil {
		err = sub.checkNames()
	}
	if err != nil {
		return api.Refuse(api.ErrUnprocessable, "%v.", err)
	}
	return nil
}

// Create stores a notification subscription and sets sub.ID. Once Create has returned, every change that the
// subscription selects is guaranteed to reach the clients that subscribe to sub.Name.
func (s *Service) Create(ctx context.Context, by *access.Principal, sub *Subscription) error {
	sub.ID = sub.deriveID()
	sub.Self = ""
	sub.Source = Source{ID: sub.Source.ID}
	_, err := s.o.Group.Define(ctx, by, subscriptionKind.Creating(sub.ID, *sub))
	if errors.Is(err, api.ErrConflict) { // still update the readers, because this may be the retry of a request that failed there
		err = api.Refuse(api.ErrConflict, "The subscription %s already exists for this context and source. Its ID is %s.", sub.Name, sub.ID)
	} else if err != nil {
		return err
	}
	if updateErr := s.updateReaders(ctx, by.Tenant, sub.Name); updateErr != nil {
		return updateErr
	}
	return err
}

// Get returns the tenant's notification subscription with the given ID, or api.ErrNotFound.
func (s *Service) Get(tenant, id string) (Subscription, error) {
	d, found, err := subscriptionKind.Get(s.o.Group, tenant, id)
	if err == nil && !found {
		err = api.Refuse(api.ErrNotFound, "There is no subscription with the ID %.40q.", id)
	}
	return d.Record, err
}

// Selection holds the criteria by which List filters a tenant's subscriptions. An empty field matches
// every subscription.
type Selection struct{ Context, Source, Name, Type string }

// List returns the tenant's notification subscriptions that match want, sorted by their IDs as strings.
func (s *Service) List(tenant string, want Selection) (list []Subscription, err error) {
	v, err := s.viewOf(tenant)
	if err != nil {
		return nil, err
	}
	fits := func(wanted, value string) bool { return wanted == "" || wanted == value }
	for _, id := range slices.Sorted(maps.Keys(v.byID)) {
		sub := v.byID[id].Record
		if !fits(want.Context, sub.Context) || !fits(want.Source, sub.Source.ID) || !fits(want.Name, sub.Name) {
			continue
		}
		if types, _ := parseTypeFilter(sub.Filter.TypeFilter); fits(want.Type, sub.Filter.TypeFilter) || slices.Contains(types, strings.Trim(want.Type, "'")) {
			list = append(list, sub)
		}
	}
	return list, nil
}

// removedAtOnce is the maximum number of subscriptions that Remove deletes in one atomic write. It
// thereby also limits the audit log entries in that write.
const removedAtOnce = 100

// Remove deletes the given notification subscriptions, and updates the log readers of their
// subscribers.
func (s *Service) Remove(ctx context.Context, by *access.Principal, list ...Subscription) error {
	names := map[string]bool{}
	for some := range slices.Chunk(list, removedAtOnce) {
		var edits []system.Edit
		for _, sub := range some {
			edits = append(edits, subscriptionKind.Removing(sub.ID, 0))
			names[sub.Name] = true
		}
		if _, err := s.o.Group.Define(ctx, by, edits...); err != nil {
			return err
		}
	}
	for name := range names {
		if err := s.updateReaders(ctx, by.Tenant, name); err != nil {
			return err
		}
	}
	return nil
}
