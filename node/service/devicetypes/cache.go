package devicetypes

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// changeCheckInterval is how long [Service.Set] returns cached device types without checking the store, unless it is
// told of a change. It limits the delay of a change that does not pass [Service.NoteWritten].
const changeCheckInterval = time.Second

// view caches the device type sets that have been built since the definitions last changed, keyed by
// the tenant name as stored in records.
type view struct {
	mark  string    // the value of system.Group.DefinitionsMark for which the sets are valid
	since time.Time // when this node first saw the mark; zero if nothing has been defined
	sets  sync.Map
}

func (v *view) set(tenant string) *devicetype.Set {
	if v == nil {
		return nil
	}
	set, _ := v.sets.Load(tenant)
	s, _ := set.(*devicetype.Set)
	return s
}

// builtIn is the set of device types for a tenant when neither that tenant nor the management tenant
// has uploaded anything.
var builtIn = devicetype.NewSet(nil, nil)

// Set returns the device types that are in effect for a tenant. The tenant name is in its stored form (see
// access.Stored).
//
// The result is cached. After a write to the system group, and once per changeCheckInterval, Set reads one small record
// from the local store to detect changes, and it reloads the definitions only after a change. If a read fails, it logs
// the error and returns the last known set.
func (s *Service) Set(tenant string) *devicetype.Set {
	if s.isViewCurrent(time.Now()) {
		if set := s.view.Load().set(tenant); set != nil {
			return set
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	set, err := s.refreshSet(tenant)
	if err != nil && !s.failing {
		s.log.Error("cannot read the device types; the previously loaded device types stay in use", "tenant", access.Named(tenant), "error", err)
	}
	s.failing = err != nil
	return set
}

// LastChange returns the time at which this node last saw a tenant's definitions, such as device types,
// change. The first read after the node's start counts as a change. The result is the zero time if nothing
// has been defined.
func (s *Service) LastChange(now time.Time) time.Time {
	if !s.isViewCurrent(now) {
		s.Set("") // checks whether the definitions have changed
	}
	if v := s.view.Load(); v != nil {
		return v.since
	}
	return time.Time{}
}

// isViewCurrent reports whether the cached sets may be used without checking the store.
func (s *Service) isViewCurrent(now time.Time) bool {
	left := s.until.Load() - now.UnixNano()
	return left > 0 && left <= int64(changeCheckInterval) && s.checked.Load() == s.invalidations.Load()
}

// NoteWritten tells the service about batches that this node has stored, so that a device type change made through any
// node takes effect as soon as it is replicated. It never blocks.
func (s *Service) NoteWritten(batches []wire.ShardBatch) {
	if system.IsChangedBy(batches) {
		s.invalidateCache()
	}
}

// invalidateCache makes the next call of [Service.Set] check the store instead of trusting its cache.
func (s *Service) invalidateCache() { s.invalidations.Add(1) }

// refreshSet checks the store for changed definitions, and returns the tenant's set of device types. If it
// returns an error, the returned set may be outdated. s.mu must be held.
func (s *Service) refreshSet(tenant string) (*devicetype.Set, error) {
	name := access.Named(tenant)
	invalidations := s.invalidations.Load() // before the read, which may miss a later change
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
	s.checked.Store(invalidations)
	s.until.Store(time.Now().Add(changeCheckInterval).UnixNano())
	if set := v.set(tenant); set != nil {
		return set, nil
	}
	set, err := s.buildSet(name, mark)
	if err == nil {
		v.sets.Store(tenant, set)
	}
	return set, err
}

// uploads caches the object definitions and mappings that one tenant has stored, as they were last
// read.
type uploads struct {
	mark        string // the definitions mark at the time of the last read
	definitions map[string]system.Defined[definition]
	mappings    map[string]system.Defined[mapping]
	secrets     map[string]system.Defined[keptSecrets]
	all         *devicetype.Uploads // nil if the tenant has stored nothing

	set       *devicetype.Set     // built from all and inherited
	inherited *devicetype.Uploads // the management tenant's uploads from which set was built
}

func (s *Service) held(tenant string) *uploads {
	u := s.tenants[tenant]
	if u == nil {
		u = &uploads{}
		s.tenants[tenant] = u
	}
	return u
}

func (u *uploads) inForce() *devicetype.Set {
	if u.set == nil {
		return builtIn
	}
	return u.set
}

// buildSet returns a tenant's set of device types, which combines the tenant's own definitions and mappings with
// those inherited from the management tenant. It rebuilds the set only if either has changed. The argument
// mark is the current value of system.Group.DefinitionsMark.
func (s *Service) buildSet(tenant, mark string) (*devicetype.Set, error) {
	management := s.held(access.Management)
	own := s.held(tenant)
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
		own.set = devicetype.NewSet(own.all, nil)
	case own.all != nil:
		own.set = devicetype.NewSet(own.all, management.all)
	case management.all == nil:
		own.set = builtIn
	default: // all tenants without uploads share one set
		if s.shared == nil || s.sharedOf != management.all {
			s.shared = devicetype.NewSet(nil, management.all)
			s.sharedOf = management.all
		}
		own.set = s.shared
	}
	own.inherited = management.all
	return own.set, nil
}

// read updates the cache with the tenant's current object definitions and mappings. The argument mark is a
// value that changes whenever any definition does. If it is the same as at the last read, read does nothing.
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
	secrets, hasNewSecrets, err := secretsKind.All(g, tenant, u.secrets)
	if err != nil {
		return err
	}
	if some || others || hasNewSecrets {
		all, err := joined(d, m, secrets)
		if err != nil {
			return err
		}
		u.all = all
		u.set = nil
	}
	u.definitions = d
	u.mappings = m
	u.secrets = secrets
	u.mark = mark
	return nil
}

// joined combines stored object definitions, mappings and kept secrets into a devicetype.Uploads. It returns nil if
// all maps are empty.
func joined(d map[string]system.Defined[definition], m map[string]system.Defined[mapping],
	secrets map[string]system.Defined[keptSecrets],
) (*devicetype.Uploads, error) {
	if len(d)+len(m)+len(secrets) == 0 {
		return nil, nil
	}
	all := &devicetype.Uploads{Mappings: map[devicetype.Key]devicetype.Mappings{}, Secrets: model.Secrets{}}
	for _, one := range secrets {
		all.Secrets[one.Record.Object] = one.Record.Resources
	}
	for _, one := range d {
		all.Objects = append(all.Objects, one.Record.Object)
	}
	for name, one := range m {
		key, resource, err := parseMappingName(name)
		if err != nil {
			return nil, err
		}
		all.Mappings[key] = append(all.Mappings[key], devicetype.Entry{Resource: resource, Mapping: one.Record.Mapping})
	}
	for _, list := range all.Mappings {
		slices.SortFunc(list, func(a, b devicetype.Entry) int { return cmp.Compare(a.Resource, b.Resource) })
	}
	return all, nil
}
