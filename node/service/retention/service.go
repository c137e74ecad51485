package retention

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/telemetry"
)

const (
	// Days is the default retention period in days, which applies to data that matches no retention
	// rule.
	Days = 400
	// maxRules is the maximum number of retention rules per tenant.
	maxRules = 100
	// ruleCacheTTL is how long a node uses a tenant's cached retention rules, unless it is told of a change. It limits
	// the delay of a change that does not pass [Service.NoteWritten].
	ruleCacheTTL = 5 * time.Second
)

var kind = system.NewKind("retention rule", access.TenantAdmin, maxRules, func(r *rule) error { return r.Check() }).KeptByRestore()

// Stores gives access to the data that a change of retention can affect. Its functions take and return the names of
// tenants, rather than their stored form.
type Stores struct {
	Env       *nodeenv.Base
	State     wire.Reader // reads any shard
	Telemetry func(tenant string) *telemetry.Service
	IsGroup   func(tenant string, id ids.Object) (bool, error)
	TenantOf  func(ids.Object) (string, error) // returns "" if the object does not exist
}

// Service implements api.Retention for all tenants. It is safe for concurrent use.
type Service struct {
	Stores Stores // must be set before a change is made or reviewed

	group *system.Group
	edits sync.Map // a *sync.Mutex for each tenant, because two edits that are harmless alone may not be together

	writes atomic.Uint64 // counts the writes to the system group

	mu    sync.Mutex // guards the field below
	rules map[string]known
}

type known struct {
	rules  []rule
	read   time.Time
	writes uint64 // the value of Service.writes before the read
}

var _ api.Retention = (*Service)(nil)

// New returns a Service that stores retention rules in the system group.
func New(g *system.Group) *Service { return &Service{group: g, rules: map[string]known{}} }

// Rules returns all retention rules of the caller's tenant in order of creation, with a warning on each
// rule that has no effect. It implements api.Retention.
func (s *Service) Rules(by *access.Principal) ([]platform.RetentionRule, error) {
	p, err := s.resolvedPolicyOf(by.Tenant)
	rules := make([]platform.RetentionRule, len(p.rules))
	for i := range rules {
		rules[i] = p.rules[i].RetentionRule
		rules[i].Warning = p.warning(&p.rules[i])
	}
	return rules, err
}

func (s *Service) read(tenant string) ([]rule, error) {
	list, err := kind.List(s.group, tenant, "", maxRules)
	rules := make([]rule, len(list))
	for i := range list {
		rules[i] = list[i].Record
		rules[i].ID = list[i].Name
	}
	return rules, err
}

func (s *Service) policyOf(tenant string) (policy, error) {
	defaults, defaultsErr := s.Defaults()
	rules, err := s.read(tenant)
	p := policy{rules: rules}
	p.defaults = defaults
	return p, cmp.Or(defaultsErr, err)
}

// resolvedPolicyOf is like policyOf, but finds out which of the rules from before format level 8 name no group.
func (s *Service) resolvedPolicyOf(tenant string) (policy, error) {
	p, err := s.policyOf(tenant)
	for i := range p.rules {
		r := &p.rules[i]
		if r.Members != nil || r.source() == 0 {
			continue
		}
		isGroup, lookupErr := s.Stores.IsGroup(tenant, r.source())
		if lookupErr == nil && !isGroup { // after a failure, the rule may name a group
			r.Members = new(false)
		}
	}
	return p, err
}

// Rule returns the retention rule with the given ID, or api.ErrNotFound. It implements
// api.Retention.
func (s *Service) Rule(by *access.Principal, id string) (platform.RetentionRule, error) {
	rules, err := s.Rules(by)
	i := slices.IndexFunc(rules, func(r platform.RetentionRule) bool { return r.ID == id })
	if i < 0 {
		return platform.RetentionRule{}, cmp.Or(err, noRule(id))
	}
	return rules[i], err
}

func noRule(id string) error {
	return api.Refuse(api.ErrNotFound, "There is no retention rule %q.", id)
}

