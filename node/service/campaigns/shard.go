package campaigns

import (
	"context"
	"errors"
	"slices"

	"dormouse/actors/operations"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

// These remote calls perform the steps of a bulk operation in the shards that store its devices. Each step is
// safe to repeat.
var (
	addTargets   = owner.NewVoid("addBulkTargets", owner.Again, (*Service).addTargets)
	listTargets  = owner.New("listBulkTargets", owner.Again, (*Service).listTargets)
	startTargets = owner.New("startBulkTargets", owner.Once, (*Service).startTargets) // not retried, because a repetition would exceed the ramp
	countTargets = owner.New("countBulkTargets", owner.Again, (*Service).countTargets)
	stopTargets  = owner.NewVoid("stopBulkTargets", owner.Again, (*Service).stopTargets)
)

type addArgs struct {
	DeviceArgs
	AreSpared bool `json:"areSpared,omitempty"`
}

func (s *Service) addTargets(ctx context.Context, at owner.Here, a *addArgs) error {
	targets := make([]target, len(a.Devices))
	for i, device := range a.Devices {
		targets[i] = target{Device: device, State: Planned}
		if a.AreSpared {
			targets[i] = target{Device: device, State: Skipped, Reason: rollout.SparedReason + "."}
		}
	}
	return part{s, at, a.Job}.compareAndSetStates(ctx, absent, targets)
}

type listArgs struct {
	Address
	After  ids.Object `json:"after,omitempty"`
	Limit  int        `json:"limit"`
	States []State    `json:"states,omitempty"` // empty means all states
	// Stored skips the targets whose state at the last count is not in States, without reading their
	// operations.
	Stored bool `json:"stored,omitempty"`
	// Campaign is true if the job is a campaign.
	Campaign bool `json:"campaign,omitempty"`
}

func (a *listArgs) wants(s State) bool {
	return len(a.States) == 0 || slices.Contains(a.States, s)
}

// listTargets returns a bulk operation's per-device records (targets) from one shard, ordered by device ID.
// It returns at most a.Limit records, and only those in the requested states.
func (s *Service) listTargets(ctx context.Context, at owner.Here, a *listArgs) (found []target, err error) {
	p := part{s, at, a.Job}
	if err = s.store.CatchUp(ctx, at); err != nil {
		return nil, err
	}
	if a.Campaign {
		err = s.driver.EachTarget(at, a.Job, a.After, func(t rollout.Target) bool {
			if plain := (target{Device: t.Device, State: PlainStates[t.State], Operation: t.Operation, Reason: t.Reason}); a.wants(plain.State) {
				found = append(found, plain)
			}
			return len(found) < a.Limit
		})
		return found, err
	}
	err = p.forEachChunk(ctx, a.After, func(list []target) (bool, error) {
		cursor, done := wire.Cursor(s.store.Env.State, at.Shard())
		defer done()
		for _, t := range list {
			if a.Stored && !slices.Contains(a.States, t.State) {
				continue
			}
			if err := p.refresh(cursor, &t); err != nil {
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
	Address
	After     ids.Object            `json:"after,omitempty"`
	Limit     int                   `json:"limit"`
	Operation platform.NewOperation `json:"operation"`
	// EarlierRuns lists the runs of the same schedule that may still have an open operation for a device.
	EarlierRuns []int64 `json:"earlierRuns,omitempty"`
	// RunHasExpired makes the devices fail without an operation.
	RunHasExpired bool `json:"runHasExpired,omitempty"`
}

// startTargets advances a bulk operation in one shard. It creates the operations for the next a.Limit devices
// that do not have theirs yet, and returns the IDs of those devices. A device whose operation is rejected is
// marked as failed.
func (s *Service) startTargets(ctx context.Context, at owner.Here, a *startArgs) (devices []ids.Object, err error) {
	p := part{s, at, a.Job}
	targets, err := s.listTargets(ctx, at, &listArgs{a.Address, a.After, a.Limit, []State{Planned}, true, false})
	if err != nil {
		return nil, err
	}
	for _, t := range targets {
		devices = append(devices, t.Device)
	}
	if a.RunHasExpired {
		return devices, p.endPlanned(ctx, targets, Failed, notReached)
	}
	err = s.store.HoldTargets(ctx, at, func(ctx context.Context) error {
		return changeEach(ctx, s.store, at, targets, func(t *target) error { return p.start(ctx, t, a.Operation, a.EarlierRuns) })
	})
	refused := slices.DeleteFunc(targets, func(t target) bool { return t.State == Planned })
	return devices, errors.Join(err, p.compareAndSetStates(ctx, Planned, refused))
}

// endPlanned gives a final state to devices that have no operation.
func (p part) endPlanned(ctx context.Context, list []target, state State, reason string) error {
	for i := range list {
		list[i].State = state
		list[i].Reason = reason
	}
	return p.compareAndSetStates(ctx, Planned, list)
}

// start creates the operation for one device of a bulk operation. It modifies the device's record t only if
// the operation is rejected: the state then becomes Failed, Skipped if the device has been replaced or is still
// executing the operation of an earlier run, or Removed if it no longer exists.
func (p part) start(ctx context.Context, t *target, n platform.NewOperation, earlierRuns []int64) error {
	isBusy, err := p.endEarlierOperations(ctx, t.Device, earlierRuns)
	if err != nil {
		return err
	}
	if isBusy {
		t.State = Skipped
		t.Reason = stillExecuting
		return nil
	}
	n.Device = t.Device
	err = p.store.Fleet().QueueWithReceipt(ctx, p.at, n, receipt{p, t.Device})
	if errors.Is(err, errNotPlanned) {
		return nil
	}
	if errors.Is(err, replacement.ErrReplaced) {
		t.State = Skipped
		t.Reason = rollout.ReplacedReason
		return nil
	}
	sentence, refused := IsRefusal(err)
	if !refused {
		return err
	}
	if _, err := p.store.Fleet().Object(ctx, t.Device); errors.Is(err, api.ErrNotFound) {
		t.State = Removed
	} else {
		t.State = Failed
		t.Reason = Shorten(sentence)
	}
	return nil
}

// countTargets counts a bulk operation's devices in one shard by the current state of their operations. It
// also copies each state into the job's record for that device (its target). With these copies, listing
// devices by state needs to read few operations, and finished operations can be deleted without losing their
// results.
func (s *Service) countTargets(ctx context.Context, at owner.Here, a *Address) (c Counts, err error) {
	p := part{s, at, a.Job}
	if err = s.store.CatchUp(ctx, at); err != nil {
		return c, err
	}
	err = p.forEachChunk(ctx, 0, func(list []target) (bool, error) {
		current, err := p.refreshed(ctx, list)
		if err != nil {
			return false, err
		}
		var changed, corrected []target
		for i, t := range current {
			stored := list[i]
			c.Flags |= t.Flags
			c.Add(t.State, t.Reason)
			switch {
			case t == stored:
			case stored.State == Failed:
				corrected = append(corrected, t)
			default:
				changed = append(changed, t)
			}
		}
		return true, errors.Join(p.compareAndSetStates(ctx, Pending, changed), p.compareAndSetStates(ctx, Failed, corrected))
	})
	c.Trim()
	return c, err
}

type stopArgs struct {
	Address
	Cancel     bool `json:"cancel,omitempty"`     // also cancel PENDING operations and firmware updates
	Superseded bool `json:"superseded,omitempty"` // the devices without an operation fail, as they do when a run expires
}

// stopTargets stops a bulk operation in one shard, by marking the devices that have no operation yet as
// skipped. If a.Cancel is set, it also cancels the job's unfinished operations in that shard where that is
// still possible.
func (s *Service) stopTargets(ctx context.Context, at owner.Here, a *stopArgs) error {
	p := part{s, at, a.Job}
	if err := s.store.CatchUp(ctx, at); err != nil {
		return err
	}
	err := p.forEachChunk(ctx, 0, func(list []target) (bool, error) {
		list = slices.DeleteFunc(list, func(t target) bool { return t.State != Planned })
		if a.Superseded {
			return true, p.endPlanned(ctx, list, Failed, notReached)
		}
		return true, p.endPlanned(ctx, list, Skipped, "")
	})
	if err != nil || !a.Cancel {
		return err
	}
	// A separate second pass also finds the operations that were created during the first pass.
	return p.forEachChunk(ctx, 0, func(list []target) (bool, error) {
		return true, changeEach(ctx, s.store, at, list, func(t *target) error { return p.cancelOperation(ctx, *t) })
	})
}

// cancelOperation cancels the operation that a bulk operation created for one device, if that operation is
// still pending. It also cancels an executing firmware update that may yet tell the device to install.
func (p part) cancelOperation(ctx context.Context, t target) error {
	if !t.State.IsOpen() {
		return nil
	}
	op, err := p.readOperation(p.store.Env.State, t.Operation)
	if err != nil || op == nil || op.Status.Ended() || op.Status == operations.Executing && len(updatesIn(op.Text)) == 0 {
		return err
	}
	_, err = p.store.Fleet().UpdateOperation(ctx, t.Operation, platform.OperationChange{Status: platform.Failed, Reason: "cancelled"})
	if _, refused := IsRefusal(err); refused { // the operation has finished in the meantime, or the device is installing
		return nil
	}
	return err
}
