package history

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
)

// Transfer takes a device's data from one tenant to another, step by step. Its record lies in
// the shard from the batch that moves the device to the batch of the last step. While it is
// there, the old tenant is shown nothing of the device. It belongs to format level 3.
type Transfer struct {
	Device   ids.Object
	From, To string // tenants, by the names that records have for them
	// Retention says what the old tenant showed when the move was committed. The caller encodes
	// it, and makes the Sieve of each step from it.
	Retention string
}

// transferPrefix begins the names of the records (wire.ClassMeta): the number of the old
// tenant (2) and the device (8) follow. The value is version(1) from to retention.
const (
	transferPrefix  = "transfer "
	transferVersion = 1
)

func (p *Place) transferKey() []byte { return append([]byte(transferPrefix), p.prefix()...) }

func (t *Transfer) append(dst []byte) []byte {
	dst = wire.AppendText(wire.AppendText(append(dst, transferVersion), t.From), t.To)
	return wire.AppendText(dst, t.Retention)
}

// Transfers are those of a shard that have not ended.
func Transfers(s State, shard ids.Shard) ([]Transfer, error) {
	return scanTransfers(s, shard, []byte(transferPrefix))
}

func scanTransfers(s State, shard ids.Shard, prefix []byte) (all []Transfer, err error) {
	scan := s.Scan(shard, wire.ClassMeta, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		f := wire.NewFields(value)
		version, t := f.Byte(), Transfer{From: f.Text(), To: f.Text(), Retention: f.Text()}
		if f.Err() != nil || version != transferVersion || len(key) != len(transferPrefix)+10 {
			err = series.ErrRecord
			return false
		}
		t.Device = ids.Object(binary.BigEndian.Uint64(key[len(key)-8:]))
		all = append(all, t)
		return true
	})
	if err = cmp.Or(err, scan); err != nil {
		return nil, fmt.Errorf("history: transfers of shard %d: %w", shard, err)
	}
	return all, nil
}

// Leaving reports that the data is on its way to another tenant, and must not be shown.
func (p *Place) Leaving() (bool, error) {
	_, found, err := p.State.Get(p.Shard, wire.ClassMeta, p.transferKey(), nil)
	return found, err
}

// leaving are the devices for which Place.Leaving holds.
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

// Sieve decides what a transfer takes along; the rest is deleted. The old tenant's retention
// may have ended for data that is still stored.
type Sieve struct {
	Measurement func(p *series.Point, s *series.Shape) bool
	// Report is asked once for each event and cleared alarm, with the key that it would get.
	// It may write what lies elsewhere and belongs to the report.
	Report func(r *Report, b *wire.Batch) (bool, error)
}

// Bounds of one step, so that the shard's other devices wait a few milliseconds.
const (
	stepValues  = 8 * series.MaxChunk
	stepReports = 1024
	stepBytes   = 1 << 20
)

// ContinueTransfer is StartTransfer for the further steps. It does nothing to a transfer that
// has ended.
func (r *Recorder) ContinueTransfer(t Transfer, sieve Sieve, b *wire.Batch) (done bool, err error) {
	all, err := Transfers(r.place.State, r.place.Shard)
	if err != nil || !slices.Contains(all, t) {
		return err == nil, err
	}
	return r.StartTransfer(t, sieve, b)
}

// StartTransfer takes the first step of a transfer to the recorder's tenant. Open alarms come
// first, so that the device can clear them with its next message. IDs stay, unless the new
// tenant has the same one. done: the old tenant has nothing left. The caller sees to it that no
// write of the device and no step of the packer is in flight, and that none follows before the
// commit.
func (r *Recorder) StartTransfer(t Transfer, sieve Sieve, b *wire.Batch) (done bool, err error) {
	from := r.place
	var found bool
	if from.Tenant, found, err = TenantOf(from.State, from.Shard, t.From); err != nil || !found {
		return err == nil, err
	}
	s := step{Recorder: r, from: &from, fromLog: r.log.In(t.From), sieve: sieve, batch: b, limit: len(b.Bytes()) + stepBytes, taken: map[series.Key]bool{}}
	for _, part := range []func() (bool, error){s.openAlarms, s.reports, s.measurements} {
		if done, err = part(); err != nil {
			return false, fmt.Errorf("history: transfer of device %s: %w", t.Device, err)
		}
		if !done {
			b.Put(wire.ClassMeta, from.transferKey(), t.append(nil))
			return false, nil
		}
	}
	b.Delete(wire.ClassMeta, from.transferKey())
	return true, from.dropRange(wire.ClassShape, from.prefix(), wire.PrefixEnd(from.prefix()), b)
}

// step is one step of a transfer. Each of its parts reports whether it has moved all of its kind.
type step struct {
	*Recorder
	from    *Place
	fromLog *changelog.Subject // the device at its old tenant
	sieve   Sieve
	batch   *wire.Batch
	limit   int // of the batch's bytes

	taken                     map[series.Key]bool // keys of reports and IDs of alarms that are in use
	movedValues, movedReports int
}

func (s *step) full() bool {
	return len(s.batch.Bytes()) >= s.limit || s.movedValues >= stepValues || s.movedReports >= stepReports
}
