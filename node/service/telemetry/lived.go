package telemetry

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// fewDevices is the number of a tenant's devices in a shard up to which a list reads all of their lifecycle events. In
// the time index, these events would be scattered among those of other tenants.
const fewDevices = 64

// A tenant with more devices finds its lifecycle events by looking up the owner of each device in the time index. Once
// freeForeign devices, plus foreignPerOwned for each of its own, have turned out to belong to other tenants, it reads
// the list of its devices instead.
const freeForeign, foreignPerOwned = 32, 8

// lifecycleFinder adds lifecycle events (actors/lifecycle), such as registrations and bootstraps, to a list of events.
type lifecycleFinder struct {
	*reportFinder
	service *Service
	sources Sources                      // of the shard, which has the records of its devices
	checked map[ids.Object]checkedSource // the results of earlier ownership checks
	foreign int                          // how many of these devices the tenant does not own
}

// checkedSource is the result of looking up a device for a tenant.
type checkedSource struct {
	name    string
	isOwned bool
}

// addLifecycleEvents adds the lifecycle events of the requested devices to the list, or those of all of the tenant's
// devices if none are specified.
func (f *reportFinder) addLifecycleEvents(s *Service) error {
	lives := lifecycleFinder{reportFinder: f, service: s, sources: s.sourcesIn(f.all.State), checked: map[ids.Object]checkedSource{}}
	err := lives.find()
	if err != nil {
		return fmt.Errorf("cannot read the device lifecycle events of shard %d: %w", f.all.Shard, err)
	}
	return nil
}

func (f *lifecycleFinder) find() error {
	types := slices.DeleteFunc(lifecycle.Types(), func(t lifecycle.Type) bool {
		return len(f.args.Types) > 0 && !slices.Contains(f.args.Types, t.String())
	})
	if len(types) == 0 || f.args.Fragment != "" { // lifecycle events have no fragments
		return nil
	}
	if len(f.args.Devices) > 0 {
		return f.scanDevices(f.args.Devices)
	}
	if isIndexed, err := f.canUseTimeline(wire.ClassEvent); err != nil {
		return err
	} else if !isIndexed {
		return f.scan(nil)
	}
	isDone, err := f.findIndexed(types, fewDevices)
	if err == nil && !isDone {
		_, err = f.findIndexed(types, math.MaxInt) // the list drops the events that are added twice
	}
	return err
}

// findIndexed adds the tenant's events of the given types. It reads a list of at most maxObjects managed objects. If
// that is not enough and most events belong to other tenants, it gives up and returns false.
func (f *lifecycleFinder) findIndexed(types []lifecycle.Type, maxObjects int) (isDone bool, err error) {
	objects, err := objectsOfTenant(f.all.State, f.all.Shard, f.service.tenant, maxObjects)
	if err != nil {
		return false, err
	}
	if !objects.ownsAll && !objects.isCut && len(objects.sorted) <= fewDevices {
		return true, f.scanDevices(objects.sorted)
	}
	for _, t := range types {
		err = f.addIndexed(t, &objects)
		if err != nil {
			return false, err
		}
	}
	return !f.mustListObjects(&objects), nil
}

// mustListObjects reports whether looking up the owners of devices has become more costly than reading all objects.
func (f *lifecycleFinder) mustListObjects(objects *tenantObjects) bool {
	return objects.isCut && f.foreign > freeForeign+foreignPerOwned*(len(f.checked)-f.foreign)
}

// addIndexed adds the events of one type from the time index. It reads only the events that pass the filter.
func (f *lifecycleFinder) addIndexed(t lifecycle.Type, objects *tenantObjects) error {
	list := history.TimelineList{Kind: history.TimelineLifecycleEvent, Number: uint16(t)}
	return f.walkTimeline(list, f.kept.Oldest(Events), func(e history.TimelineEntry) (more bool, err error) {
		if f.mustListObjects(objects) {
			return false, nil
		}
		source, isKnown := f.checked[e.Device]
		if isKnown && !source.isOwned || !objects.mayOwn(e.Device) || !f.matches(e.Device, t, e.At()) || !f.selects(e.Device) {
			return true, nil
		}
		record, err := e.ReadRecord(f.all.State, f.all.Shard)
		if record != nil {
			err = f.addRecord(e.Device, record)
		}
		return true, err
	})
}

func (f *lifecycleFinder) scanDevices(devices []ids.Object) error {
	for _, device := range devices {
		if err := f.scan(wire.EndpointKey(device.Endpoint())); err != nil {
			return err
		}
	}
	return nil
}

// scan reads all lifecycle events whose keys begin with prefix.
func (f *lifecycleFinder) scan(prefix []byte) error {
	var failed error
	err := f.all.State.Scan(f.all.Shard, wire.ClassEvent, prefix, wire.PrefixEnd(prefix), false, func(key, record []byte) bool {
		var id ids.Endpoint
		id, failed = ids.ParseEndpoint(key[:min(8, len(key))])
		if failed == nil {
			failed = f.addRecord(id.Object(), record)
		}
		f.seen++
		return failed == nil && (f.seen%1024 != 0 || f.ctx.Err() == nil)
	})
	return cmp.Or(failed, err, f.ctx.Err())
}

// matches reports whether an event passes the filters for types and times, and has not expired.
func (f *lifecycleFinder) matches(device ids.Object, t lifecycle.Type, at time.Time) bool {
	r := series.Report{Type: t.String(), Created: at, Updated: at}
	ms := at.UnixMilli()
	return ms >= max(f.args.From, f.kept.reportCutoff(Events, device, &r)) && ms < f.args.To && f.args.matchesTypeAndTimes(&r)
}

func (f *lifecycleFinder) addRecord(device ids.Object, record []byte) error {
	e, err := lifecycle.Parse(record)
	if err != nil || !f.matches(device, e.Type, e.At) {
		return err
	}
	k := position{series.Key{Device: device, Time: e.At.UnixMilli(), N: 1<<15 | uint16(e.Type.Ring())<<8 | uint16(e.Number%lifecycle.Places)}, lifeTie}
	if !f.args.Count && f.list.beyond(k) { // skip early, because the ownership check costs a read
		return nil
	}
	// A source that the tenant requests may have been moved to another tenant, so ownership is checked.
	source, isKnown := f.checked[device]
	if !isKnown {
		source.name, _, source.isOwned, err = f.sources.Source(f.service.tenant, device)
		if err != nil {
			return err
		}
		f.checked[device] = source
		if !source.isOwned {
			f.foreign++
		}
	}
	if source.isOwned {
		stored := series.Event{Report: series.Report{Type: e.Type.String(), Text: e.Text, Created: e.At, Updated: e.At}}
		f.take(k, source.name, func() string { return fmt.Sprintf("%s-%d-%d", device, e.Type.Ring(), e.Number) }, stored.Append)
	}
	return nil
}