// prepare returns the form in which a rule is stored.
func (s *Service) prepare(tenant string, given platform.RetentionRule) (r rule, err error) {
	r.RetentionRule = given
	r.Warning = ""
	if r.source() == 0 {
		return r, nil
	}
	isGroup, err := s.Stores.IsGroup(tenant, r.source())
	r.Members = &isGroup
	switch {
	case err != nil || !isGroup:
		return r, err
	case r.DataType == platform.RetainedOperations:
		return r, api.RefuseField(api.ErrUnprocessable, "source", "a rule for operations cannot name a group. Name a device, or omit the source.")
	}
	return r, nil
}

// ReviewRule returns the stored data that would expire if PutRule were called. It implements api.Retention.
func (s *Service) ReviewRule(ctx context.Context, by *access.Principal, given platform.RetentionRule) (api.ConfigEffect, error) {
	_, c, err := s.planPut(by.Tenant, given)
	if err != nil {
		return api.ConfigEffect{}, err
	}
	return s.findLoss(ctx, by.Tenant, c, expose(c.before, c.after))
}

// planPut returns the form in which a rule is stored, and the change that storing it makes.
func (s *Service) planPut(tenant string, given platform.RetentionRule) (r rule, c change, err error) {
	r, err = s.prepare(tenant, given)
	if err != nil {
		return r, c, err
	}
	if r.ID == "" { // generate a number below 2^53 that increases with the time of creation
		r.ID = strconv.FormatInt(time.Now().UnixMilli()*1000+rand.Int64N(1000), 10)
	}
	c.before, err = s.resolvedPolicyOf(tenant)
	c.after = c.before.without(func(old rule) bool { return old.ID == r.ID }).with(r)
	if slices.ContainsFunc(c.before.rules, func(old rule) bool { return old.ID == r.ID && !SelectSameData(&old.RetentionRule, &r.RetentionRule) }) {
		c.intended = new(c.after.only(r))
	}
	return r, c, err
}

// PutRule stores a retention rule and returns the stored rule. A rule without an ID is created with a
// new ID. The result also warns about the rules that it overrides. The method implements api.Retention.
func (s *Service) PutRule(ctx context.Context, by *access.Principal, given platform.RetentionRule, consent ...string) (platform.RetentionRule, error) {
	defer s.beginEdit(by.Tenant)()
	r, c, err := s.planPut(by.Tenant, given)
	if err == nil {
		err = s.protectData(ctx, by, c, consent)
	}
	if err != nil {
		return given, err
	}
	_, err = kind.Put(ctx, s.group, by, r.ID, r, 0)
	r.Warning = c.after.warning(&r)
	for _, overridden := range newWarnings(c.before, c.after) {
		if overridden.Name != r.ID {
			r.Warning = strings.TrimSpace(r.Warning + " " + overridden.Warning)
		}
	}
	return r.RetentionRule, err
}

// ReviewRemoval returns the stored data that would expire if RemoveRule were called. It implements api.Retention.
func (s *Service) ReviewRemoval(ctx context.Context, by *access.Principal, id string) (api.ConfigEffect, error) {
	c, err := s.planRemoval(by.Tenant, id)
	if err != nil {
		return api.ConfigEffect{}, err
	}
	return s.findLoss(ctx, by.Tenant, c, expose(c.before, c.after))
}

func (s *Service) planRemoval(tenant, id string) (change, error) {
	before, err := s.resolvedPolicyOf(tenant)
	after := before.without(func(r rule) bool { return r.ID == id })
	if err != nil || len(after.rules) == len(before.rules) {
		return change{}, cmp.Or(err, noRule(id))
	}
	return change{before: before, after: after, intended: &before}, nil
}

// RemoveRule deletes the retention rule with the given ID. It implements api.Retention.
func (s *Service) RemoveRule(ctx context.Context, by *access.Principal, id string, consent ...string) error {
	defer s.beginEdit(by.Tenant)()
	c, err := s.planRemoval(by.Tenant, id)
	if err == nil {
		err = s.protectData(ctx, by, c, consent)
	}
	if err != nil {
		return err
	}
	return kind.Remove(ctx, s.group, by, id, 0)
}

