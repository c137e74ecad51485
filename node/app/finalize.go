package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/peers"
)

// Format returns the data format version (format level) of a standalone node, and the status of any
// unfinished upgrade. It implements api.Cluster.
func (o alone) Format(context.Context) (api.Format, error) {
	f := api.Format{Level: int(o.a.formats.Level())}
	if newest := int(o.a.formats.Program().Newest); newest > f.Level {
		f.Next = newest
	} else {
		f.Waits = "This release does not support a newer format level."
	}
	return f, o.a.addUpgradeStatus(&f)
}

// Finalize finishes the upgrade of a standalone node by switching to the newest data format version (format
// level) that the node can read. It implements api.Cluster.
func (o alone) Finalize(ctx context.Context) (api.Format, error) {
	f, err := o.Format(ctx)
	if err != nil || f.Next == 0 {
		return f, errors.Join(err, errNothingToFinalize(o.a.formats.Level()))
	}
	if !o.a.formats.IsMigrated() {
		return f, api.Refuse(api.ErrConflict, "The upgrade cannot be finalized yet: the node has not recorded the migration of its data.")
	}
	b := new(wire.Batch)
	peers.RaiseLevel(b, format.Level(f.Next))
	err = o.a.commitSystem(ctx, b)
	if err == nil {
		_, err = o.a.formats.Refresh()
	}
	if err != nil {
		return f, fmt.Errorf("%w: %w", api.ErrBusy, err)
	}
	return api.Format{Level: int(o.a.formats.Level()), Waits: "This release does not support a newer format level."}, nil
}

func errNothingToFinalize(level format.Level) error {
	return api.Refuse(api.ErrConflict, "There is nothing to finalize: format level %d is active, and this node's release does not support a newer level.", level)
}

// Format returns the cluster-wide data format version (format level), and the status of any unfinished
// upgrade. It implements api.Cluster.
func (o among) Format(context.Context) (api.Format, error) {
	f := api.Format{Level: int(o.a.formats.Level())}
	next, err := o.a.peers.NextFormat()
	switch {
	case errors.Is(err, peers.ErrFormat):
		f.Waits = reason(err)
	case err != nil:
		return f, err
	}
	f.Next = int(next)
	return f, o.a.addUpgradeStatus(&f)
}

// Finalize finishes an upgrade by switching the cluster to the newest data format version (format level) that
// all nodes can read. It implements api.Cluster.
func (o among) Finalize(ctx context.Context) (api.Format, error) {
	level, err := o.a.peers.Finalize(ctx)
	switch {
	case errors.Is(err, peers.ErrFormat) && o.a.formats.Level() == o.a.formats.Program().Newest:
		return api.Format{}, errNothingToFinalize(o.a.formats.Level())
	case errors.Is(err, peers.ErrFormat):
		return api.Format{}, api.Refuse(api.ErrConflict, "The upgrade cannot be finalized yet: %s.", reason(err))
	case err != nil:
		return api.Format{}, fmt.Errorf("%w: %w", api.ErrBusy, err)
	}
	o.a.awaitLevel(ctx, level)
	return api.Format{Level: int(level)}, nil
}

// awaitLevel gives this node a few seconds to apply a format level that the cluster has committed, so that the caller's
// next request can use the new features.
func (a *App) awaitLevel(ctx context.Context, level format.Level) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	for a.formats.Level() < level {
		if !timing.Sleep(ctx, 20*time.Millisecond) {
			return
		}
	}
}

// levelReadableByAll returns the newest data format version (format level) that all nodes can read, or 0 if the
// cluster already uses that version. The result upgrading tells whether a software upgrade is in progress.
func (a *App) levelReadableByAll() (level format.Level, upgrading bool, err error) {
	if a.peers != nil {
		return a.peers.ReadByAll()
	}
	if newest := a.formats.Program().Newest; newest > a.formats.Level() {
		return newest, true, nil
	}
	return 0, false, nil
}

