package history

import (
	"encoding/binary"
	"errors"
	"fmt"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// ErrTenants is returned for a tenant more than a shard has numbers for.
var ErrTenants = errors.New("history: too many tenants have had data in this shard")

// Keeper is what the recorders of one shard share. Whoever owns the shard owns it.
type Keeper struct {
	State State
	Shard ids.Shard
	// Level is the format level to write at; nil: the second.
	Level func() format.Level
	// CachedAlarm returns a copy of the committed record of wire.ClassAlarm at a key, if it has one in
	// memory. It may be nil.
	CachedAlarm func(key []byte) (record []byte, found bool)

	packer  *Packer                  // nil: not read
	tenants map[string]series.Tenant // committed numbers
	given   map[string]series.Tenant // that may not be committed yet
	next    int                      // the next number; 0: not known
	scratch [512]byte                // of all recorders: none keeps anything there between its calls
}

// tenantPrefix begins the names of records (wire.ClassMeta) that have the number of a
// tenant in the keys of this shard's data: 2 bytes.
const tenantPrefix = "tenant "

// TenantOf reads the number of a tenant, by the name that records have for it. found: it
// has had data in the shard.
func TenantOf(s State, shard ids.Shard, name string) (t series.Tenant, found bool, err error) {
	if name == "" { // management
		return 0, true, nil
	}
	value, found, err := s.Get(shard, wire.ClassMeta, []byte(tenantPrefix+name), nil)
	if err == nil && found && len(value) != 2 {
		err = series.ErrRecord
	}
	if err != nil || !found {
		return 0, false, err
	}
	return series.Tenant(binary.BigEndian.Uint16(value)), true, nil
}

// Tenants are the numbers of all tenants that have had data in the shard, by the names that
// records have for them.
func (k *Keeper) Tenants() (map[string]series.Tenant, error) {
	all, from := map[string]series.Tenant{"": 0}, []byte(tenantPrefix)
	err := k.State.Scan(k.Shard, wire.ClassMeta, from, wire.PrefixEnd(from), false, func(key, value []byte) bool {
		if len(value) == 2 {
			all[string(key[len(from):])] = series.Tenant(binary.BigEndian.Uint16(value))
		}
		return true
	})
	return all, err
}

// tenant is the number of a tenant. One that has none gets one, whose record is in the
// batch of each use until it is seen to be committed.
func (k *Keeper) tenant(name string, b *wire.Batch) (series.Tenant, error) {
	if t, ok := k.tenants[name]; ok || name == "" {
		return t, nil
	}
	t, found, err := TenantOf(k.State, k.Shard, name)
	if err != nil {
		return 0, fmt.Errorf("history: number of tenant %q: %w", name, err)
	}
	if found {
		if k.tenants == nil {
			k.tenants = map[string]series.Tenant{}
		}
		k.tenants[name] = t
		delete(k.given, name)
		return t, nil
	}
	t, ok := k.given[name]
	if !ok {
		if t, err = k.newTenant(); err != nil {
			return 0, err
		}
		if k.given == nil {
			k.given = map[string]series.Tenant{}
		}
		k.given[name] = t
	}
	b.Put(wire.ClassMeta, []byte(tenantPrefix+name), binary.BigEndian.AppendUint16(nil, uint16(t)))
	return t, nil
}

// newTenant is a number that none has had: data may outlive its tenant for a while.
func (k *Keeper) newTenant() (series.Tenant, error) {
	if k.next == 0 {
		all, err := k.Tenants()
		if err != nil {
			return 0, fmt.Errorf("history: numbers of tenants: %w", err)
		}
		for _, t := range all {
			k.next = max(k.next, int(t)+1)
		}
	}
	if k.next > 1<<16-1 {
		return 0, ErrTenants
	}
	k.next++
	return series.Tenant(k.next - 1), nil
}

// Packer packs what the shard has.
func (k *Keeper) Packer() (*Packer, error) {
	if k.packer == nil {
		p := &Packer{State: k.State, Shard: k.Shard}
		if err := p.Load(); err != nil {
			return nil, err
		}
		k.packer = p
	}
	return k.packer, nil
}

// Open is Recorder for a device that has no record of its own for its mark: it lies with its
// shapes. Between two of them all must be committed.
func (k *Keeper) Open(tenant string, device ids.Object, b *wire.Batch) (*Recorder, error) {
	t, err := k.tenant(tenant, b)
	if err != nil {
		return nil, err
	}
	var mark Mark
	value, found, err := k.State.Get(k.Shard, wire.ClassShape, (&Place{Tenant: t, Device: device}).shapeKey(0), nil)
	if err == nil && found {
		mark, err = ParseMark(value)
	}
	if err != nil {
		return nil, fmt.Errorf("history: mark of device %s: %w", device, err)
	}
	return k.Recorder(tenant, device, mark, b)
}

// Save puts the mark of a recorder that was opened into the batch of what it recorded.
func (r *Recorder) Save(b *wire.Batch) {
	b.Put(wire.ClassShape, r.place.shapeKey(0), r.mark.Append(nil))
}

// Recorder writes for a device of a tenant, by the name that records have for it, and goes on
// where the mark stands. The batch is that of the first thing that it records.
func (k *Keeper) Recorder(tenant string, device ids.Object, m Mark, b *wire.Batch) (*Recorder, error) {
	t, err := k.tenant(tenant, b)
	if err != nil {
		return nil, err
	}
	p, err := k.Packer()
	if err != nil {
		return nil, err
	}
	r := &Recorder{place: Place{k.State, k.Shard, t, device}, mark: m, packer: p, cachedAlarm: k.CachedAlarm, scratch: k.scratch[:0]}
	if !m.Checked {
		if err := r.checkMark(b); err != nil {
			return nil, fmt.Errorf("history: check the mark of device %s: %w", device, err)
		}
		r.mark.Checked = k.Level != nil && k.Level() >= format.Third
	}
	r.mark.Counted = false
	return r, nil
}
