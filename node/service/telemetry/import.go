package telemetry

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// maxImportStep is the approximate number of values in one call to a shard. It keeps the shard's other devices waiting
// for about a millisecond.
const maxImportStep = 4 * series.MaxChunk

// maxOverlongBytes limits the texts longer than series.MaxText in the measurements of one time, which share a call.
const maxOverlongBytes = 16 << 20

// ImportOptions say how [Service.ImportHistory] stores measurements.
type ImportOptions struct {
	Mode   history.ImportMode `json:"mode"`
	Notify bool               `json:"notify,omitempty"` // the changes go to subscriptions and streams
	DryRun bool               `json:"dryRun,omitempty"` // nothing is stored, but the result is the same
}

// ImportCause says why an imported value was not stored.
type ImportCause string

// The causes for which a value is refused.
const (
	CauseDiffers ImportCause = "differs" // see history.Add
	CauseExpired ImportCause = "expired" // the retention rules would hide it
	CauseErased  ImportCause = "erased"  // it lies before the device's cut-off
	CauseTooMany ImportCause = "tooMany" // see history.ErrMany
)

// ImportRefusal identifies a value that was not stored. The fields are those of [history.Refusal].
type ImportRefusal struct {
	Index  int             `json:"index"`
	Column int             `json:"column,omitempty"`
	Cause  ImportCause     `json:"cause"`
	Stored []series.Number `json:"stored,omitempty"`
}

// ImportResult says what has become of each imported value.
type ImportResult struct {
	history.ImportCounts
	Refusals []ImportRefusal `json:"refusals,omitempty"`
}

