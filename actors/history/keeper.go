package history

import (
	"encoding/binary"
	"errors"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// ErrTenants is returned if a shard has run out of the 16-bit numbers that identify tenants in its
// keys.
var ErrTenants = errors.New("cannot store data for another tenant, because this shard has used up its internal tenant numbers")

// Keeper holds the state that all Recorders of one shard share, and creates them. Only the goroutine
// that owns the shard may use it.
type Keeper struct {
	State wire.Reader
	Shard ids.Shard
	// CachedAlarm returns a copy of the committed wire.ClassAlarm record with the given key, if that
	// record is cached in memory. It may be nil.
	CachedAlarm func(key []byte) (record []byte, found bool)

	packer  *Packer                  // nil until loaded
	tenants map[string]series.Tenant // tenant numbers that are known to be committed
	given   map[string]series.Tenant // assigned tenant numbers that may not be committed yet
	next    int                      // the next tenant number to assign; 0 until determined
	lists   shapeLists
	scratch [512]byte // buffer shared by all recorders, which keep nothing in it between calls

	// latestCutoffs has an upper bound of the cut-offs of each device that has one. It is nil until loaded.
	latestCutoffs map[ids.Object]int64
	// newestRetraction is the last sequence number that was given to a retraction, or 0 if none is known.
	newestRetraction int64
}

// tenantPrefix is the key prefix of the wire.ClassMeta records that map a tenant's name to the 2-byte
// number that identifies the tenant in this shard's keys.
const tenantPrefix = "tenant "

// TenantOf returns the number that identifies a tenant in the shard's keys, given the tenant's stored
// name. found is false if the tenant has never had data in the shard.
func TenantOf(s wire.Reader, shard ids.Shard, name string) (t series.Tenant, found bool, err error) {
	if name == "" { // the management tenant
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

// Tenants returns the numbers of all tenants that have ever had data in the shard, keyed by their
// stored names.
func (k *Keeper) Tenants() (map[string]series.Tenant, error) {
	all := map[string]series.Tenant{"": 0}
	from := []byte(tenantPrefix)
	err := k.State.Scan(k.Shard, wire.ClassMeta, from, wire.PrefixEnd(from), false, func(key, value []byte) bool {
		if len(value) == 2 {
			all[string(key[len(from):])] = series.Tenant(binary.BigEndian.Uint16(value))
		}
		return true
	})
	return all, err
}

// tenant returns the number that identifies the named tenant in this shard's keys. If the tenant has none yet, it
// assigns one and writes it to b.
func (k *Keeper) tenant(name string, b *wire.Batch) (series.Tenant, error) {
	if t, ok := k.tenants[name]; ok || name == "" {
		return t, nil
	}
	t, found, err := TenantOf(k.State, k.Shard, name)
	if err != nil {
		return 0, fmt.Errorf("cannot look up the internal number of tenant %q: %w", name, err)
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
	// Every call writes the number again until the store has it, because an earlier batch may never be committed.
	b.Put(wire.ClassMeta, []byte(tenantPrefix+name), binary.BigEndian.AppendUint16(nil, uint16(t)))
	return t, nil
}

// newTenant returns a tenant number that has never been used in the shard. Numbers are not reused,
// because data may outlive its tenant for a while.
func (k *Keeper) newTenant() (series.Tenant, error) {
	if k.next == 0 {
		all, err := k.Tenants()
		if err != nil {
			return 0, fmt.Errorf("cannot list the tenants that have data in the shard: %w", err)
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

// Packer returns the shard's Packer, loading its state from the store on the first call.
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

// Open returns a Recorder for a device whose history summary ([Mark]) is stored separately, because the device has no
// record of connection state to hold it.
//
// The caller must call [Recorder.Save] after writing. Those writes must be committed before Open is called for the same
// device again.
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
		return nil, fmt.Errorf("cannot read the history metadata of device %s: %w", device, err)
	}
	return k.Recorder(tenant, device, mark, b)
}

// Save writes the recorder's [Mark], its summary of the device's history, to b. It is for recorders from
// [Keeper.Open]. The batch b must be the one that holds the recorded data.
func (r *Recorder) Save(b *wire.Batch) {
	b.Put(wire.ClassShape, r.place.shapeKey(0), r.mark.Append(nil))
}

// Recorder returns a writer for a device's measurements, events and alarms. It continues from m, the summary that the
// device's previous Recorder left. The tenant is given by its stored name, and b must be the batch that receives the
// first write.
func (k *Keeper) Recorder(tenant string, device ids.Object, m Mark, b *wire.Batch) (*Recorder, error) {
	t, err := k.tenant(tenant, b)
	if err != nil {
		return nil, err
	}
	p, err := k.Packer()
	if err == nil {
		err = k.LoadCutoffs()
	}
	if err != nil {
		return nil, err
	}
	r := spareRecorders.Get().(*Recorder)
	*r = Recorder{place: Place{k.State, k.Shard, t, device}, mark: m, packer: p, cachedAlarm: k.CachedAlarm, scratch: k.scratch[:0]}
	r.lists = &k.lists
	r.keeper = k
	r.guard = cutoffGuard{tenant: tenant, until: k.LatestCutoff(device)}
	r.pending.log = r.firstWrites[:0]
	if !m.Checked {
		if err := r.checkMark(b); err != nil {
			return nil, fmt.Errorf("cannot verify the history metadata of device %s: %w", device, err)
		}
		r.mark.Checked = true
	}
	r.mark.Counted = false
	return r, nil
}
