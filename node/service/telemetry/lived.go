package telemetry

import (
	"cmp"
	"fmt"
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

// lifecycleFinder adds lifecycle events (actors/lifecycle), such as registrations and bootstraps, to a list of events.
type lifecycleFinder struct {
	*reportFinder
	service *Service
	sources Sources             // of the shard, which has the records of its devices
	owned   map[ids.Object]bool // the results of earlier ownership checks
}

// addLifecycleEvents adds the lifecycle events of the requested devices to the list, or those of all of the tenant's
// devices if none are specified.
func (f *reportFinder) addLifecycleEvents(s *Service) error {
	if err := (&lifecycleFinder{f, s, s.sourcesIn(f.all.State), map[ids.Object]bool{}}).find(); err != nil {
		return fmt.Errorf("telemetry: cannot read the device lifecycle events of shard %d: %w", f.all.Shard, err)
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
	objects, ownsAll, err := objectsOfTenant(f.all.State, f.all.Shard, f.service.tenant)
	if err == nil && !ownsAll && len(objects) <= fewDevices {
		return f.scanDevices(objects)
	}
	if err != nil {
		return err
	}
	for i := range types {
		err = f.addIndexed(types[i], func(device ids.Object) bool {
			_, found := slices.BinarySearch(objects, device)
			return ownsAll || found
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// addIndexed adds the events of one type from the time index. It reads only the events that pass the filter.
func (f *lifecycleFinder) addIndexed(t lifecycle.Type, mayOwn func(ids.Object) bool) error {
	list := history.TimelineList{Kind: history.TimelineLifecycleEvent, Number: uint16(t)}
	return f.walkTimeline(list, f.kept.Oldest(Events), func(e history.TimelineEntry) (more bool, err error) {
		if !mayOwn(e.Device) || !f.matches(e.Device, t, e.At()) || !f.members.contains(e.Device) {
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
	isOwned, isKnown := f.owned[device]
	if !isKnown {
		if _, _, isOwned, err = f.sources.Source(f.service.tenant, device); err != nil {
			return err
		}
		f.owned[device] = isOwned
	}
	if isOwned {
		stored := series.Event{Report: series.Report{Type: e.Type.String(), Text: e.Text, Created: e.At, Updated: e.At}}
		f.take(k, func() string { return fmt.Sprintf("%s-%d-%d", device, e.Type.Ring(), e.Number) }, stored.Append)
	}
	return nil
}
