// Package notification2 is the platform's Notifications 2.0: subscriptions, tokens, and consumers
// on WebSockets that acknowledge what they get.
//
// Subscriptions and subscribers are definitions in the system group. A subscriber begins with its
// first connection, and has a reader in feed.Log whose cursors follow its acknowledgements. So it gets
// each change at least once, those of a source in order, at any node.
package notification2

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/streams"
	"dormouse/node/owner"
	"dormouse/node/system"
	"dormouse/persistence/seal"
)

// The addresses of the API.
const (
	SubscriptionsPath = "/notification2/subscriptions"
	TokenPath         = "/notification2/token"
	UnsubscribePath   = "/notification2/unsubscribe"
	ConsumerPath      = "/notification2/consumer"
)

// maxSubscriptions bounds those of a tenant.
const maxSubscriptions = 5000

var subscriptionKind = system.NewKind("notification subscription", access.TenantAdmin, maxSubscriptions, func(s *Subscription) error {
	_, err := s.compile()
	return err
})

// Options are all mandatory.
type Options struct {
	Group *system.Group
	Log   *feed.Log
	// State reads all shards, wherever they are led.
	State endpoint.State
	Hub   *streams.Hub
	Seal  *seal.Ring
}

// Service serves all tenants. Its methods may be called concurrently.
type Service struct {
	o      Options
	claims claimTable

	mu    sync.Mutex       // guards views; it is held while one is read from the store
	views map[string]*view // by tenant, as the API names it
}

// New makes the service.
func New(o Options) *Service { return &Service{o: o, views: map[string]*view{}} }

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) {
	door, _ := s.o.Log.Door()
	return door, ""
}

// In implements owner.Service: the arguments of its method name the tenant.
func (s *Service) In(string) *Service { return s }

// Hub returns the hub whose grants the service takes.
func (s *Service) Hub() *streams.Hub { return s.o.Hub }

func (s *Service) requireLevel() error {
	door, _ := s.Door()
	return format.Require(door.Env.FormatLevel(), format.Third, "send data out")
}

// view is the subscriptions of a tenant, as this node has them. Nobody changes one.
type view struct {
	mark   string
	byID   map[string]system.Defined[Subscription]
	topics map[string]topic
}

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
	if v.mark = mark; changed {
		v.byID, v.topics = all, map[string]topic{}
		for _, d := range all {
			if r, err := d.Record.compile(); err == nil { // it was checked when it was stored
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

// ForgetTenant drops what this node remembers of a tenant, which is named as in records.
func (s *Service) ForgetTenant(tenant string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.views, access.Named(tenant))
}

// Check refuses a subscription that cannot be created, whatever its source.
func Check(sub *Subscription) error {
	_, err := sub.compile()
	if err == nil {
		err = sub.checkNames()
	}
	if err != nil {
		return backend.Refuse(backend.ErrUnprocessable, "%v.", err)
	}
	return nil
}

// Create stores a subscription and sets its ID. When it returns, the subscribers of that name are
// owed the changes that it selects.
func (s *Service) Create(ctx context.Context, by *access.Principal, sub *Subscription) error {
	if err := s.requireLevel(); err != nil {
		return err
	}
	sub.ID, sub.Self, sub.Source = sub.deriveID(), "", Source{ID: sub.Source.ID}
	_, err := s.o.Group.Define(ctx, by, subscriptionKind.Creating(sub.ID, *sub))
	if errors.Is(err, backend.ErrConflict) { // this may repeat a request that failed in the next step
		err = backend.Refuse(backend.ErrConflict, "The subscription %s exists for this context and source, with the ID %s.", sub.Name, sub.ID)
	} else if err != nil {
		return err
	}
	if updateErr := s.updateReaders(ctx, by.Tenant, sub.Name); updateErr != nil {
		return updateErr
	}
	return err
}

// Get returns one subscription of a tenant.
func (s *Service) Get(tenant, id string) (Subscription, error) {
	d, found, err := subscriptionKind.Get(s.o.Group, tenant, id)
	if err == nil && !found {
		err = backend.Refuse(backend.ErrNotFound, "There is no subscription with the ID %.40q.", id)
	}
	return d.Record, err
}

// Selection narrows the subscriptions of a tenant by the members that are not empty.
type Selection struct{ Context, Source, Name, Type string }

// List returns the selected subscriptions, ordered by the text of their IDs.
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

// removedAtOnce bounds the subscriptions, and so the audit entries, of one batch.
const removedAtOnce = 100

// Remove deletes subscriptions.
func (s *Service) Remove(ctx context.Context, by *access.Principal, list ...Subscription) error {
	names := map[string]bool{}
	for some := range slices.Chunk(list, removedAtOnce) {
		var edits []system.Edit
		for _, sub := range some {
			edits, names[sub.Name] = append(edits, subscriptionKind.Removing(sub.ID, 0)), true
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
