package alarmrules

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// These are the three kinds of record that are stored under an alarm rule's name: its definition, its
// shelving periods (temporary alarm suppressions) and its floods (mass outages of devices). They are separate
// records because they have different writers. See docs/formats/alarm-rules.md.
var (
	ruleKind  = system.NewKind[ruleRecord]("alarmRule", access.ProtocolWrite, alarmrule.MaxRules, nil).Showing(func(r *ruleRecord) any { return r.Rule }).KeptByRestore()
	shelfKind = system.NewKind[shelfRecord]("alarmRuleShelf", access.DataWrite, 2*alarmrule.MaxRules, nil).KeptByRestore()
	floodKind = system.NewKind[floodRecord]("alarmRuleFlood", access.ProtocolWrite, 2*alarmrule.MaxRules, nil).KeptByRestore()
)

type ruleRecord struct {
	Rule    alarmrule.Definition `json:"rule"`
	Created time.Time            `json:"created"`
	Groups  search.Groups        `json:"groups,omitempty"` // stored so that a node can evaluate the rule from its first message on

	Selections search.Selections `json:"selections,omitempty"`
}

func (record *ruleRecord) prepare() *alarmrule.Rule {
	r := alarmrule.NewRule(record.Rule, record.Created)
	r.Groups = record.Groups
	return r
}

type shelfRecord struct {
	Shelves []alarmrule.Shelf `json:"shelves"`
}

type floodRecord struct {
	Ends map[string]time.Time `json:"ends"` // see alarmrule.Rule.Flooded
}

// book is an immutable snapshot of one tenant's alarm rules. It includes the periods for which their alarms
// are suppressed (shelves) and the mass outages that they have detected (floods).
type book struct {
	rules   map[string]system.Defined[ruleRecord]
	shelves map[string]system.Defined[shelfRecord]
	floods  map[string]system.Defined[floodRecord]

	set       *alarmrule.Set // the rules in force; omits rules whose resource has become secret
	onSilence []*alarmrule.Rule
	version   uint64 // a hash of all records; 0 if there are no rules
	observed  uint64 // a hash of the observations that the rules need; 0 if they need none
}

// cachedBook is a cached snapshot of a tenant's alarm rules. It is valid until this node sees a change to any
// stored definition, such as an alarm rule or a device type.
type cachedBook struct {
	*book
	changed time.Time
}

// rulesInForce returns the tenant's current alarm rules, from the cache if possible. Devices' state machines
// call it through endpoint.Env.AlarmRules.
func (s *Service) rulesInForce(now time.Time, tenant string) *alarmrule.Set {
	changed := s.env.ProtocolsChanged(now)
	if cached, found := s.books.Load(tenant); found && cached.(*cachedBook).changed.Equal(changed) {
		return cached.(*cachedBook).set
	}
	b, _ := s.In(tenant).readRuleSnapshot() // the sweep logs any failure
	return b.set
}

// readRuleSnapshot returns a current snapshot of the tenant's alarm rules, and puts it into effect on this node. It
// reads the rules from this node's replica of the cluster-wide configuration (the system group). On an error
// it returns the previous snapshot together with the error.
func (s *Service) readRuleSnapshot() (*book, error) {
	s.reading.Lock()
	defer s.reading.Unlock()
	old := &book{}
	changed := s.env.ProtocolsChanged(time.Now())
	if cached, found := s.books.Load(s.tenant); found {
		old = cached.(*cachedBook).book
	}
	var failed [3]error
	b := &book{}
	tenant := access.Named(s.tenant)
	b.rules, _, failed[0] = ruleKind.All(s.Group, tenant, old.rules)
	b.shelves, _, failed[1] = shelfKind.All(s.Group, tenant, old.shelves)
	b.floods, _, failed[2] = floodKind.All(s.Group, tenant, old.floods)
	if err := errors.Join(failed[:]...); err != nil {
		return old, err
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(b.rules)), func(name string) bool { return s.isSecret(new(b.rules[name].Record.Rule)) })
	for _, name := range names {
		b.version = alarmrule.Hash(b.version, name, b.rules[name].Revision, b.shelves[name].Revision, b.floods[name].Revision)
	}
	b.set = old.set
	b.onSilence = old.onSilence
	b.observed = old.observed
	if b.version != old.version {
		b.prepare(names, s.labeller)
	}
	s.books.Store(s.tenant, &cachedBook{b, changed})
	return b, nil
}

func (s *Service) isSecret(d *alarmrule.Definition) bool {
	return !d.Source().IsZero() && s.env.ModelOf(s.tenant).Secret(d.Source().First())
}

// prepare converts the stored records of the named alarm rules into rules that can be evaluated. It stores
// the rules in b.set, those that detect silent devices also in b.onSilence, and a hash of the observations
// that they need in b.observed.
func (b *book) prepare(names []string, labeller func(*alarmrule.Definition) func(lwm2m.Path) alarmrule.Label) {
	var rules []*alarmrule.Rule
	b.observed = 0
	for _, name := range names {
		r := new(b.rules[name].Record).prepare()
		r.LabelOf = labeller(&r.Definition)
		r.Shelves = b.shelves[name].Record.Shelves
		r.Flooded = b.floods[name].Record.Ends
		rules = append(rules, r)
		if r.Observes() {
			b.observed = alarmrule.Hash(b.observed, r.Source(), r.Observe, r.Filter, r.Groups)
		}
	}
	b.set = alarmrule.NewSet(rules...)
	b.onSilence = slices.DeleteFunc(slices.Clone(rules), func(r *alarmrule.Rule) bool { return r.Measure != alarmrule.OfSilence })
}

// find returns the current snapshot of the tenant's alarm rules and the stored record of the named
// rule. It returns api.ErrNotFound if the rule does not exist.
func (s *Service) find(name string) (*book, system.Defined[ruleRecord], error) {
	b, err := s.readRuleSnapshot()
	stored, found := b.rules[name]
	if err == nil && !found {
		err = api.Refuse(api.ErrNotFound, "The alarm rule %.80q does not exist.", name)
	}
	return b, stored, err
}

// library holds a snapshot of the alarm rules of every tenant that has rules.
type library struct {
	books map[string]*book
}

// of returns the snapshot of the tenant's alarm rules, or an empty snapshot if the tenant has no rules.
func (l *library) of(tenant string) *book { return cmp.Or(l.books[tenant], emptyBook) }

var emptyBook = new(book)

// readAllTenantsRules returns the alarm rules of all tenants. It caches them, and reads them again only if a stored
// definition, such as an alarm rule, has changed since the last call.
func (s *Service) readAllTenantsRules() (*library, error) {
	return s.all.Current(s.Group, func() (*library, error) {
		tenants, err := s.Tenants()
		if err != nil {
			return nil, err
		}
		l := &library{map[string]*book{}}
		for _, tenant := range tenants {
			b, err := s.In(tenant).readRuleSnapshot()
			if err != nil {
				return nil, err
			}
			if b.set != nil {
				l.books[tenant] = b
			}
		}
		return l, nil
	})
}

// newestVersion is the remote call that gets the latest version of a tenant's alarm rules from the leader of
// the system group, which stores them. A node makes this call before it clears a device's state for an
// unknown rule. If the node's own replica is behind, that rule may be new rather than removed.
var newestVersion = owner.New("alarmRulesVersion", owner.Again, func(s *Service, _ context.Context, _ owner.Here, _ *owner.InShard) (uint64, error) {
	b, err := s.readRuleSnapshot()
	return b.version, err
})