// lock waits until this node makes no other change that affects the tenant's retention.
func (s *Service) lock(tenant string) (unlock func()) {
	stored, _ := s.edits.LoadOrStore(tenant, new(sync.Mutex))
	mu := stored.(*sync.Mutex)
	mu.Lock()
	return mu.Unlock
}

// beginEdit begins the review and the change of a rule.
func (s *Service) beginEdit(tenant string) (end func()) {
	unlock := s.lock(tenant)
	return func() {
		s.forget(tenant)
		unlock()
	}
}

// BeginRegrouping begins the review and the change of a group's members. If the tenant has rules for groups, this node makes no
// other such change, and edits no rule, until end is called. Without such rules, the change needs no review.
func (s *Service) BeginRegrouping(tenant string) (end func(), hasGroupRules bool, err error) {
	k, err := s.cached(tenant, time.Now())
	if err != nil || !(policy{rules: k.rules}).hasGroupRules() {
		return func() {}, false, err
	}
	return s.lock(tenant), true, nil
}

// protectData rejects an edit without consent that lets data expire. A concurrent change can make an edit harmful after its review.
func (s *Service) protectData(ctx context.Context, by *access.Principal, c change, consent api.Consent) error {
	if consent.Covers(api.ExpireData) {
		return nil
	}
	loss, err := s.findLoss(ctx, by.Tenant, c, expose(c.before, c.after))
	if err != nil {
		return err
	}
	return consent.Require(api.Expiring(loss)...)
}

// NoteWritten tells the service about batches that this node has stored, so that a rule that was changed through any
// node takes effect as soon as it is replicated. It never blocks.
func (s *Service) NoteWritten(batches []wire.ShardBatch) {
	if system.IsChangedBy(batches) {
		s.writes.Add(1)
	}
}

// ForgetTenant drops the cached retention rules of a tenant. tenant is the name as stored in records.
func (s *Service) ForgetTenant(tenant string) { s.forget(access.Named(tenant)) }

func (s *Service) forget(tenant string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.rules, tenant)
}

// Kept returns the cutoff times before which a tenant's data has expired at the time now. tenant is the
// name as stored in records. If the rules cannot be read, Kept uses the cached rules, or keeps all data
// if none are cached.
func (s *Service) Kept(tenant string, now time.Time) telemetry.Kept {
	k, err := s.cached(cmp.Or(tenant, access.Management), now)
	if err != nil && k.read.IsZero() {
		return telemetry.Kept{} // showing too much data is better than deleting it
	}
	return policy{rules: k.rules}.cutoffs(now)
}

// cached returns a tenant's rules, and reads them only if they may have changed. After an error, it returns the
// previous result, if there is one.
func (s *Service) cached(tenant string, now time.Time) (known, error) {
	s.mu.Lock()
	k, found := s.rules[tenant]
	s.mu.Unlock()
	writes := s.writes.Load()
	if found && k.writes == writes && now.Sub(k.read) <= ruleCacheTTL && !now.Before(k.read) {
		return k, nil
	}
	rules, err := s.read(tenant)
	if err != nil {
		return k, err
	}
	k = known{rules, now, writes}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rules[tenant] = k
	return k, nil
}

// operationData extends the bits of telemetry.Data for the comparison of rules. It is not part of telemetry.AllData.
const operationData = telemetry.Alarms << 1

func dataOf(name string) telemetry.Data {
	switch name {
	case "MEASUREMENT":
		return telemetry.Measurements
	case "EVENT":
		return telemetry.Events
	case "ALARM":
		return telemetry.Alarms
	case platform.RetainedOperations:
		return operationData
	}
	return telemetry.AllData
}

// wildcardToEmpty converts the wildcard "*" in a field of a retention rule to "", which matches anything. Other
// values are returned unchanged.
func wildcardToEmpty(text string) string {
	if text == "*" {
		return ""
	}
	return text
}
