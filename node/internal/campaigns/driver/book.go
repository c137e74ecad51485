package driver

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/participant"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/owner"
)

// The books of a campaign in one shard: a target for each device, an index of them by bin and
// wave, and their tally. The three change in one batch, under the shard's lock of targets.

// targetsPerTurn is how many targets one turn changes, so that datagrams need not wait long.
const targetsPerTurn = 250

const tallyVersion = 1

// part is the books of one campaign in a shard that is led here.
type part struct {
	*Service
	at  owner.Here
	job int64
}

// EachTarget visits the targets of a campaign in a shard behind a device, in the order of their IDs.
func (s *Service) EachTarget(at owner.Here, id int64, after ids.Object, visit func(campaign.Target) (more bool)) error {
	return part{s, at, id}.eachParticipant(after, visit)
}

func (p part) prefix(kind wire.BulkKind) []byte { return wire.BulkKey(kind, p.Tenant, p.job) }

func indexPrefix(bin campaign.Bin, wave int) []byte { return []byte{byte(bin), byte(wave)} }

func (p part) indexKey(t *campaign.Target) []byte {
	return t.Device.Append(append(p.prefix(wire.BulkByState), indexPrefix(t.Bin(), t.Wave)...))
}

// scan visits the records of a kind whose key goes on with within, and with from or more. visit gets
// that rest of the key. The store steps over each record that was deleted lately, and reports and the
// index are deleted all the time. So both bounds should be as narrow as they can be.
func (p part) scan(kind wire.BulkKind, within, from []byte, visit func(rest, record []byte) (more bool, err error)) error {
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

// eachParticipant visits the targets behind a device, in the order of their IDs.
func (p part) eachParticipant(after ids.Object, visit func(campaign.Target) (more bool)) error {
	return p.scan(wire.BulkParticipant, nil, append(after.Append(nil), 0), func(rest, record []byte) (bool, error) {
		t, err := campaign.ParseTarget(deviceAt(rest), record)
		return err == nil && visit(t), err
	})
}

// readParticipant returns nil for a device that is no target.
func (p part) readParticipant(device ids.Object) (*campaign.Target, error) {
	record, found, err := p.Env.State.Get(p.at.Shard(), wire.ClassBulk, device.Append(p.prefix(wire.BulkParticipant)), nil)
	if err != nil || !found {
		return nil, err
	}
	t, err := campaign.ParseTarget(device, record)
	return &t, err
}

// readParticipants leaves out devices that are no targets.
func (p part) readParticipants(devices []ids.Object) (targets []campaign.Target, err error) {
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

// firstInIndex returns the first devices of a bin, or those of an indexPrefix that are behind a device.
func (p part) firstInIndex(within []byte, after ids.Object, limit int) (devices []ids.Object, err error) {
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

func (p part) readTally() (t campaign.Tally, err error) {
	record, found, err := p.Env.State.Get(p.at.Shard(), wire.ClassBulk, p.prefix(wire.BulkTally), nil)
	if found && (len(record) == 0 || record[0] != tallyVersion || json.Unmarshal(record[1:], &t) != nil) {
		err = fmt.Errorf("bulkops: the tally of campaign %d: %w", p.job, wire.ErrFields)
	}
	return t, err
}

// edit changes the targets of some devices, which differ from each other. change gets a target that
// has only its Device where there is none, and reports whether to write it. more may add to the
// batch of each turn. The caller holds the lock.
func (p part) edit(ctx context.Context, devices []ids.Object, change func(now time.Time, t *campaign.Target, exists bool) bool, more func(ids.Object, *wire.Batch)) error {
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
				t := campaign.Target{Device: device}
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

// put replaces a target, which is nil for a new one.
func (p part) put(b *wire.Batch, tally *campaign.Tally, old, t *campaign.Target) {
	moves := old == nil || old.Bin() != t.Bin() || old.Wave != t.Wave
	if old != nil {
		if tally.Add(old, -1); moves {
			b.Delete(wire.ClassBulk, p.indexKey(old))
		}
	}
	if tally.Add(t, 1); moves {
		b.Put(wire.ClassBulk, p.indexKey(t), nil)
	}
	b.Put(wire.ClassBulk, t.Device.Append(p.prefix(wire.BulkParticipant)), t.Record())
}

// withLock runs f under the lock, once this node has all that was committed.
func (s *Service) withLock(ctx context.Context, at owner.Here, job int64, f func(ctx context.Context, p part) error) error {
	if err := s.CatchUp(ctx, at); err != nil {
		return err
	}
	return s.HoldTargets(ctx, at, func(ctx context.Context) error { return f(ctx, part{s, at, job}) })
}

// withBooks is withLock, once the reports are in the books.
func (s *Service) withBooks(ctx context.Context, at owner.Here, job int64, f func(ctx context.Context, p part) error) error {
	return s.withLock(ctx, at, job, func(ctx context.Context, p part) error {
		if err := p.foldReports(ctx); err != nil {
			return err
		}
		return f(ctx, p)
	})
}

// report is a record that an endpoint has written.
type report struct {
	key []byte // behind the prefix
	participant.Progress
}

// foldReports moves what endpoints have reported into the books. The caller holds the lock.
func (p part) foldReports(ctx context.Context) error {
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
			progress, _, err := participant.ParseProgress(record)
			from = append(slices.Clone(rest), 0)
			reports[device] = append(reports[device], report{from[:len(rest)], progress})
			return true, err
		})
		if err != nil {
			return err
		}
		err = p.edit(ctx, devices, func(_ time.Time, t *campaign.Target, exists bool) bool {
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

var errJoined = errors.New("bulkops: the device has joined, or was taken out")

// checkUnjoined fails unless the committed state has a device wait for its turn. It reads the
// reports first, because they may move into the target meanwhile.
func (p part) checkUnjoined(device ids.Object) error {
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
