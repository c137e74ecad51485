package bulkops

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// The steps of a job in the shards of its devices. Each may be repeated.
var (
	addTargets   = owner.NewVoid("addBulkTargets", owner.Again, (*Service).addTargets)
	listTargets  = owner.New("listBulkTargets", owner.Again, (*Service).listTargets)
	startTargets = owner.New("startBulkTargets", owner.Once, (*Service).startTargets) // a repetition would outrun the ramp
	countTargets = owner.New("countBulkTargets", owner.Again, (*Service).countTargets)
	stopTargets  = owner.NewVoid("stopBulkTargets", owner.Again, (*Service).stopTargets)
	dropRecords  = owner.NewVoid("dropBulkRecords", owner.Again, (*Service).dropRecords)
)

// devicesAtOnce is how many devices of a shard are changed at a time.
const devicesAtOnce = 100

type addArgs struct {
	address
	Devices []ids.Object `json:"devices"`
}

func (s *Service) addTargets(ctx context.Context, at owner.Here, a *addArgs) error {
	targets := make([]target, len(a.Devices))
	for i, device := range a.Devices {
		targets[i] = target{Device: device, State: planned}
	}
	return part{s, at, a.Job}.move(ctx, absent, targets)
}

// current is a job's part of a shard, once this node has all that was committed there. A
// leader that was cut off must not answer that there are no targets.
func (s *Service) current(ctx context.Context, at owner.Here, job int64) (part, error) {
	done := make(chan error, 1)
	s.o.Door.Cluster.Read(at.Shard(), func(err error) {
		if err != nil {
			err = owner.NotRun(endpoint.ErrElsewhere)
		}
		done <- err
	})
	return part{s, at, job}, owner.Settled(ctx, done, nil)
}

type listArgs struct {
	address
	After  ids.Object `json:"after,omitempty"`
	Limit  int        `json:"limit"`
	States []state    `json:"states,omitempty"` // none: all
	// Stored passes over targets that were in another state at the last count, without reading
	// their operations.
	Stored bool `json:"stored,omitempty"`
	// Campaign says that the job is one.
	Campaign bool `json:"campaign,omitempty"`
}

func (a *listArgs) wants(s state) bool { return len(a.States) == 0 || slices.Contains(a.States, s) }

func (s *Service) listTargets(ctx context.Context, at owner.Here, a *listArgs) (found []target, err error) {
	p, err := s.current(ctx, at, a.Job)
	if err != nil {
		return nil, err
	}
	if a.Campaign {
		return p.listAsPlainTargets(a)
	}
	err = p.chunks(ctx, a.After, func(list []target) (bool, error) {
		for _, t := range list {
			if a.Stored && !slices.Contains(a.States, t.State) {
				continue
			}
			if err := p.refresh(&t); err != nil {
				return false, err
			}
			if a.wants(t.State) {
				found = append(found, t)
			}
			if len(found) == a.Limit {
				return false, nil
			}
		}
		return true, nil
	})
	return found, err
}

type startArgs struct {
	address
	After     ids.Object            `json:"after,omitempty"`
	Limit     int                   `json:"limit"`
	Operation platform.NewOperation `json:"operation"`
}

// startTargets creates the operations of the next planned targets, and returns their devices.
// A device that refuses its operation has failed.
func (s *Service) startTargets(ctx context.Context, at owner.Here, a *startArgs) (devices []ids.Object, err error) {
	p := part{s, at, a.Job}
	targets, err := s.listTargets(ctx, at, &listArgs{a.address, a.After, a.Limit, []state{planned}, true, false})
	if err != nil {
		return nil, err
	}
	for _, t := range targets {
		devices = append(devices, t.Device)
	}
	err = s.targetLocks[at.Shard()].hold(ctx, func(ctx context.Context) error {
		return inParallel(targets, devicesAtOnce, func(i int, _ target) error { return p.start(ctx, &targets[i], a.Operation) })
	})
	refused := slices.DeleteFunc(targets, func(t target) bool { return t.State == planned })
	return devices, errors.Join(err, p.move(ctx, planned, refused))
}

