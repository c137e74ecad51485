package coverage

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"dormouse/actors/alarmrule"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

// Device is what an item can select a device by, apart from the device's changing status.
type Device struct {
	search.Device
	ID        ids.Object
	Successor ids.Object // 0 unless a device of the tenant has replaced it
	Replaces  replacement.Link
	Fragments []byte
}

// Fleet gives access to one tenant's devices. Package node/service/fleet documents the methods.
type Fleet interface {
	GroupTree(context.Context) (groups.Tree, error)
	NameOfGroup(id ids.Object) (name string, found bool, err error)
	Find(context.Context, search.Search, api.Page) (api.Found, error)
	CountResolved(context.Context, search.Search, search.Groups) (api.FoundCount, error)
	DescribeDevice(id ids.Object, withoutInherited bool) (Device, error)
	CountUndecoded(devices []ids.Object) (int, error)
	EndDeviceIDs(gateway ids.Object) ([]ids.Object, error)
	TenantOfDevice(id ids.Object) (string, error)
}

// Store holds the items of one kind that have a selector.
type Store interface {
	// Selectors returns the selectors of the caller's tenant, by the names of their items.
	Selectors(by *access.Principal) (map[string]string, error)
	// ReplaceSelector changes an item with the caller's permissions, unless its selector is no longer old.
	ReplaceSelector(ctx context.Context, by *access.Principal, name, old, selector string) error
}

// Retention holds the retention rules. Package node/service/retention documents the methods.
type Retention interface {
	Rules(*access.Principal) ([]platform.RetentionRule, error)
	PutRule(context.Context, *access.Principal, platform.RetentionRule) (platform.RetentionRule, error)
	MayShorten(*access.Principal, platform.RetentionRule) (bool, error)
	Review(ctx context.Context, tenant string, plan api.ConfigPlan) ([]api.ConfigEffect, error)
	ReviewMove(ctx context.Context, from, to string, devices []ids.Object) (api.ConfigEffect, error)
}

// Erasures holds the cut-offs of endpoint names. Package node/service/erasure documents the method.
type Erasures interface {
	ReviewMove(ctx context.Context, from, to string, devices []ids.Object) ([]platform.Effect, []api.ErasureEntry, error)
}

// Service serves all tenants. Its functions take the name of a tenant.
type Service struct {
	Fleet      func(tenant string) Fleet
	Data       func(tenant string) api.Telemetry
	AlarmRules func(tenant string) *alarmrule.Set
	Stores     map[string]Store // by kind
	Retention  Retention
	Erasures   Erasures
}

// API is what the HTTP API needs of a Service.
type API interface {
	Preview(context.Context, *access.Principal, api.ConfigPlan) (api.ConfigEffects, error)
	Follow(ctx context.Context, by *access.Principal, old, successor ids.Object) (followed, warnings []string, err error)
	Watch(*access.Principal) *Watch
	Move(ctx context.Context, id ids.Object, to string, move func([]api.ErasureEntry) error) (warnings []string, err error)
	Confirm(context.Context, *access.Principal, api.ConfigPlan) error
}

// kinds has the noun for each kind of item, and the permission that changing such an item needs.
var kinds = map[string]struct {
	noun  string
	needs access.Permissions
}{
	api.ConfigRules:         {"alarm rule", access.ProtocolWrite},
	api.ConfigReports:       {"report", access.TenantAdmin},
	api.ConfigSubscriptions: {"subscription", access.TenantAdmin},
	api.ConfigRetention:     {"retention rule", access.TenantAdmin},
}

// review holds the state of one request.
type review struct {
	*Service
	ctx     context.Context
	by      *access.Principal
	fleet   Fleet
	tree    groups.Tree
	stored  []api.ConfigItem
	effects []api.ConfigEffect
}

func (s *Service) newReview(ctx context.Context, by *access.Principal) (*review, error) {
	stored, err := s.storedItems(by)
	if err != nil {
		return nil, err
	}
	r := &review{Service: s, ctx: ctx, by: by, fleet: s.Fleet(by.Tenant), stored: stored, effects: []api.ConfigEffect{}}
	r.tree, err = r.fleet.GroupTree(ctx)
	return r, err
}

func (s *Service) storedItems(by *access.Principal) (stored []api.ConfigItem, err error) {
	for _, kind := range slices.Sorted(maps.Keys(s.Stores)) {
		selectors, err := s.Stores[kind].Selectors(by)
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Sorted(maps.Keys(selectors)) {
			stored = append(stored, api.ConfigItem{Kind: kind, Name: name, Selector: selectors[name]})
		}
	}
	rules, err := s.Retention.Rules(by)
	for i := range rules {
		stored = append(stored, api.ConfigItem{Kind: api.ConfigRetention, Name: rules[i].ID, Rule: &rules[i]})
	}
	return stored, err
}

func subject(it api.ConfigItem) string { return "The " + kinds[it.Kind].noun + " " + it.Name }

// warn records an effect. The format continues a sentence whose subject is the item.
func (r *review) warn(it api.ConfigItem, lost int64, format string, args ...any) {
	r.effects = append(r.effects, api.ConfigEffect{Kind: it.Kind, Name: it.Name, Lost: lost, Warning: subject(it) + fmt.Sprintf(format, args...)})
}
