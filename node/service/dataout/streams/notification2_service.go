package streams

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/selections"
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

var subscriptionKind = system.NewKind("notification subscription", access.TenantAdmin, maxSubscriptions, func(s *NotificationSubscription) error {
	_, err := s.compile()
	return err
}).KeptByRestore()

// NotificationOptions holds the dependencies of Notifications. All fields are required.
type NotificationOptions struct {
	Group *system.Group
	Log   *feed.Log
	// State reads any shard, regardless of which node is its leader.
	State wire.Reader
	Hub   *Hub
	Seal  *seal.Ring
}

// Notifications implements the Notifications 2.0 API for all tenants. Its methods may be called concurrently.
type Notifications struct {
	o      NotificationOptions
	claims claimTable

	mu    sync.Mutex       // guards views; held while a view is loaded from the store
	views map[string]*view // keyed by the tenant's ID in the API
}

// NewNotifications returns a Notifications 2.0 service with the given dependencies.
func NewNotifications(o NotificationOptions) *Notifications {
	return &Notifications{o: o, views: map[string]*view{}}
}

// Door implements owner.Service.
func (s *Notifications) Door() (*owner.Door, string) {
	door, _ := s.o.Log.Door()
	return door, ""
}

// In implements owner.Service. It returns s unchanged, because the arguments of the service's only call
// between nodes already identify the tenant.
func (s *Notifications) In(string) *Notifications { return s }

// Hub returns the Hub that issues and checks the grants (authorizations) that the service's
// tokens contain.
func (s *Notifications) Hub() *Hub { return s.o.Hub }

// view is an immutable snapshot of this node's copy of a tenant's notification subscriptions.
type view struct {
	mark   string
	byID   map[string]system.Defined[NotificationSubscription]
	topics map[string]topic
}

// viewOf returns the current snapshot of a tenant's subscriptions. It rebuilds the cached snapshot if
// the definitions have changed.
func (s *Notifications) viewOf(tenant string) (*view, error) {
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

func (s *Notifications) topicOf(tenant, name string) (topic, error) {
	v, err := s.viewOf(tenant)
	if err != nil {
		return topic{}, err
	}
	return v.topics[name], nil
}

// ForgetTenant discards this node's cached subscriptions of a tenant. tenant must be in its stored form
// (see access.Stored).
func (s *Notifications) ForgetTenant(tenant string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.views, access.Named(tenant))
}

// CheckNotificationSubscription validates a subscription that is about to be created, and returns api.ErrUnprocessable if
// it is invalid. It does not check whether the subscription's source exists.
func CheckNotificationSubscription(sub *NotificationSubscription) error {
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
func (s *Notifications) Create(ctx context.Context, by *access.Principal, sub *NotificationSubscription) error {
	sub.ID = sub.deriveID()
	sub.Self = ""
	sub.Source = NotificationSource{ID: sub.Source.ID}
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
func (s *Notifications) Get(tenant, id string) (NotificationSubscription, error) {
	d, err := subscriptionKind.Find(s.o.Group, tenant, id, "There is no subscription with the ID %.40q.")
	return d.Record, err
}

// NotificationSelection holds the criteria by which List filters a tenant's subscriptions. An empty field matches
// every subscription.
type NotificationSelection struct{ Context, Source, Name, Type string }

// List returns the tenant's notification subscriptions that match want, sorted by their IDs as strings.
func (s *Notifications) List(tenant string, want NotificationSelection) (list []NotificationSubscription, err error) {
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
func (s *Notifications) Remove(ctx context.Context, by *access.Principal, list ...NotificationSubscription) error {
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

// DeclareSelections adds the subscriptions for one object to the registry.
func (s *Notifications) DeclareSelections(r *selections.Registry) {
	r.Declare(selections.Use{Kind: "notification subscriptions", Noun: "Notifications 2.0 subscription", IsPassive: true, List: s.listSelections})
}

// listSelections describes each source both as a device and as a group, because only its managed object tells which it is.
func (s *Notifications) listSelections(_ context.Context, tenant string) (items []selections.Item, err error) {
	list, err := subscriptionKind.Records(s.o.Group, access.Named(tenant), "", maxSubscriptions)
	for _, sub := range list {
		source, parseErr := ids.ParseObject(sub.Source.ID)
		if parseErr == nil {
			items = append(items, selections.Item{Name: sub.ID, Selections: search.Selections{{Text: search.LineText(source)}, {Text: search.GroupText(source)}}})
		}
	}
	return items, err
}
