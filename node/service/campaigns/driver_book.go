package campaigns

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

// In each shard, a campaign stores a target record for each device, an index of the targets by bin and
// wave, and a tally of the targets. Together these are called the campaign's books. All three are
// updated in the same batch, while the shard's target lock is held.

// targetsPerTurn is the maximum number of a campaign's device records that are changed in one pass of a
// shard's event loop. The limit keeps the loop from delaying datagrams from devices for long.
const targetsPerTurn = 250

const tallyVersion = 1

// campaignShard gives access to the records of one campaign in one shard that this node leads.
type campaignShard struct {
	*driver
	at  owner.Here
	job int64
}

// EachTarget calls visit with each device record that campaign id has in a shard, in ascending order of
// device ID. It skips the IDs up to and including the argument after, and stops when visit returns false.
func (s *driver) EachTarget(at owner.Here, id int64, after ids.Object, visit func(rollout.Target) (more bool)) error {
	return campaignShard{s, at, id}.eachParticipant(after, visit)
}

func (p campaignShard) prefix(kind wire.BulkKind) []byte { return wire.BulkKey(kind, p.Tenant, p.job) }

func indexPrefix(bin rollout.Bin, wave int) []byte { return []byte{byte(bin), byte(wave)} }

func (p campaignShard) indexKey(t *rollout.Target) []byte {
	return t.Device.Append(append(p.prefix(wire.BulkByState), indexPrefix(t.Bin(), t.Wave)...))
}

// scan calls visit for the campaign's stored records of one kind, passing the key without the campaign's
// prefix, and the record. Two arguments restrict these shortened keys: "within" is a required prefix, and
// "from" is an inclusive lower bound.
//
// Callers should make the range as narrow as possible. A scan has to step over every recently deleted record
// in its range, and progress reports and index entries are deleted constantly.
func (p campaignShard) scan(kind wire.BulkKind, within, from []byte, visit func(rest, record []byte) (more bool, err error)) error {
	prefix := p.prefix(kind)
	if bytes.Compare(from, within) < 0 {
		from = within
	} else if !bytes.HasPrefix(from, within) {
		return nil
	}
	var failure error
	err := p.Env.State.Scan(p.at.Shard(), wire.ClassBulk, slices.Concat(prefix, from), wire.PrefixEnd(slices.Concat(prefix, within)), false, func(key, record []byte) (more bool) {
		more, failure = visit(key[len(prefix):], record)
		return more && failure == nil
	})
	return errors.Join(err, failure)
}

func deviceAt(b []byte) ids.Object { return ids.Object(binary.BigEndian.Uint64(b)) }

// eachParticipant calls visit with each of the campaign's device records in this shard, in ascending order of
// device ID. It skips the IDs up to and including the argument after, and stops when visit returns false.
func (p campaignShard) eachParticipant(after ids.Object, visit func(rollout.Target) (more bool)) error {
	return p.scan(wire.BulkParticipant, nil, append(after.Append(nil), 0), func(rest, record []byte) (bool, error) {
		t, err := rollout.ParseTarget(deviceAt(rest), record)
		return err == nil && visit(t), err
	})
}

// readParticipant returns the device's target record, or nil if the device is not in the campaign.
func (p campaignShard) readParticipant(device ids.Object) (*rollout.Target, error) {
	record, found, err := p.Env.State.Get(p.at.Shard(), wire.ClassBulk, device.Append(p.prefix(wire.BulkParticipant)), nil)
	if err != nil || !found {
		return nil, err
	}
	t, err := rollout.ParseTarget(device, record)
	return &t, err
}

// readParticipants returns the target records of the devices. Devices that are not in the campaign are
// omitted.
func (p campaignShard) readParticipants(devices []ids.Object) (targets []rollout.Target, err error) {
	for _, device := range devices {
		t, err := p.readParticipant(device)
		if err != nil {
			return nil, err
		}
		if t != nil {
			targets = append(targets, *t)
		}
	}
	return targets, nil
}

// firstInIndex returns up to limit device IDs from the campaign's index of devices by state and wave. The
// argument within is the key prefix to scan: either a rollout.Bin alone or a result of indexPrefix. In the
// second case, a non-zero argument after skips the devices up to and including that ID.
func (p campaignShard) firstInIndex(within []byte, after ids.Object, limit int) (devices []ids.Object, err error) {
	if limit == 0 {
		return nil, nil
	}
	var from []byte
	if after != 0 {
		from = append(after.Append(slices.Clone(within)), 0)
	}
	err = p.scan(wire.BulkByState, within, from, func(rest, _ []byte) (bool, error) {
		devices = append(devices, deviceAt(rest[2:]))
		return len(devices) < limit, nil
	})
	return devices, err
}

func (p campaignShard) readTally() (t rollout.Tally, err error) {
	record, found, err := p.Env.State.Get(p.at.Shard(), wire.ClassBulk, p.prefix(wire.BulkTally), nil)
	if found && (len(record) == 0 || record[0] != tallyVersion || json.Unmarshal(record[1:], &t) != nil) {
		err = fmt.Errorf("cannot decode the stored device counts of campaign %d: %w", p.job, wire.ErrFields)
	}
	return t, err
}

