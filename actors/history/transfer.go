package history

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Transfer describes an unfinished move of a device's history from one tenant to another. It is stored when the device
// moves, and deleted with the last step. Meanwhile, the old tenant sees none of the device's data.
type Transfer struct {
	Device   ids.Object
	From, To string // the tenants' names as they appear in stored records
	// Retention describes which data the old tenant's retention rules still showed when the move was
	// committed. The caller encodes it, and builds the Sieve for each step from it.
	Retention string
}

// transferPrefix is the key prefix of the wire.ClassMeta records of transfers. It is followed by the
// old tenant's number (2 bytes) and the device ID (8 bytes). The value is a version byte followed by
// From, To and Retention.
const (
	transferPrefix  = "transfer "
	transferVersion = 1
)

func (p *Place) transferKey() []byte { return append([]byte(transferPrefix), p.prefix()...) }

func (t *Transfer) append(dst []byte) []byte {
	dst = wire.AppendText(wire.AppendText(append(dst, transferVersion), t.From), t.To)
	return wire.AppendText(dst, t.Retention)
}

// PutTransfer notes that the device's data has not completely left this place yet.
func (p *Place) PutTransfer(t Transfer, b *wire.Batch) {
	b.Put(wire.ClassMeta, p.transferKey(), t.append(nil))
}

// Transfers returns the shard's unfinished moves of device history between tenants.
func Transfers(s wire.Reader, shard ids.Shard) ([]Transfer, error) {
	return scanTransfers(s, shard, []byte(transferPrefix))
}

func scanTransfers(s wire.Reader, shard ids.Shard, prefix []byte) (all []Transfer, err error) {
	scan := s.Scan(shard, wire.ClassMeta, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		f := wire.NewFields(value)
		version := f.Byte()
		t := Transfer{From: f.Text(), To: f.Text(), Retention: f.Text()}
		if f.Err() != nil || version != transferVersion || len(key) != len(transferPrefix)+10 {
			err = series.ErrRecord
			return false
		}
		t.Device = ids.Object(binary.BigEndian.Uint64(key[len(key)-8:]))
		all = append(all, t)
		return true
	})
	if err = cmp.Or(err, scan); err != nil {
		return nil, fmt.Errorf("cannot list the pending transfers of device data between tenants in shard %d: %w", shard, err)
	}
	return all, nil
}

// Leaving reports whether the device's data is being transferred to another tenant, and so must not be
// shown to this tenant.
func (p *Place) Leaving() (bool, error) {
	_, found, err := p.State.Get(p.Shard, wire.ClassMeta, p.transferKey(), nil)
	return found, err
}

// leaving returns the set of the tenant's devices whose data is being transferred to another tenant.
func (a *Everyone) leaving() (map[ids.Object]bool, error) {
	all, err := scanTransfers(a.State, a.Shard, append([]byte(transferPrefix), tenantKey(a.Tenant)...))
	if err != nil || len(all) == 0 {
		return nil, err
	}
	devices := map[ids.Object]bool{}
	for _, t := range all {
		devices[t.Device] = true
	}
	return devices, nil
}

// LeavingDevices returns the devices that lists must omit, because their data is being transferred to another tenant.
func (a *Everyone) LeavingDevices() (map[ids.Object]bool, error) { return a.leaving() }

// Sieve selects the data that a transfer moves to the new tenant; the rest is deleted. It is needed
// because data may still be stored after the old tenant's retention period has ended.
type Sieve struct {
	Measurement func(p *series.Point, s *series.Shape) bool
	// Report is called once for each event and cleared alarm, with its new key, and reports whether to
	// keep it. It may add writes to b for related data that is stored elsewhere.
	Report func(r *Report, b *wire.Batch) (bool, error)
	// Now is the time of the step. Open alarms get it as their update time, so that a query of the new tenant for
	// recently updated alarms finds them.
	Now time.Time
}

// Limits on one step of a transfer, so that the shard's other devices are delayed by only a few
// milliseconds.
const (
	stepValues  = 8 * series.MaxChunk
	stepReports = 1024
	stepBytes   = 1 << 20
)

// ContinueTransfer moves the next part of a device's history to its new tenant, and reports whether the move is
// complete. It writes nothing if the move was already complete. The preconditions of [Recorder.StartTransfer] apply.
func (r *Recorder) ContinueTransfer(t Transfer, sieve Sieve, b *wire.Batch) (done bool, err error) {
	all, err := Transfers(r.place.State, r.place.Shard)
	if err != nil || !slices.Contains(all, t) {
		return err == nil, err
	}
	return r.StartTransfer(t, sieve, b)
}

// StartTransfer moves the first part of a device's history to the recorder's tenant, and reports whether the move is
// complete. Records keep their IDs unless the new tenant already uses them.
//
// All earlier writes for the device and all compaction steps must be committed first. No new ones may start until b is
// committed.
func (r *Recorder) StartTransfer(t Transfer, sieve Sieve, b *wire.Batch) (done bool, err error) {
	from := r.place
	var found bool
	from.Tenant, found, err = TenantOf(from.State, from.Shard, t.From)
	if err != nil || !found {
		return err == nil, err
	}
	s := step{Recorder: r, from: &from, fromLog: r.log.In(t.From), sieve: sieve, batch: b, limit: len(b.Bytes()) + stepBytes, taken: map[series.Key]bool{}}
	// Open alarms move first, so that the device can clear them with its next message.
	for _, part := range []func() (bool, error){s.openAlarms, s.reports, s.measurements} {
		if done, err = part(); err != nil {
			return false, fmt.Errorf("cannot transfer the data of device %s to its new tenant: %w", t.Device, err)
		}
		if !done {
			from.PutTransfer(t, b)
			return false, nil
		}
	}
	b.Delete(wire.ClassMeta, from.transferKey())
	return true, from.dropRange(wire.ClassShape, from.prefix(), wire.PrefixEnd(from.prefix()), b)
}

// step moves one batch's worth of a device's history to a new tenant. It tracks how much it has moved, so that it can
// stop at the size limits.
type step struct {
	*Recorder
	from    *Place
	fromLog *changelog.Subject // the change log subject for the device in its old tenant
	sieve   Sieve
	batch   *wire.Batch
	limit   int // the batch size in bytes at which the step ends

	taken                     map[series.Key]bool // keys of reports and IDs of alarms that are in use
	movedValues, movedReports int
	spare                     []series.Point // see parsePoints
}

func (s *step) full() bool {
	return len(s.batch.Bytes()) >= s.limit || s.movedValues >= stepValues || s.movedReports >= stepReports
}
