package peers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

// UpgradeClock tells how far the node's clock can be trusted. Package clock implements it.
type UpgradeClock interface {
	Difference() time.Duration
	MaintenanceTime(now time.Time) time.Time
	WhenReached(t, now time.Time) time.Time
}

// Upgrader raises the format level after a software upgrade, either when an operator asks or automatically after a
// waiting time. It serves both a cluster and a single node, and keeps all of its state in the system group.
type Upgrader struct {
	Formats       *Formats
	Engine        *shards.Engine
	Peers         *Peers // nil for a single node
	Clock         UpgradeClock
	FinalizeAfter func() time.Duration // returns the current value of --finalize-after
	Log           *slog.Logger
}

// Format returns the format level, and the status of any unfinished upgrade. It implements api.Cluster.
func (u Upgrader) Format(context.Context) (api.Format, error) {
	if u.Peers == nil {
		return u.formatAlone()
	}
	return u.formatOfCluster()
}

// Finalize switches to the newest format level that all nodes can read. It implements api.Cluster.
func (u Upgrader) Finalize(ctx context.Context) (api.Format, error) {
	if u.Peers == nil {
		return u.finalizeAlone(ctx)
	}
	return u.finalizeCluster(ctx)
}

// formatAlone returns the data format version (format level) of a standalone node, and the status of any
// unfinished upgrade.
func (u Upgrader) formatAlone() (api.Format, error) {
	f := api.Format{Level: int(u.Formats.Level())}
	if newest := int(u.Formats.Program().Newest); newest > f.Level {
		f.Next = newest
	} else {
		f.Waits = "This release does not support a newer format level."
	}
	return f, u.addUpgradeStatus(&f)
}

// finalizeAlone finishes the upgrade of a standalone node by switching to the newest data format version (format
// level) that the node can read.
func (u Upgrader) finalizeAlone(ctx context.Context) (api.Format, error) {
	f, err := u.formatAlone()
	if err != nil || f.Next == 0 {
		return f, errors.Join(err, errNothingToFinalize(u.Formats.Level()))
	}
	if !u.Formats.IsMigrated() {
		return f, api.Refuse(api.ErrConflict, "The upgrade cannot be finalized yet: the node has not recorded the migration of its data.")
	}
	b := new(wire.Batch)
	RaiseLevel(b, format.Level(f.Next))
	err = u.commitSystem(ctx, b)
	if err == nil {
		_, err = u.Formats.Refresh()
	}
	if err != nil {
		return f, fmt.Errorf("%w: %w", api.ErrBusy, err)
	}
	return api.Format{Level: int(u.Formats.Level()), Waits: "This release does not support a newer format level."}, nil
}

func errNothingToFinalize(level format.Level) error {
	return api.Refuse(api.ErrConflict, "There is nothing to finalize: format level %d is active, and this node's release does not support a newer level.", level)
}

// formatOfCluster returns the cluster-wide data format version (format level), and the status of any unfinished
// upgrade.
func (u Upgrader) formatOfCluster() (api.Format, error) {
	f := api.Format{Level: int(u.Formats.Level())}
	next, err := u.Peers.NextFormat()
	switch {
	case errors.Is(err, ErrFormat):
		f.Waits = formatReason(err)
	case err != nil:
		return f, err
	}
	f.Next = int(next)
	return f, u.addUpgradeStatus(&f)
}

// finalizeCluster finishes an upgrade by switching the cluster to the newest data format version (format level) that
// all nodes can read.
func (u Upgrader) finalizeCluster(ctx context.Context) (api.Format, error) {
	level, err := u.Peers.Finalize(ctx)
	switch {
	case errors.Is(err, ErrFormat) && u.Formats.Level() == u.Formats.Program().Newest:
		return api.Format{}, errNothingToFinalize(u.Formats.Level())
	case errors.Is(err, ErrFormat):
		return api.Format{}, api.Refuse(api.ErrConflict, "The upgrade cannot be finalized yet: %s.", formatReason(err))
	case err != nil:
		return api.Format{}, fmt.Errorf("%w: %w", api.ErrBusy, err)
	}
	u.awaitLevel(ctx, level)
	return api.Format{Level: int(level)}, nil
}

// awaitLevel gives this node a few seconds to apply a format level that the cluster has committed, so that the caller's
// next request can use the new features.
func (u Upgrader) awaitLevel(ctx context.Context, level format.Level) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	for u.Formats.Level() < level {
		if !timing.Sleep(ctx, 20*time.Millisecond) {
			return
		}
	}
}

