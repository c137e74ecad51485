package retention

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/system"
	"dormouse/node/telemetry"
)

const (
	// Days is how long data is kept of which no rule says so.
	Days = 400
	// maxRules bounds those of a tenant.
	maxRules = 100
	// fresh is how long a node goes by the rules that it has read.
	fresh = 5 * time.Second
)

var kind = system.NewKind("retention rule", access.TenantAdmin, maxRules, (*platform.RetentionRule).Check)

// Service implements backend.Retention, for all tenants. Its methods may be called
// concurrently.
type Service struct {
	group *system.Group

	mu    sync.Mutex // guards what follows
	rules map[string]known
}

type known struct {
	rules []platform.RetentionRule
	read  time.Time
}

var _ backend.Retention = (*Service)(nil)

// New keeps rules in the system group.
func New(g *system.Group) *Service { return &Service{group: g, rules: map[string]known{}} }

// Rules implements backend.Retention.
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

// Rule implements backend.Retention.
func (s *Service) Rule(by *access.Principal, id string) (platform.RetentionRule, error) {
	d, found, err := kind.Get(s.group, by.Tenant, id)
	if err == nil && !found {
		err = backend.Refuse(backend.ErrNotFound, "There is no retention rule %q.", id)
	}
	d.Record.ID = id
	return s.withWarning(by.Tenant, d.Record), err
}

// withWarning holds a rule against the others of its tenant.
func (s *Service) withWarning(tenant string, r platform.RetentionRule) platform.RetentionRule {
	others, _ := s.read(tenant) // a failure costs only the warning
	r.Warning = warning(&r, slices.DeleteFunc(others, func(o platform.RetentionRule) bool { return o.ID == r.ID }))
	return r
}

// PutRule implements backend.Retention.
func (s *Service) PutRule(ctx context.Context, by *access.Principal, r platform.RetentionRule) (platform.RetentionRule, error) {
	if r.ID == "" { // a number below 2^53, in order of creation
		r.ID = strconv.FormatInt(time.Now().UnixMilli()*1000+rand.Int64N(1000), 10)
	}
	r.Warning = ""
	_, err := kind.Put(ctx, s.group, by, r.ID, r, 0)
	s.forget(by.Tenant)
	return s.withWarning(by.Tenant, r), err
}

// RemoveRule implements backend.Retention.
func (s *Service) RemoveRule(ctx context.Context, by *access.Principal, id string) error {
	err := kind.Remove(ctx, s.group, by, id, 0)
	s.forget(by.Tenant)
	return err
}

// ForgetTenant drops the cached rules of a removed tenant, by the name that records have for it.
func (s *Service) ForgetTenant(tenant string) { s.forget(access.Named(tenant)) }

func (s *Service) forget(tenant string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.rules, tenant)
}

// Kept is which data of a tenant is shown, by the name that records have for it.
func (s *Service) Kept(tenant string, now time.Time) telemetry.Kept {
	tenant = cmp.Or(tenant, access.Management)
	s.mu.Lock()
	k, found := s.rules[tenant]
	s.mu.Unlock()
	if !found || now.Sub(k.read) > fresh || now.Before(k.read) {
		if rules, err := s.read(tenant); err == nil { // else by those of before
			k = known{rules, now}
			s.mu.Lock()
			s.rules[tenant] = k
			s.mu.Unlock()
		} else if !found {
			return telemetry.Kept{} // better to show too much than to delete it
		}
	}
	return keep(k.rules, now)
}

// keep turns rules into times. The shortest age that fits counts, and Days where none fits.
func keep(rules []platform.RetentionRule, now time.Time) (k telemetry.Kept) {
	var whole [3]bool
	for i := range rules {
		r := &rules[i]
		since := max(0, now.AddDate(0, 0, -int(r.MaximumAge)).UnixMilli())
		rule := telemetry.Rule{Data: dataOf(r.DataType), Type: some(r.Type), Fragment: some(r.Fragment), Since: since}
		if source := some(r.Source); source != "" {
			id, err := ids.ParseObject(source)
			if err != nil || id == 0 {
				continue // there is no such source
			}
			rule.Source = id
		}
		if rule.Type != "" || rule.Fragment != "" || rule.Source != 0 {
			k.Rules = append(k.Rules, rule)
			continue
		}
		for i := range whole {
			if rule.Data&(1<<i) != 0 {
				whole[i], k.Since[i] = true, max(k.Since[i], since)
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

func dataOf(name string) telemetry.Data {
	switch name {
	case "MEASUREMENT":
		return telemetry.Measurements
	case "EVENT":
		return telemetry.Events
	case "ALARM":
		return telemetry.Alarms
	}
	return telemetry.AllData
}

// some is "" for any.
func some(text string) string {
	if text == "*" {
		return ""
	}
	return text
}
