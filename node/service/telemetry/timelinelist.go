package telemetry

import (
	"cmp"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Looking up a record costs about as much as scanning twenty. A list therefore gives up on the time index once its
// filter has rejected freeLookups records, plus lookupsPerItem for each match.
const freeLookups, lookupsPerItem = 512, 20

// canUseTimeline reports whether the list's records of a class can be found through the time index. A total needs all
// records anyway, and the records of a given device are stored together.
func (f *reportFinder) canUseTimeline(class wire.Class) (bool, error) {
	if f.args.Count || len(f.args.Devices) > 0 {
		return false, nil
	}
	return history.IsTimelineComplete(f.all.State, f.all.Shard, class)
}

// addReports adds the matching events, or the matching cleared alarms, to the empty list.
func (f *reportFinder) addReports() error {
	isIndexed, err := f.canUseTimeline(wire.ClassReport)
	if isIndexed {
		isIndexed, err = f.addIndexedReports()
	}
	if err != nil || isIndexed {
		return err
	}
	f.list = ordered[report]{limit: f.args.Limit, revert: f.args.Revert}
	return f.run()
}

// addIndexedReports fills the list from the time index. It returns false if the filter is too selective for that.
func (f *reportFinder) addIndexedReports() (isFilled bool, err error) {
	list := history.TimelineList{Kind: history.TimelineEvent, Number: uint16(f.all.Tenant)}
	data := Events
	if f.args.Alarms {
		list.Kind = history.TimelineClearedAlarm
		data = Alarms
	}
	lookups := 0
	skipped := 0 // the entries of devices that were not requested
	isFilled = true
	leaving, err := f.all.LeavingDevices()
	if err != nil {
		return false, err
	}
	err = f.walkTimeline(list, f.kept.Oldest(data), func(e history.TimelineEntry) (more bool, err error) {
		if leaving[e.Device] {
			return true, nil
		}
		if !f.args.among.Has(e.Device) {
			skipped++
			isFilled = skipped <= lookupsPerItem*len(f.args.among.IDs)
			return isFilled, nil
		}
		record, err := e.ReadRecord(f.all.State, f.all.Shard)
		if record != nil {
			r := history.Report{Key: e.Key}
			r.Event, r.Alarm, _, err = series.ParseReport(e.Key, record)
			if err == nil {
				f.add(r)
			}
		}
		lookups++
		isFilled = lookups <= freeLookups+lookupsPerItem*len(f.list.items)
		return isFilled, err
	})
	return isFilled, err
}

// walkTimeline calls visit for the entries of an index list that may belong on the page, in the page's order, until
// visit returns false. It omits the entries before the time oldest.
func (f *reportFinder) walkTimeline(list history.TimelineList, oldest int64, visit func(history.TimelineEntry) (more bool, err error)) error {
	window := history.Window{From: max(f.args.From, oldest), To: f.args.To, Reverse: f.args.Revert}
	if f.behind {
		window.BeginAt(f.after.Time)
	}
	if window.From >= window.To {
		return nil
	}
	// Among the items of one device and time, the order of the index can differ from that of the page.
	compareWith := func(e history.TimelineEntry, p position) int {
		return compare(position{Key: series.Key{Device: e.Device, Time: e.Time, N: p.N}}, p, f.args.Revert)
	}
	f.list.cut()
	enough := len(f.list.items) + f.list.limit
	var failed error
	err := f.all.State.Scan(f.all.Shard, wire.ClassTimeline, list.KeyAt(window.From), list.KeyAt(window.To), window.Reverse, func(key, _ []byte) (more bool) {
		e, _ := history.ParseTimelineEntry(key)
		if f.behind && compareWith(e, f.after) < 0 {
			return true
		}
		if f.list.whole && compareWith(e, f.list.worst) > 0 {
			return false
		}
		more, failed = visit(e)
		if len(f.list.items) >= enough {
			f.list.cut() // determines the last item of the page
			enough = len(f.list.items) + f.list.limit
		}
		return more && failed == nil && f.ctx.Err() == nil
	})
	return cmp.Or(err, failed, f.ctx.Err())
}
