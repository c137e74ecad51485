package telemetry

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// newArgs are the arguments of a call that creates measurements, an event or an alarm for one source.
// Each element of New is in the API's JSON format.
type newArgs struct {
	Device ids.Object        `json:"device"`
	New    []json.RawMessage `json:"new"`
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a newArgs) Shard(env *endpoint.Env) ids.Shard { return env.Shards.OfObject(a.Device) }

var createMeasurements = owner.New("createMeasurements", owner.Once, (*Service).createMeasurements)

// CreateMeasurements stores measurements and returns them with their IDs. Consecutive measurements of
// one source are stored atomically. After an error, the measurements of earlier sources remain stored.
// The method implements api.Telemetry.
func (s *Service) CreateMeasurements(ctx context.Context, all []platform.Measurement) ([]platform.Measurement, error) {
	kept := s.kept()
	for i := range all {
		m := &all[i]
		if m.Time.UnixMilli() < kept.measurementCutoff(m.Source, &series.Shape{Type: m.Type, Series: m.Series}, m.Other.Append(nil)) {
			return nil, tooOld(m.Time)
		}
	}
	for i := 0; i < len(all); {
		a := newArgs{Device: all[i].Source}
		for k := i; k < len(all) && all[k].Source == a.Device; k++ {
			a.New = append(a.New, platform.AppendMeasurement(nil, &all[k], ""))
		}
		made, err := createMeasurements.Call(ctx, s, a)
		if err != nil {
			return nil, err
		}
		for k, id := range made {
			all[i+k].ID = id
		}
		i += len(a.New)
	}
	return all, nil
}

func tooOld(t time.Time) error {
	return api.Refuse(api.ErrUnprocessable, "The time %s is older than the retention period allows. GET /retention/retentions lists the retention rules.", t.Format(time.RFC3339))
}

func (s *Service) createMeasurements(ctx context.Context, at owner.Here, a *newArgs) (made []string, err error) {
	all := make([]history.Measurement, len(a.New))
	for i, raw := range a.New {
		m, err := platform.ParseMeasurement(raw)
		if err != nil {
			return nil, api.Refuse(api.ErrUnprocessable, "%v", err)
		}
		all[i] = history.Measurement{Shape: series.Shape{Type: m.Type, Series: m.Series}, Time: m.Time, Values: m.Values}
		if len(m.Other) > 0 {
			all[i].Other = m.Other.Append(nil)
		}
	}
	return owner.Result(func(made *[]string) error {
		return s.write(ctx, at, a.Device, asNew, func(_ time.Time, r *history.Recorder, b *wire.Batch) error {
			keys, err := r.MeasureEvery(all, b)
			*made = (*made)[:0]
			for _, k := range keys {
				*made = append(*made, k.ID())
			}
			return err
		})
	})
}

// keyArgs are the arguments of a call that identifies a measurement, an event or an alarm by its ID.
type keyArgs struct {
	ID string `json:"id"`
}

func (a keyArgs) key() series.Key {
	k, _ := series.ParseID(a.ID) // the caller has validated the ID
	return k
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a keyArgs) Shard(env *endpoint.Env) ids.Shard { return env.Shards.OfObject(a.key().Device) }

var deleteMeasurement = owner.NewVoid("deleteMeasurement", owner.Gone, (*Service).deleteMeasurement)

// DeleteMeasurement deletes the measurement with the given ID, or returns api.ErrNotFound. It
// implements api.Telemetry.
func (s *Service) DeleteMeasurement(ctx context.Context, id string) error {
	if _, ok := series.ParseID(id); !ok {
		return noMeasurement(id)
	}
	return deleteMeasurement.Do(ctx, s, keyArgs{id})
}

func (s *Service) deleteMeasurement(ctx context.Context, at owner.Here, a *keyArgs) error {
	k := a.key()
	found := false
	err := s.write(ctx, at, k.Device, asRewrite, func(_ time.Time, r *history.Recorder, b *wire.Batch) (err error) {
		found, err = r.RemoveOne(k, b)
		return err
	})
	if err == nil && !found {
		err = noMeasurement(a.ID)
	}
	return err
}

// removeArgs are the arguments of a call that deletes a source's measurements. They select the
// measurements by type, fragment, series and time range.
type removeArgs struct {
	Device   ids.Object `json:"device"`
	Type     string     `json:"type,omitempty"`
	Fragment string     `json:"fragment,omitempty"`
	Series   string     `json:"series,omitempty"` // used only by removeSeries
	From     int64      `json:"from"`
	To       int64      `json:"to"`
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a removeArgs) Shard(env *endpoint.Env) ids.Shard { return env.Shards.OfObject(a.Device) }