type importArgs struct {
	Device ids.Object `json:"device"`
	ImportOptions
	History importedHistory `json:"history"`
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a importArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

type importStep struct {
	ImportResult
	Done int `json:"done"` // the number of leading measurements that were handled
}

var importHistory = owner.New("importHistory", owner.Again, (*Service).importHistory)

// ImportHistory stores past measurements of one source. They must be sorted by time, and all that have the same time must
// be passed in one call, in the order in which they are to be stored. They raise no alarm, and change neither the device's
// last values nor the time of its last message.
//
// A long history takes several commits, so a failed call may have stored a part. The call is safe to repeat. Concurrent
// calls for different sources share commits (see owner.ChangeAll). The caller checks the user's rights and the quota. The
// error is api.ErrNotFound if the tenant has no such source.
func (s *Service) ImportHistory(ctx context.Context, source ids.Object, all []history.Measurement, o ImportOptions) (result ImportResult, err error) {
	if err := checkHistory(all); err != nil {
		return result, err
	}
	if err := s.awaitTransfers(ctx, source); err != nil { // values that are on their way could not be compared
		return result, err
	}
	for done := 0; done < len(all); {
		if done > 0 && !s.Options.Door.YieldToDevices(ctx, owner.ShortYield) {
			return result, ctx.Err()
		}
		step, err := importHistory.Call(ctx, s, importArgs{source, o, leadingStep(all[done:])})
		if err != nil {
			return result, err
		}
		result.Include(step.ImportCounts)
		for _, r := range step.Refusals {
			r.Index += done
			result.Refusals = append(result.Refusals, r)
		}
		done += step.Done
	}
	return result, nil
}

// checkHistory returns an error unless the measurements meet the conditions of history.Recorder.Import.
func checkHistory(all []history.Measurement) error {
	previous := int64(0)
	overlong := 0 // the bytes of overlong texts at that time
	for i := range all {
		m := &all[i]
		ms := m.Time.UnixMilli()
		if ms < 0 || ms > series.MaxTime {
			return refusal(history.ErrTime)
		}
		if ms < previous || m.Shape.Type == "" || len(m.Values) != len(m.Shape.Series) || len(m.Values) > series.MaxSeries {
			return api.Refuse(api.ErrUnprocessable, "The measurement of %s is malformed or out of order.", m.Time.UTC().Format(time.RFC3339Nano))
		}
		if ms > previous {
			overlong = 0
		}
		overlong += m.Shape.OverlongBytes()
		if overlong > maxOverlongBytes {
			return api.Refuse(api.ErrTooLarge, "The texts of a device's measurements of %s exceed %d MiB.", m.Time.UTC().Format(time.RFC3339Nano), maxOverlongBytes>>20)
		}
		previous = ms
	}
	return nil
}

// leadingStep returns the measurements for one call. It never separates measurements that have the same time.
func leadingStep(all []history.Measurement) []history.Measurement {
	const bytesPerValue = 64 // further fields and overlong texts count as values, so that a call stays small
	size := 0
	for i := range all {
		if size >= maxImportStep && all[i].Time.UnixMilli() != all[i-1].Time.UnixMilli() {
			return all[:i]
		}
		size += max(1, len(all[i].Values)) + (len(all[i].Other)+all[i].Shape.OverlongBytes())/bytesPerValue
	}
	return all
}

// errDryRun makes a shard discard the writes of a dry run.
var errDryRun = errors.New("the writes of a dry run are discarded")

func (s *Service) importHistory(ctx context.Context, at owner.Here, a *importArgs) (importStep, error) {
	live, expired := s.splitExpired(a.Device, a.History)
	mode := asNew
	if a.Mode == history.Replace {
		mode = asReplacement
	}
	imported, err := owner.Result(func(imported *history.Imported) error {
		err := s.write(ctx, at, a.Device, mode, func(now time.Time, r *history.Recorder, b *wire.Batch) (err error) {
			if !a.Notify || a.DryRun {
				r.LogAs(nil)
			}
			return r.Atomically(b, func(b *wire.Batch) error {
				*imported, err = r.Import(live, a.Mode, b)
				if err == nil && a.DryRun {
					return errDryRun
				}
				if err != nil {
					return err
				}
				return r.Retract(now, retraction.Replaced, marksOf(imported.Written), b)
			})
		})
		switch {
		case errors.Is(err, errDryRun):
			return nil
		case errors.Is(err, api.ErrUnprocessable): // the measurements have been checked, so the source is missing
			return noSource(a.Device)
		}
		return err
	})
	if err != nil {
		return importStep{}, err
	}
	return stepOf(&imported, a.History, expired), nil
}

// splitExpired returns the measurements that the retention rules keep, and the indexes of the others.
func (s *Service) splitExpired(source ids.Object, all []history.Measurement) (live []history.Measurement, expired []int) {
	kept := s.kept()
	var cutoff int64
	for i := range all {
		m := &all[i]
		isLikePrevious := i > 0 && (len(kept.Rules) == 0 || m.Other == nil && all[i-1].Other == nil && m.Shape.Equal(&all[i-1].Shape))
		if !isLikePrevious {
			cutoff = kept.measurementCutoff(source, &m.Shape, m.Other)
		}
		if m.Time.UnixMilli() < cutoff {
			expired = append(expired, i)
		}
	}
	if expired == nil {
		return all, nil
	}
	for i := range all {
		if _, isExpired := slices.BinarySearch(expired, i); !isExpired {
			live = append(live, all[i])
		}
	}
	return live, expired
}

// stepOf converts the result for the measurements that have not expired into the result for all measurements.
func stepOf(imported *history.Imported, all []history.Measurement, expired []int) importStep {
	step := importStep{ImportResult: ImportResult{ImportCounts: imported.ImportCounts}}
	indexes := make([]int, 0, imported.Done) // in all, for each handled measurement that has not expired
	for ; step.Done < len(all); step.Done++ {
		if len(expired) > 0 && expired[0] == step.Done {
			expired = expired[1:]
			for column := range max(1, len(all[step.Done].Values)) {
				step.Refusals = append(step.Refusals, ImportRefusal{Index: step.Done, Column: column, Cause: CauseExpired})
			}
		} else if len(indexes) < imported.Done {
			indexes = append(indexes, step.Done)
		} else {
			break
		}
	}
	for _, r := range imported.Refusals {
		step.Refusals = append(step.Refusals, ImportRefusal{indexes[r.Index], r.Column, causeOf(r.Cause), r.Stored})
	}
	return step
}

func causeOf(err error) ImportCause {
	switch {
	case errors.Is(err, history.ErrDiffers):
		return CauseDiffers
	case errors.Is(err, history.ErrMany):
		return CauseTooMany
	}
	return CauseErased // the recorder has no further reason to refuse a measurement with a valid time
}
