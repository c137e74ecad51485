package telemetry

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"sync/atomic"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
)

// newArgs are the arguments of a call that creates measurements, an event or an alarm for one source.
// Each element of New is in the API's JSON format.
type newArgs struct {
	Device ids.Object        `json:"device"`
	New    []json.RawMessage `json:"new"`

	// The following fields are only for measurements.
	Key     api.IdempotencyKey `json:"key,omitzero"`
	Resumes bool               `json:"resumes,omitempty"` // see history.Recorder.MeasureRest
}

// HasKey reports whether the call may be repeated. It implements owner.Key.
func (a newArgs) HasKey() bool { return a.Resumes || !a.Key.IsZero() }

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a newArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

var createMeasurements = owner.New("createMeasurements", owner.Keyed, (*Service).createMeasurements)

// CreateMeasurements stores measurements and returns them with their IDs. It implements api.Telemetry.
func (s *Service) CreateMeasurements(ctx context.Context, all []platform.Measurement) ([]platform.Measurement, error) {
	return s.createAll(ctx, all, newArgs{})
}

// CreateMeasurementsOnce is like CreateMeasurements, but is safe to repeat. It implements api.Telemetry.
func (s *Service) CreateMeasurementsOnce(ctx context.Context, all []platform.Measurement, key api.IdempotencyKey) ([]platform.Measurement, error) {
	return s.createAll(ctx, all, newArgs{Key: key, Resumes: key.IsZero()})
}

// createAll stores the measurements of each source with one call, whose other arguments are those of template.
func (s *Service) createAll(ctx context.Context, all []platform.Measurement, template newArgs) ([]platform.Measurement, error) {
	kept := s.kept()
	var sources []ids.Object
	bySource := map[ids.Object][]*platform.Measurement{}
	for i := range all {
		m := &all[i]
		if m.Time.UnixMilli() < kept.measurementCutoff(m.Source, &series.Shape{Type: m.Type, Series: m.Series}, m.Other.Append(nil)) {
			return nil, tooOld(m.Time)
		}
		if ms := m.Time.UnixMilli(); ms < 0 || ms > series.MaxTime {
			return nil, refusal(history.ErrTime)
		}
		if bySource[m.Source] == nil {
			sources = append(sources, m.Source)
		}
		bySource[m.Source] = append(bySource[m.Source], m)
	}
	hasKey := !template.Key.IsZero()
	if len(sources) > 1 || hasKey { // the leader checks a single source too, but only after the key has been bound
		if err := s.checkNewSources(ctx, sources); err != nil {
			return nil, err
		}
	}
	// The key is bound to the body only after the checks, so that a corrected request can use the same key. The request
	// is never marked as completed, because the receipts of the sources say what is stored.
	if hasKey {
		if _, err := s.Sources.BeginRequest(ctx, template.Key); err != nil {
			return nil, err
		}
	}
	var mayHaveStored atomic.Bool
	err := owner.ChangeAll(ctx, s.Options.Door, sources, s.Env.Shards.OfObject, func(source ids.Object) error {
		a := template
		a.Device = source
		for _, m := range bySource[source] {
			a.New = append(a.New, platform.AppendMeasurement(nil, m, ""))
		}
		made, err := createMeasurements.Call(ctx, s, a)
		if !api.IsClientError(err) {
			mayHaveStored.Store(true)
		}
		for i, id := range made {
			bySource[source][i].ID = id
		}
		return err
	})
	if hasKey && api.IsClientError(err) && !mayHaveStored.Load() {
		err = cmp.Or(s.Sources.ReleaseRequest(ctx, template.Key), err)
	}
	if err != nil {
		return nil, err
	}
	return all, nil
}

// checkNewSources returns an error unless all sources are managed objects of the tenant.
func (s *Service) checkNewSources(ctx context.Context, sources []ids.Object) error {
	view := s.request()
	return listing.ReadAll(ctx, view.State, sources, func(source ids.Object) error {
		_, _, found, err := view.Sources.Source(s.tenant, source)
		if err == nil && !found {
			return notASource(source)
		}
		return err
	})
}