// addUpgradeStatus fills in the fields of f that describe an unfinished software upgrade: whether one is in
// progress and, if applicable, when the cluster will switch to the newer data format automatically.
func (a *App) addUpgradeStatus(f *api.Format) error {
	_, upgrading, err := a.levelReadableByAll()
	if err != nil || !upgrading {
		return err
	}
	f.Upgrading = true
	rise, byItself, err := a.formats.Rise()
	if after := a.finalizeAfter(); byItself && after > 0 && rise.Level != 0 {
		f.RisesAt = a.clock.WhenReached(rise.Since.Add(after), time.Now()).UTC().Format(time.RFC3339)
	}
	return err
}

func (a *App) finalizeAfter() time.Duration {
	a.again.mu.Lock()
	defer a.again.mu.Unlock()
	return a.again.inForce.FinalizeAfter
}

const (
	riseEvery    = 10 * time.Second
	riseRefused  = time.Minute // delay before a failed attempt is retried
	remindsEvery = 24 * time.Hour
)

// watchUpgrades looks after unfinished software upgrades in the background, until ctx is done. If the cluster is
// set to finalize upgrades automatically, it switches the cluster to the newer data format when that is due.
// While an upgrade is unfinished, it logs a reminder once a day. A pending migration is completed first.
func (a *App) watchUpgrades(ctx context.Context) {
	a.completeMigration(ctx)
	t := time.NewTicker(min(riseEvery, max(a.finalizeAfter()/4, lookEvery)))
	defer t.Stop()
	var reminded, refused time.Time
	reason := ""
	for {
		select {
		case <-t.C:
		case <-ctx.Done():
			return
		}
		now := time.Now()
		if now.Sub(reminded) >= remindsEvery && a.logUpgradeReminder(ctx) {
			reminded = now
		}
		if now.Sub(refused) < riseRefused {
			continue
		}
		if err := a.advanceAutoFinalize(ctx, now); err != nil && ctx.Err() == nil {
			refused = now
			if err.Error() != reason {
				reason = err.Error()
				a.logger.Info("the cluster cannot finalize its upgrade automatically yet", "reason", err)
			}
		}
	}
}

// logUpgradeReminder logs a warning that explains how to finish the current upgrade. It reports whether an
// unfinished upgrade was found.
func (a *App) logUpgradeReminder(ctx context.Context) bool {
	f, err := a.cluster().Format(ctx)
	if err != nil || !f.Upgrading {
		return false
	}
	how := "dormouse members finalize"
	if f.Next == 0 {
		how = f.Waits
	}
	fields := []any{"format_level", f.Level, "how", how}
	if f.RisesAt != "" {
		fields = append(fields, "automatically_at", f.RisesAt)
	}
	a.logger.Warn("the upgrade is not finished, so new features are not available yet", fields...)
	return true
}

// advanceAutoFinalize performs one step of finalizing an upgrade automatically. It first records the time from which all
// nodes have been able to read a newer data format. Once --finalize-after has passed since then, a later call
// switches the cluster to that format. Only the leader of the system Raft group does this; on other nodes,
// advanceAutoFinalize does nothing.
func (a *App) advanceAutoFinalize(ctx context.Context, now time.Time) error {
	if s, ok := a.engine.Status(ids.System); !ok || !s.Leads {
		return nil
	}
	if a.clock.Difference() < -time.Minute { // the waiting time would seem to have passed once the clock is corrected
		return nil
	}
	was, byItself, err := a.formats.Rise()
	if err != nil || !byItself {
		return err
	}
	level, _, err := a.levelReadableByAll()
	if err != nil {
		return err
	}
	next, due := was.Next(now, level, a.finalizeAfter())
	if next != was {
		b := new(wire.Batch)
		next.Put(b)
		return a.commitSystem(ctx, b)
	}
	if due && a.clock.MaintenanceTime(now).Sub(next.Since) >= a.finalizeAfter() {
		_, err = a.cluster().Finalize(ctx)
	}
	return err
}

// commitSystem writes a batch to the system group, the Raft group that holds the cluster-wide data, and waits
// until the batch is committed. This node must be the group's leader.
func (a *App) commitSystem(ctx context.Context, b *wire.Batch) error {
	done := make(chan error, 1)
	a.engine.Propose(ids.System, b, func(err error) { done <- err })
	return timing.Await(ctx, done)
}