// edit updates the campaign's records of the given devices, together with the shard's index and counts. The
// devices must be distinct, and the caller must hold the lock on these records (see withLock).
//
// The callback change modifies one record and reports whether to write it. For a device without a record, it
// receives a Target in which only Device is set. The optional callback more is called for each device, and
// may add writes to the same batch.
func (p campaignShard) edit(ctx context.Context, devices []ids.Object, change func(now time.Time, t *rollout.Target, exists bool) bool, more func(ids.Object, *wire.Batch)) error {
	for some := range slices.Chunk(devices, targetsPerTurn) {
		err := p.at.Write(ctx, func(now time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			tally, err := p.readTally()
			if err != nil {
				return err
			}
			for _, device := range some {
				old, err := p.readParticipant(device)
				if err != nil {
					return err
				}
				t := rollout.Target{Device: device}
				if old != nil {
					t = *old
				}
				if change(now, &t, old != nil) {
					p.put(&fx.Batch, &tally, old, &t)
				}
				if more != nil {
					more(device, &fx.Batch)
				}
			}
			record, err := owner.Encode([]byte{tallyVersion}, tally)
			fx.Batch.Put(wire.ClassBulk, p.prefix(wire.BulkTally), record)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// put adds writes to b that store t as a device's campaign record, and updates the shard's index and the
// counts in tally to match. The argument old is the record that t replaces, or nil for a new device.
func (p campaignShard) put(b *wire.Batch, tally *rollout.Tally, old, t *rollout.Target) {
	moves := old == nil || old.Bin() != t.Bin() || old.Wave != t.Wave
	if old != nil {
		tally.Add(old, -1)
		if moves {
			b.Delete(wire.ClassBulk, p.indexKey(old))
		}
	}
	tally.Add(t, 1)
	if moves {
		b.Put(wire.ClassBulk, p.indexKey(t), nil)
	}
	b.Put(wire.ClassBulk, t.Device.Append(p.prefix(wire.BulkParticipant)), t.Record())
}

// withLock gives f exclusive access to a campaign's device records in one shard. It first waits until this
// node has applied everything that was committed in the shard, and then calls f while holding the lock on
// those records.
func (s *driver) withLock(ctx context.Context, at owner.Here, job int64, f func(ctx context.Context, p campaignShard) error) error {
	if err := s.CatchUp(ctx, at); err != nil {
		return err
	}
	return s.HoldTargets(ctx, at, func(ctx context.Context) error { return f(ctx, campaignShard{s, at, job}) })
}

// withUpdatedTargets calls f with a campaign's device records in one shard locked and up to date. Unlike withLock, it
// first applies the devices' pending progress reports to those records.
func (s *driver) withUpdatedTargets(ctx context.Context, at owner.Here, job int64, f func(ctx context.Context, p campaignShard) error) error {
	return s.withLock(ctx, at, job, func(ctx context.Context, p campaignShard) error {
		if err := p.applyReports(ctx); err != nil {
			return err
		}
		return f(ctx, p)
	})
}

// report is a stored progress report that a device's state machine has written for a campaign.
type report struct {
	key []byte // the storage key without the campaign's prefix
	campaign.Progress
}

// applyReports applies the devices' pending progress reports to the campaign's device records, and deletes the
// reports. The caller must hold the lock on the records (see withLock).
func (p campaignShard) applyReports(ctx context.Context) error {
	for from := []byte(nil); ; {
		var devices []ids.Object
		reports := map[ids.Object][]report{}
		err := p.scan(wire.BulkReport, nil, from, func(rest, record []byte) (bool, error) {
			device := deviceAt(rest)
			if reports[device] == nil {
				if len(devices) == targetsPerTurn {
					return false, nil
				}
				devices = append(devices, device)
			}
			progress, _, err := campaign.ParseProgress(record)
			from = append(slices.Clone(rest), 0)
			reports[device] = append(reports[device], report{from[:len(rest)], progress})
			return true, err
		})
		if err != nil {
			return err
		}
		err = p.edit(ctx, devices, func(_ time.Time, t *rollout.Target, exists bool) bool {
			for _, r := range reports[t.Device] {
				t.Apply(r.Progress)
			}
			return exists
		}, func(device ids.Object, b *wire.Batch) {
			for _, r := range reports[device] {
				b.Delete(wire.ClassBulk, append(p.prefix(wire.BulkReport), r.key...))
				if r.Operation != 0 {
					b.Put(wire.ClassBulk, r.Operation.Append(p.prefix(wire.BulkOperation)), nil)
				}
			}
		})
		if err != nil || len(devices) < targetsPerTurn {
			return err
		}
	}
}

var errJoined = errors.New("the device has already joined the campaign, or was excluded from it")

// checkUnjoined verifies that the campaign has selected the device, and that the device has not joined the
// campaign yet. Otherwise it returns errJoined.
//
// A join appears first as a committed progress report, which is later merged into the device's record and
// deleted. The reports are therefore read before the record, so that a concurrent merge cannot hide the join.
func (p campaignShard) checkUnjoined(device ids.Object) error {
	err := p.scan(wire.BulkReport, device.Append(nil), nil, func(_, _ []byte) (bool, error) { return false, errJoined })
	if err != nil {
		return err
	}
	t, err := p.readParticipant(device)
	if err == nil && (t == nil || t.Joined()) {
		err = errJoined
	}
	return err
}
