package retention

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/system"
	"dormouse/node/telemetry"
)

const (
	// Days is the default retention period in days, which applies to data that matches no retention
	// rule.
	Days = 400
	// maxRules is the maximum number of retention rules per tenant.
	maxRules = 100
	// ruleCacheTTL is how long a node uses a tenant's cached retention rules before it reads them again.
	ruleCacheTTL = 5 * time.Second
)

var kind = system.NewKind("retention rule", access.TenantAdmin, maxRules, (*platform.RetentionRule).Check)

// Service implements backend.Retention for all tenants. It is safe for concurrent use.
type Service struct {
	group *system.Group

	mu    sync.Mutex // guards the field below
	rules map[string]known
}

type known struct {
	rules []platform.RetentionRule
	read  time.Time
}

var _ backend.Retention = (*Service)(nil)

// New returns a Service that stores retention rules in the system group.
func New(g *system.Group) *Service { return &Service{group: g, rules: map[string]known{}} }

// Rules returns all retention rules of the caller's tenant in order of creation, with a warning on each
// rule that has no effect. It implements backend.Retention.
func (s *Service) Rules(by *access.Principal) ([]platform.RetentionRule, error) {
	rules, err := s.read(by.Tenant)
	for i := range rules {
		rules[i].Warning = warning(&rules[i], rules)
	}
	return rules, err
}

func (s *Service) read(tenant string) ([]platform.RetentionRule, error) {
	list, err := kind.List(s.group, tenant, "", maxRules)
	rules := make([]platform.RetentionRule, len(list))
	for i := range list {
		rules[i] = list[i].Record
		rules[i].ID = list[i].Name
	}
	return rules, err
}

// Rule returns the retention rule with the given ID, or backend.ErrNotFound. It implements
// backend.Retention.
func (s *Service) Rule(by *access.Principal, id string) (platform.RetentionRule, error) {
	d, found, err := kind.Get(s.group, by.Tenant, id)
	if err == nil && !found {
		err = backend.Refuse(backend.ErrNotFound, "There is no retention rule %q.", id)
	}
	d.Record.ID = id
	return s.withWarning(by.Tenant, d.Record), err
}

// withWarning returns the rule r with its Warning field set, after comparing r with the tenant's other
// rules.
func (s *Service) withWarning(tenant string, r platform.RetentionRule) platform.RetentionRule {
	others, _ := s.read(tenant) // on failure, only the warning is missing
	r.Warning = warning(&r, slices.DeleteFunc(others, func(o platform.RetentionRule) bool { return o.ID == r.ID }))
	return r
}

// PutRule stores a retention rule and returns the stored rule. A rule without an ID is created with a
// new ID. The result also warns about the rules that it overrides. The method implements backend.Retention.
func (s *Service) PutRule(ctx context.Context, by *access.Principal, r platform.RetentionRule) (platform.RetentionRule, error) {
	if r.DataType == platform.RetainedOperations { // an earlier release would apply the rule to all other data
		if err := format.Require(s.group.FormatLevel(), format.Sixth, "store a retention rule for operations"); err != nil {
			return platform.RetentionRule{}, err
		}
	}
	if r.ID == "" { // generate a number below 2^53 that increases with the time of creation
		r.ID = strconv.FormatInt(time.Now().UnixMilli()*1000+rand.Int64N(1000), 10)
	}
	r.Warning = ""
	others, _ := s.Rules(by) // on failure, only the warnings are missing
	others = slices.DeleteFunc(others, func(o platform.RetentionRule) bool { return o.ID == r.ID })
	_, err := kind.Put(ctx, s.group, by, r.ID, r, 0)
	s.forget(by.Tenant)
	r.Warning = warning(&r, others)
	for _, overridden := range newWarnings(append(others, r)) {
		r.Warning = strings.TrimSpace(r.Warning + " " + overridden.Warning)
	}
	return r, err
}

// RemoveRule deletes the retention rule with the given ID. It implements backend.Retention.
func (s *Service) RemoveRule(ctx context.Context, by *access.Principal, id string) error {
	err := kind.Remove(ctx, s.group, by, id, 0)
	s.forget(by.Tenant)
	return err
}

// ForgetTenant drops the cached retention rules of a removed tenant. tenant is the name as stored in
// records.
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
	tenant = cmp.Or(tenant, access.Management)
	s.mu.Lock()
	k, found := s.rules[tenant]
	s.mu.Unlock()
	if !found || now.Sub(k.read) > ruleCacheTTL || now.Before(k.read) {
		if rules, err := s.read(tenant); err == nil { // on failure, the cached rules stay in use
			k = known{rules, now}
			s.mu.Lock()
			s.rules[tenant] = k
			s.mu.Unlock()
		} else if !found {
			return telemetry.Kept{} // showing too much data is better than deleting it
		}
	}
	return cutoffsOf(k.rules, now)
}

// cutoffsOf converts retention rules into cutoff times relative to now. If several rules match the same
// data, the shortest retention period applies. Data that matches no rule is kept for Days days.
func cutoffsOf(rules []platform.RetentionRule, now time.Time) (k telemetry.Kept) {
	var whole [3]bool
	for i := range rules {
		r := &rules[i]
		if r.DataType == platform.RetainedOperations {
			continue
		}
		since := max(0, now.AddDate(0, 0, -int(r.MaximumAge)).UnixMilli())
		rule := telemetry.Rule{Data: dataOf(r.DataType), Type: wildcardToEmpty(r.Type), Fragment: wildcardToEmpty(r.Fragment), Since: since}
		if source := wildcardToEmpty(r.Source); source != "" {
			id, err := ids.ParseObject(source)
			if err != nil || id == 0 {
				continue // no source can have this ID
			}
			rule.Source = id
		}
		if rule.Type != "" || rule.Fragment != "" || rule.Source != 0 {
			k.Rules = append(k.Rules, rule)
			continue
		}
		for i := range whole {
			if rule.Data&(1<<i) != 0 {
				whole[i] = true
				k.Since[i] = max(k.Since[i], since)
			}
		}
	}
	for i := range whole {
		if !whole[i] {
			k.Since[i] = max(0, now.AddDate(0, 0, -Days).UnixMilli())
			k.Default |= 1 << i
		}
	}
	return k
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