// levelReadableByAll returns the newest data format version (format level) that all nodes can read, or 0 if the
// cluster already uses that version. The result upgrading tells whether a software upgrade is in progress.
func (u Upgrader) levelReadableByAll() (level format.Level, upgrading bool, err error) {
	if u.Peers != nil {
		return u.Peers.ReadByAll()
	}
	if newest := u.Formats.Program().Newest; newest > u.Formats.Level() {
		return newest, true, nil
	}
	return 0, false, nil
}

// addUpgradeStatus fills in the fields of f that describe an unfinished software upgrade: whether one is in
// progress and, if applicable, when the cluster will switch to the newer data format automatically.
func (u Upgrader) addUpgradeStatus(f *api.Format) error {
	_, upgrading, err := u.levelReadableByAll()
	if err != nil || !upgrading {
		return err
	}
	f.Upgrading = true
	rise, byItself, err := u.Formats.Rise()
	if after := u.FinalizeAfter(); byItself && after > 0 && rise.Level != 0 {
		f.RisesAt = u.Clock.WhenReached(rise.Since.Add(after), time.Now()).UTC().Format(time.RFC3339)
	}
	return err
}

const (
	riseEvery         = 10 * time.Second
	shortestRisePause = time.Second
	riseRefused       = time.Minute // delay before a failed attempt is retried
	remindsEvery      = 24 * time.Hour
)

// Run looks after unfinished software upgrades in the background, until ctx is done. If the cluster is
// set to finalize upgrades automatically, it switches the cluster to the newer data format when that is due.
// While an upgrade is unfinished, it logs a reminder once a day. A pending migration is completed first.
func (u Upgrader) Run(ctx context.Context) {
	u.CompleteMigration(ctx)
	var reminded, refused time.Time
	reason := ""
	for range timing.Ticks(ctx.Done(), min(riseEvery, max(u.FinalizeAfter()/4, shortestRisePause))) {
		now := time.Now()
		if now.Sub(reminded) >= remindsEvery && u.logUpgradeReminder(ctx) {
			reminded = now
		}
		if now.Sub(refused) < riseRefused {
			continue
		}
		if err := u.advanceAutoFinalize(ctx, now); err != nil && ctx.Err() == nil {
			refused = now
			if err.Error() != reason {
				reason = err.Error()
				u.Log.Info("the cluster cannot finalize its upgrade automatically yet", "reason", err)
			}
		}
	}
}

// logUpgradeReminder logs a warning that explains how to finish the current upgrade. It reports whether an
// unfinished upgrade was found.
func (u Upgrader) logUpgradeReminder(ctx context.Context) bool {
	f, err := u.Format(ctx)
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
	u.Log.Warn("the upgrade is not finished, so new features are not available yet", fields...)
	return true
}

// advanceAutoFinalize performs one step of finalizing an upgrade automatically. It first records the time from which all
// nodes have been able to read a newer data format. Once --finalize-after has passed since then, a later call
// switches the cluster to that format. Only the leader of the system Raft group does this; on other nodes,
// advanceAutoFinalize does nothing.
func (u Upgrader) advanceAutoFinalize(ctx context.Context, now time.Time) error {
	if s, ok := u.Engine.Status(ids.System); !ok || !s.Leads {
		return nil
	}
	if u.Clock.Difference() < -time.Minute { // the waiting time would seem to have passed once the clock is corrected
		return nil
	}
	was, byItself, err := u.Formats.Rise()
	if err != nil || !byItself {
		return err
	}
	level, _, err := u.levelReadableByAll()
	if err != nil {
		return err
	}
	next, due := was.Next(now, level, u.FinalizeAfter())
	if next != was {
		b := new(wire.Batch)
		next.Put(b)
		return u.commitSystem(ctx, b)
	}
	if due && u.Clock.MaintenanceTime(now).Sub(next.Since) >= u.FinalizeAfter() {
		_, err = u.Finalize(ctx)
	}
	return err
}

// commitSystem writes a batch to the system group, the Raft group that holds the cluster-wide data, and waits
// until the batch is committed. This node must be the group's leader.
func (u Upgrader) commitSystem(ctx context.Context, b *wire.Batch) error {
	done := make(chan error, 1)
	u.Engine.Propose(ids.System, b, func(err error) { done <- err })
	return timing.Await(ctx, done)
}

// formatReason is what an ErrFormat says, for people.
func formatReason(err error) string {
	if _, text, found := strings.Cut(err.Error(), ErrFormat.Error()+": "); found {
		return text
	}
	return err.Error()
}