var (
	removeMeasurements = owner.New("removeMeasurements", owner.Again, (*Service).removeMeasurements)
	// removeSeries is the remote procedure that deletes the measurements of one series. It runs the same code
	// as removeMeasurements, and has its own name because nodes of release 0.6.0 call it by that name.
	removeSeries = owner.New("removeSeries", owner.Again, (*Service).removeMeasurements)
)

// removeMeasurements deletes one batch of the measurements that the arguments select. It returns the time
// from which the next call must continue, or 0 if no measurements are left.
func (s *Service) removeMeasurements(ctx context.Context, at owner.Here, a *removeArgs) (behind int64, err error) {
	return owner.Result(func(behind *int64) error {
		return s.write(ctx, at, a.Device, asRewrite, func(_ time.Time, r *history.Recorder, b *wire.Batch) (err error) {
			*behind, err = r.Remove(a.From, a.To, func(_ *series.Point, shape *series.Shape) bool {
				return (a.Type == "" || shape.Type == a.Type) && hasSeries(shape, a.Fragment, a.Series)
			}, b)
			return err
		})
	})
}

// hasSeries reports whether a measurement shape contains a series with the given fragment and name. An
// empty fragment or name matches any.
func hasSeries(s *series.Shape, fragment, name string) bool {
	return fragment == "" && name == "" || slices.ContainsFunc(s.Series, func(one series.Series) bool {
		return (fragment == "" || fragment == one.Fragment) && (name == "" || name == one.Name)
	})
}

// spanArgs are the arguments of a call that asks a shard which devices have measurements in a time
// range.
type spanArgs struct {
	In   ids.Shard `json:"shard"`
	From int64     `json:"from"`
	To   int64     `json:"to"`
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a spanArgs) Shard(*endpoint.Env) ids.Shard { return a.In }

var measuringDevices = owner.New("measuringDevices", owner.Again, (*Service).measuringDevices)

// measuringDevices returns the tenant's devices in one shard that have measurements in the given time
// range.
func (s *Service) measuringDevices(ctx context.Context, _ owner.Here, a *spanArgs) (all []ids.Object, err error) {
	tenant, found, err := history.TenantOf(s.Env.State, a.In, s.tenant)
	if err != nil || !found {
		return nil, err
	}
	e := history.Everyone{State: s.Env.State, Shard: a.In, Tenant: tenant}
	first, last, found, err := e.Span(wire.ClassMeasurement, wire.ClassChunk)
	a.From = max(a.From, first.Start())
	a.To = min(a.To, last.End())
	if err != nil || !found || a.From >= a.To {
		return nil, err
	}
	seen := map[ids.Object]bool{}
	for b := series.BucketOf(a.From); b <= series.BucketOf(a.To-1); b++ {
		err := e.Points(b, noValues, func(device ids.Object, p *series.Point) bool {
			if !seen[device] && p.Time >= a.From && p.Time < a.To {
				seen[device] = true
				all = append(all, device)
			}
			return ctx.Err() == nil
		})
		if err != nil {
			return nil, err
		}
	}
	return all, ctx.Err()
}

// DeleteMeasurements deletes all measurements that match the filter, and implements api.Telemetry.
// If it fails midway, some measurements have already been deleted, and repeating the call deletes the
// rest.
func (s *Service) DeleteMeasurements(ctx context.Context, f api.MeasurementFilter) error {
	a := removeArgs{Type: f.Type, Fragment: f.Fragment, Series: f.Series, From: unix(f.From, 0), To: unix(f.To, series.MaxTime+1)}
	if f.HasSource {
		if err := s.checkSource(f.Source); err != nil {
			return err
		}
		if err := s.awaitTransfers(ctx, f.Source); err != nil {
			return err
		}
		return s.removeAll(ctx, f.Source, a)
	}
	if err := s.awaitTransfers(ctx); err != nil {
		return err
	}
	for shard := ids.Shard(0); shard < ids.Shard(s.Env.Shards); shard++ {
		devices, err := measuringDevices.Call(ctx, s, spanArgs{shard, a.From, a.To})
		if err != nil {
			return err
		}
		for _, device := range devices {
			if err := s.removeAll(ctx, device, a); err != nil && !isNotFound(err) {
				return err
			}
		}
	}
	return nil
}

// removeAll deletes all measurements of a device that match the given arguments, in as many batches as
// necessary.
func (s *Service) removeAll(ctx context.Context, device ids.Object, a removeArgs) error {
	a.Device = device
	remove := removeMeasurements
	if a.Series != "" {
		remove = removeSeries
	}
	for {
		behind, err := remove.Call(ctx, s, a)
		if err != nil || behind == 0 {
			return err
		}
		a.From = behind
	}
}