// start creates one operation. It changes t only if that is refused.
func (p part) start(ctx context.Context, t *target, n platform.NewOperation) error {
	n.Device = t.Device
	err := p.fleet().QueueWithReceipt(ctx, p.at, n, receipt{p, t.Device})
	if errors.Is(err, errNotPlanned) {
		return nil
	}
	sentence, refused := isRefusal(err)
	if !refused {
		return err
	}
	if _, err := p.fleet().Object(ctx, t.Device); errors.Is(err, backend.ErrNotFound) {
		t.State = removed
	} else {
		t.State, t.Reason = failed, shorten(sentence)
	}
	return nil
}

// countTargets also stores the states that it finds. So a list by state reads few operations,
// and those that have ended may be deleted.
func (s *Service) countTargets(ctx context.Context, at owner.Here, a *address) (c counts, err error) {
	p, err := s.current(ctx, at, a.Job)
	if err != nil {
		return c, err
	}
	err = p.chunks(ctx, 0, func(list []target) (bool, error) {
		var changed, corrected []target
		for _, t := range list {
			stored := t
			if err := p.refresh(&t); err != nil {
				return false, err
			}
			switch c.add(&t); {
			case t == stored:
			case stored.State == failed:
				corrected = append(corrected, t)
			default:
				changed = append(changed, t)
			}
		}
		return true, errors.Join(p.move(ctx, pending, changed), p.move(ctx, failed, corrected))
	})
	c.trim()
	return c, err
}

type stopArgs struct {
	address
	Cancel bool `json:"cancel,omitempty"` // operations that are PENDING, and firmware updates
}

func (s *Service) stopTargets(ctx context.Context, at owner.Here, a *stopArgs) error {
	p, err := s.current(ctx, at, a.Job)
	if err != nil {
		return err
	}
	err = p.chunks(ctx, 0, func(list []target) (bool, error) {
		list = slices.DeleteFunc(list, func(t target) bool { return t.State != planned })
		for i := range list {
			list[i].State = skipped
		}
		return true, p.move(ctx, planned, list)
	})
	if err != nil || !a.Cancel {
		return err
	}
	// A second pass also sees the operations that were created during the first.
	return p.chunks(ctx, 0, func(list []target) (bool, error) {
		return true, inParallel(list, devicesAtOnce, func(_ int, t target) error { return p.cancelOperation(ctx, t) })
	})
}

// cancelOperation cancels an operation that waits, or that may still tell its device to install firmware.
func (p part) cancelOperation(ctx context.Context, t target) error {
	if !t.State.open() {
		return nil
	}
	op, err := p.readOperation(t.Operation)
	if err != nil || op == nil || op.Status.Ended() || op.Status == operations.Executing && len(updatesIn(op.Text)) == 0 {
		return err
	}
	_, err = p.fleet().UpdateOperation(ctx, t.Operation, platform.OperationChange{Status: platform.Failed, Reason: "cancelled"})
	if _, refused := isRefusal(err); refused { // it has ended meanwhile, or the device installs
		return nil
	}
	return err
}

// dropRecords deletes all that a shard has of a job, or of the tenant for job 0.
func (s *Service) dropRecords(ctx context.Context, at owner.Here, a *address) error {
	return s.jobLocks[at.Shard()].hold(ctx, func(ctx context.Context) error {
		return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			for _, kind := range append([]wire.BulkKind{wire.BulkJob, wire.BulkTarget}, campaignKinds...) {
				prefix := wire.BulkKey(kind, s.tenant, a.Job)
				if a.Job == 0 {
					prefix = wire.BulkPrefix(kind, s.tenant)
				}
				fx.Batch.DeleteRange(wire.ClassBulk, prefix, wire.PrefixEnd(prefix))
			}
			return nil
		})
	})
}
