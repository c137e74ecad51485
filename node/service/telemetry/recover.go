package telemetry

import (
	"context"
	"errors"
	"io"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
)

// SavedReport is an event or an alarm from a backup, in its stored form.
type SavedReport struct {
	Time   int64  `json:"time"`
	N      uint16 `json:"n,omitempty"`
	Record []byte `json:"record"`
}

// RecoveredReports says what has become of events and alarms from a backup.
type RecoveredReports struct {
	Added   int64 `json:"added,omitempty"`
	Present int64 `json:"present,omitempty"`
	Expired int64 `json:"expired,omitempty"`
	Erased  int64 `json:"erased,omitempty"`
}

type recoverArgs struct {
	Device  ids.Object     `json:"device"`
	Reports []SavedReport  `json:"reports"`
	File    *binaries.Head `json:"file,omitempty"` // of the only event
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a recoverArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

var recoverReports = owner.New("recoverReports", owner.Again, (*Service).recoverReports)

// RecoverReports stores the missing ones of a source's events and alarms under their former IDs, in one commit. No event may
// have a file. Only open alarms go to subscriptions.
func (s *Service) RecoverReports(ctx context.Context, source ids.Object, reports []SavedReport) (RecoveredReports, error) {
	return s.sendReports(ctx, recoverArgs{Device: source, Reports: reports})
}

// RecoverEventWithFile is like RecoverReports, for one event whose file the function copyContent writes.
func (s *Service) RecoverEventWithFile(ctx context.Context, source ids.Object, event SavedReport, copyContent func(io.Writer) error) (counts RecoveredReports, err error) {
	staged, err := s.Files.Stage(ctx, s.tenant, source)
	if err != nil {
		return counts, err
	}
	defer staged.Drop() // it spares a file that has been attached
	err = copyContent(staged)
	if err != nil {
		return counts, err
	}
	head, err := staged.Whole()
	if err != nil {
		return counts, err
	}
	return s.sendReports(ctx, recoverArgs{source, []SavedReport{event}, &head})
}

func (s *Service) sendReports(ctx context.Context, a recoverArgs) (counts RecoveredReports, err error) {
	if !s.Options.Door.YieldToDevices(ctx, owner.ShortYield) {
		return counts, ctx.Err()
	}
	return recoverReports.Call(ctx, s, a)
}

func (s *Service) recoverReports(ctx context.Context, at owner.Here, a *recoverArgs) (RecoveredReports, error) {
	kept := s.kept()
	var live []history.Report
	for _, saved := range a.Reports {
		r := history.Report{Key: series.Key{Device: a.Device, Time: saved.Time, N: saved.N}}
		r.Event, r.Alarm, _, _ = series.ParseReport(r.Key, saved.Record)
		hasFile := r.Event != nil && r.Event.File != nil
		if r.Event == nil && r.Alarm == nil || hasFile != (a.File != nil) {
			return RecoveredReports{}, api.Refuse(api.ErrUnprocessable, "An event or alarm from the backup is malformed.")
		}
		if hasFile {
			r.Event.File.Upload = uint64(a.File.Upload)
		}
		if !kept.hides(r) {
			live = append(live, r)
		}
	}
	return owner.Result(func(counts *RecoveredReports) error {
		return s.write(ctx, at, a.Device, asNew, func(now time.Time, r *history.Recorder, b *wire.Batch) error {
			*counts = RecoveredReports{Expired: int64(len(a.Reports) - len(live))}
			for _, report := range live {
				err := counts.count(r.RecoverReport(report, b))
				if err != nil {
					return err
				}
			}
			if a.File == nil || counts.Added == 0 {
				return nil
			}
			file := binaries.File{Time: live[0].Key.Time, N: live[0].Key.N, Head: *a.File}
			file.Keep(b, a.Device)
			return a.File.Whole(s.Env.State, at.Shard(), a.Device, now)
		})
	})
}

// count adds a result of history.Recorder.RecoverReport, and returns an error that is no such result.
func (c *RecoveredReports) count(isNew bool, err error) error {
	switch {
	case errors.Is(err, history.ErrErased):
		c.Erased++
	case err != nil:
		return err
	case isNew:
		c.Added++
	default:
		c.Present++
	}
	return nil
}
