package coverage

import (
	"context"
	"fmt"

	"dormouse/actors/alarmrule"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
)

// Device is what an item can select a device by, apart from the device's changing status.
type Device struct {
	search.Device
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
	DescribeTargets(ctx context.Context, objects []ids.Object) ([]platform.Target, error)
	MembersOf(group ids.Object) ([]ids.Object, error)
	CountUndecoded(devices []ids.Object) (int, error)
	EndDeviceIDs(gateway ids.Object) ([]ids.Object, error)
	Exchanges(id ids.Object) ([]Exchange, error)
	TenantOfDevice(id ids.Object) (string, error)
}

// Retention holds the retention rules. Package node/service/retention documents the methods.
type Retention interface {
	Rules(*access.Principal) ([]platform.RetentionRule, error)
	PutRule(context.Context, *access.Principal, platform.RetentionRule, ...string) (platform.RetentionRule, error)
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
	Selections *selections.Registry
	Retention  Retention
	Erasures   Erasures
}

// API is what the HTTP API needs of a Service.
type API interface {
	Preview(context.Context, *access.Principal, api.ConfigPlan) (api.ConfigEffects, error)
	CheckReplacement(ctx context.Context, by *access.Principal, old, successor ids.Object) error
	PreviewFollow(ctx context.Context, by *access.Principal, old ids.Object, t *Takeover) (warnings []string, err error)
	Follow(ctx context.Context, by *access.Principal, old, successor ids.Object) (followed, warnings []string, err error)
	Watch(*access.Principal) *Watch
	PlanMove(ctx context.Context, devices []ids.Object, to string) (MovePlan, error)
	PlanExpiry(ctx context.Context, by *access.Principal, sources []ids.Object, losses ...api.ConfigEffect) (api.Plan, error)
	PlanRegrouping(context.Context, *access.Principal, api.ConfigPlan) (api.Plan, error)
}

// review holds the state of one request.
type review struct {
	*Service
	ctx     context.Context
	by      *access.Principal
	fleet   Fleet
	tree    groups.Tree
	stored  []item
	effects []api.ConfigEffect
}

func (s *Service) newReview(ctx context.Context, by *access.Principal) (*review, error) {
	stored, err := s.storedItems(ctx, by, isReviewed)
	if err != nil {
		return nil, err
	}
	r := &review{Service: s, ctx: ctx, by: by, fleet: s.Fleet(by.Tenant), stored: stored, effects: []api.ConfigEffect{}}
	r.tree, err = r.fleet.GroupTree(ctx)
	return r, err
}

// item is a stored or planned item of a use, or a retention rule.
type item struct {
	selections.Item
	rule *platform.RetentionRule
}

// retentionRules stands for the retention rules, whose changes this package also examines for the data that expires.
var retentionRules = &selections.Use{Kind: api.ConfigRetention, Noun: "retention rule"}

func retentionItem(rule *platform.RetentionRule) item {
	return item{selections.Item{Name: rule.ID, Use: retentionRules}, rule}
}

func isReviewed(u *selections.Use) bool { return !u.IsPassive }

func (s *Service) storedItems(ctx context.Context, by *access.Principal, isWanted func(*selections.Use) bool) (stored []item, err error) {
	items, err := s.Selections.Items(ctx, access.Stored(by.Tenant), isWanted)
	if err != nil {
		return nil, err
	}
	for _, it := range items {
		stored = append(stored, item{Item: it})
	}
	rules, err := s.Retention.Rules(by)
	for i := range rules {
		stored = append(stored, retentionItem(&rules[i]))
	}
	return stored, err
}

func (it item) subject() string { return "The " + it.Use.Noun + " " + it.Name }

// warn records an effect. The format continues a sentence whose subject is the item.
func (r *review) warn(it item, lost int64, format string, args ...any) {
	r.effects = append(r.effects, api.ConfigEffect{Kind: it.Use.Kind, Name: it.Name, Lost: lost, Warning: it.subject() + fmt.Sprintf(format, args...)})
}