func notASource(id ids.Object) error {
	return api.Refuse(api.ErrUnprocessable, "source.id %s is not the ID of a managed object.", id)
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
	var keys []series.Key
	if a.Key.IsZero() {
		keys, err = s.measure(ctx, at, a.Device, func(_ time.Time, r *history.Recorder, b *wire.Batch) ([]series.Key, error) {
			if a.Resumes {
				return r.MeasureRest(all, b)
			}
			return r.MeasureEvery(all, b)
		})
	} else {
		keys, err = s.measureWithReceipt(ctx, at, a, all)
	}
	for _, k := range keys {
		made = append(made, k.ID())
	}
	return made, err
}

// measure commits the new measurements that the function record writes for a source, and returns their keys.
func (s *Service) measure(ctx context.Context, at owner.Here, source ids.Object,
	record func(time.Time, *history.Recorder, *wire.Batch) ([]series.Key, error)) ([]series.Key, error) {
	return owner.Result(func(keys *[]series.Key) error {
		return s.write(ctx, at, source, asNew, func(now time.Time, r *history.Recorder, b *wire.Batch) (err error) {
			*keys, err = record(now, r, b)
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
func (a keyArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.key().Device) }

// deleteArgs are the arguments of a call that deletes one measurement.
type deleteArgs struct {
	keyArgs
	FromArchive bool `json:"fromArchive,omitempty"`
}

var deleteMeasurement = owner.NewVoid("deleteMeasurement", owner.Gone, (*Service).deleteMeasurement)

// DeleteMeasurement deletes the measurement with the given ID, or returns api.ErrNotFound. It
// implements api.Telemetry.
func (s *Service) DeleteMeasurement(ctx context.Context, id string) error {
	if _, ok := series.ParseID(id); !ok {
		return noMeasurement(id)
	}
	return deleteMeasurement.Do(ctx, s, deleteArgs{keyArgs{id}, api.IsFromArchive(ctx)})
}

func (s *Service) deleteMeasurement(ctx context.Context, at owner.Here, a *deleteArgs) error {
	k := a.key()
	found := false
	err := s.write(ctx, at, k.Device, asRewrite, func(now time.Time, r *history.Recorder, b *wire.Batch) error {
		return retractingIf(a.FromArchive, now, r, b, func() (err error) {
			found, err = r.RemoveOne(k, b)
			return err
		})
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
	Series   string     `json:"series,omitempty"`
	From     int64      `json:"from"`
	To       int64      `json:"to"`
	// Narrowed says that the range suits history.Recorder.RemoveWithin.
	Narrowed bool `json:"narrowed,omitempty"`
	// Retracts says that archives must remove each deleted value.
	Retracts bool `json:"retracts,omitempty"`
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a removeArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

var (
	removeMeasurements = owner.New("removeMeasurements", owner.Again, (*Service).removeMeasurements)
	// Nodes of release 0.7.0 use this name for the removal of one series.
	_ = owner.New("removeSeries", owner.Again, (*Service).removeMeasurements)
)

// removeMeasurements deletes one batch of the measurements that the arguments select. It returns the time
// from which the next call must continue, or 0 if no measurements are left.
func (s *Service) removeMeasurements(ctx context.Context, at owner.Here, a *removeArgs) (behind int64, err error) {
	return owner.Result(func(behind *int64) error {
		return s.write(ctx, at, a.Device, asRewrite, func(now time.Time, r *history.Recorder, b *wire.Batch) error {
			remove := r.Remove
			if a.Narrowed {
				remove = r.RemoveWithin
			}
			return retractingIf(a.Retracts, now, r, b, func() (err error) {
				*behind, err = remove(a.From, a.To, func(_ *series.Point, shape *series.Shape) bool {
					return (a.Type == "" || shape.Type == a.Type) && hasSeries(shape, a.Fragment, a.Series)
				}, b)
				return err
			})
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
func (a spanArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var measuringDevices = owner.New("measuringDevices", owner.Again, (*Service).measuringDevices)

// measuringDevices returns the tenant's devices in one shard that have measurements in the given time
// range.
func (s *Service) measuringDevices(ctx context.Context, _ owner.Here, a *spanArgs) (all []ids.Object, err error) {
	tenant, found, err := history.TenantOf(s.Env.State, a.In, s.tenant)
	if err != nil || !found {
		return nil, err
	}
	e := history.Everyone{State: s.Env.State, Shard: a.In, Tenant: tenant}
	return e.MeasuringDevices(a.From, a.To, ctx.Err)
}

// DeleteMeasurements deletes all measurements that match the filter, and implements api.Telemetry.
// If it fails midway, some measurements have already been deleted, and repeating the call deletes the
// rest.
func (s *Service) DeleteMeasurements(ctx context.Context, f api.MeasurementFilter) error {
	a := removeArgs{Type: f.Type, Fragment: f.Fragment, Series: f.Series, From: unix(f.From, 0), To: unix(f.To, series.MaxTime+1)}
	if api.IsFromArchive(ctx) {
		return s.deleteAndRetract(ctx, f, a)
	}
	return s.deleteMatching(ctx, f, a)
}

// deleteMatching deletes the measurements that a selects, of the filter's source or else of all sources.
func (s *Service) deleteMatching(ctx context.Context, f api.MeasurementFilter, a removeArgs) error {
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
	removals, err := owner.AskLeaders(s.Options.Door, func(shard ids.Shard) (removal shardRemoval, err error) {
		err = s.Options.Door.Pacer.Run(ctx, owner.ExportWork, func(ctx context.Context) (err error) {
			removal, err = s.planRemoval(ctx, shard, a)
			return err
		})
		return removal, err
	})
	if err != nil {
		return err
	}
	var devices []ids.Object
	for _, removal := range removals {
		devices = append(devices, removal.devices...)
	}
	return owner.ChangeAll(ctx, s.Options.Door, devices, s.Env.Shards.OfObject, func(device ids.Object) error {
		if err := s.removeAll(ctx, device, removals[s.Env.Shards.OfObject(device)].args); !isNotFound(err) {
			return err
		}
		return nil
	})
}

// shardRemoval is one shard's share of a deletion.
type shardRemoval struct {
	devices []ids.Object
	args    removeArgs
}

// planRemoval finds the tenant's devices in a shard that may have matching measurements, and the times that these span.
func (s *Service) planRemoval(ctx context.Context, shard ids.Shard, a removeArgs) (shardRemoval, error) {
	if !s.Options.Door.YieldToDevices(ctx, owner.ShortYield) { // a shard without matches counts as progress too
		return shardRemoval{}, ctx.Err()
	}
	devices, err := measuringDevices.Call(ctx, s, spanArgs{shard, a.From, a.To})
	if err != nil || len(devices) == 0 {
		return shardRemoval{}, err
	}
	state := s.request().State
	tenant, found, err := history.TenantOf(state, shard, s.tenant)
	if err != nil || !found {
		return shardRemoval{}, err
	}
	everyone := history.Everyone{State: state, Shard: shard, Tenant: tenant}
	a.From, a.To, err = everyone.NarrowToMeasurements(a.From, a.To)
	a.Narrowed = true
	return shardRemoval{devices, a}, err
}

// removeAll deletes all measurements of a device that match the given arguments, in as many batches as
// necessary.
func (s *Service) removeAll(ctx context.Context, device ids.Object, a removeArgs) error {
	a.Device = device
	for {
		behind, err := removeMeasurements.Call(ctx, s, a)
		if err != nil || behind == 0 {
			return err
		}
		if !s.Options.Door.YieldToDevices(ctx, owner.ShortYield) {
			return ctx.Err()
		}
		a.From = behind
	}
}
