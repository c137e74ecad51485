package protocols

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/protocol"
	"dormouse/node/system"
)

// lookEvery is how old an answer of Set may be at a node where nobody made the change.
const lookEvery = 20 * time.Millisecond

// view is the sets that were made since the last change, by the name that records have for
// a tenant.
type view struct {
	mark  string    // system.Group.DefinitionsMark
	since time.Time // when this node first saw the mark; zero while nothing is defined
	sets  sync.Map
}

func (v *view) set(tenant string) *protocol.Set {
	if v == nil {
		return nil
	}
	set, _ := v.sets.Load(tenant)
	s, _ := set.(*protocol.Set)
	return s
}

// builtIn is for a tenant that has no uploads, where management has none either.
var builtIn = protocol.NewSet(nil, nil)

// Set is what is in force for a tenant, by the name that records have for it. It reads this
// node's store alone: a small record now and then, and more after a change.
func (s *Service) Set(tenant string) *protocol.Set {
	if left := s.until.Load() - time.Now().UnixNano(); left > 0 && left <= int64(lookEvery) {
		if set := s.view.Load().set(tenant); set != nil {
			return set
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	set, err := s.look(tenant)
	if err != nil && !s.failing {
		s.log.Error("device protocols cannot be read: devices are served by those that were known", "tenant", access.Named(tenant), "error", err)
	}
	s.failing = err != nil
	return set
}

// LastChange is when this node last saw definitions change, or first read them after its
// start. It is zero while nobody has defined anything.
func (s *Service) LastChange(now time.Time) time.Time {
	if now.UnixNano() >= s.until.Load() {
		s.Set("") // looks at the mark
	}
	if v := s.view.Load(); v != nil {
		return v.since
	}
	return time.Time{}
}

// changed lets the next Set see what was changed here.
func (s *Service) changed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.until.Store(0)
}

// look is Set with an error where the answer may be out of date.
func (s *Service) look(tenant string) (*protocol.Set, error) {
	name := access.Named(tenant)
	mark, err := s.group.DefinitionsMark()
	if err != nil {
		return s.held(name).inForce(), err
	}
	v := s.view.Load()
	if v == nil || v.mark != mark {
		v = &view{mark: mark}
		if mark != "" {
			v.since = time.Now()
		}
		s.view.Store(v)
	}
	s.until.Store(time.Now().Add(lookEvery).UnixNano())
	if set := v.set(tenant); set != nil {
		return set, nil
	}
	set, err := s.make(name, mark)
	if err == nil {
		v.sets.Store(tenant, set)
	}
	return set, err
}

// uploads are those of a tenant as they were last read.
type uploads struct {
	mark        string // at that time
	definitions map[string]system.Defined[definition]
	mappings    map[string]system.Defined[mapping]
	all         *protocol.Uploads // nil: there are none

	set       *protocol.Set     // made of all and
	inherited *protocol.Uploads // these
}

func (s *Service) held(tenant string) *uploads {
	u := s.tenants[tenant]
	if u == nil {
		u = &uploads{}
		s.tenants[tenant] = u
	}
	return u
}

func (u *uploads) inForce() *protocol.Set {
	if u.set == nil {
		return builtIn
	}
	return u.set
}

// make makes the set of a tenant, where it is another one than before.
func (s *Service) make(tenant, mark string) (*protocol.Set, error) {
	management, own := s.held(access.Management), s.held(tenant)
	for _, u := range []struct {
		*uploads
		tenant string
	}{{management, access.Management}, {own, tenant}} {
		if err := u.read(s.group, u.tenant, mark); err != nil {
			return own.inForce(), err
		}
	}
	switch {
	case own.set != nil && own.inherited == management.all:
		return own.set, nil
	case own == management:
		own.set = protocol.NewSet(own.all, nil)
	case own.all != nil:
		own.set = protocol.NewSet(own.all, management.all)
	case management.all == nil:
		own.set = builtIn
	default: // one for all tenants without uploads
		if s.shared == nil || s.sharedOf != management.all {
			s.shared, s.sharedOf = protocol.NewSet(nil, management.all), management.all
		}
		own.set = s.shared
	}
	own.inherited = management.all
	return own.set, nil
}

// read takes over what was changed of a tenant since the last time.
func (u *uploads) read(g *system.Group, tenant, mark string) error {
	if u.mark == mark {
		return nil
	}
	d, some, err := definitions.All(g, tenant, u.definitions)
	if err != nil {
		return err
	}
	m, others, err := mappings.All(g, tenant, u.mappings)
	if err != nil {
		return err
	}
	if some || others {
		all, err := joined(d, m)
		if err != nil {
			return err
		}
		u.all, u.set = all, nil
	}
	u.definitions, u.mappings, u.mark = d, m, mark
	return nil
}

func joined(d map[string]system.Defined[definition], m map[string]system.Defined[mapping]) (*protocol.Uploads, error) {
	if len(d)+len(m) == 0 {
		return nil, nil
	}
	all := &protocol.Uploads{Mappings: map[protocol.Key]protocol.Mappings{}}
	for _, one := range d {
		all.Objects = append(all.Objects, one.Record.Object)
	}
	for name, one := range m {
		key, resource, err := parseMappingName(name)
		if err != nil {
			return nil, err
		}
		all.Mappings[key] = append(all.Mappings[key], protocol.Entry{Resource: resource, Mapping: one.Record.Mapping})
	}
	for _, list := range all.Mappings {
		slices.SortFunc(list, func(a, b protocol.Entry) int { return cmp.Compare(a.Resource, b.Resource) })
	}
	return all, nil
}
