package telemetry

import (
	"cmp"
	"context"
	"slices"

	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// reportArgs are the arguments of a call that asks one shard for its part of a list of events or
// alarms. An item must match every filter field that is set.
type reportArgs struct {
	In         ids.Shard         `json:"shard"`
	Alarms     bool              `json:"alarms,omitempty"`  // true lists alarms, false lists events
	Devices    []ids.Object      `json:"devices,omitempty"` // empty selects all devices of the tenant
	Types      []string          `json:"types,omitempty"`
	Severities []series.Severity `json:"severities,omitempty"`
	Statuses   []series.Status   `json:"statuses,omitempty"`
	Fragment   string            `json:"fragment,omitempty"`
	Value      *string           `json:"value,omitempty"` // the required value of Fragment
	From       int64             `json:"from"`            // Unix milliseconds
	To         int64             `json:"to"`
	Created    api.Span          `json:"created,omitzero"`
	Updated    api.Span          `json:"updated,omitzero"`
	Revert     bool              `json:"revert,omitempty"` // list the newest items first
	After      string            `json:"after,omitempty"`
	Tie        int64             `json:"tie,omitempty"` // the tie-breaker for After; see position
	Limit      int               `json:"limit"`
	Count      bool              `json:"count,omitempty"`
	Inline     int               `json:"inline,omitempty"` // for items above this size, return only the size; 0 returns all items in full
	Only       []string          `json:"only,omitempty"`   // if set, return only the items with these IDs
	Groups     []ids.Object      `json:"groups,omitempty"` // see groupMembers; empty means no restriction

	// Candidates, if set, include all of the shard's sources that belong to Groups. See Service.CandidatesOf.
	Candidates []ids.Object `json:"candidates,omitempty"`

	among *api.DeviceSet // see withManyDevicesAsFilter
}

// maxSeekedDevices is the number of requested devices up to which a shard reads the records of each device.
const maxSeekedDevices = 128

// withManyDevicesAsFilter lets a list for many devices use the shard's indexes, like a list of all devices whose results are
// filtered. A total of events needs all records of the devices anyway.
func (a *reportArgs) withManyDevicesAsFilter() *reportArgs {
	if len(a.Devices) <= maxSeekedDevices || len(a.Only) > 0 || a.Count && !a.Alarms {
		return a
	}
	filtered := *a
	filtered.among = api.NewDeviceSet(slices.Clone(a.Devices))
	filtered.Devices = nil
	return &filtered
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a reportArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

// reports is one shard's contribution to a list of events or alarms.
type reports struct {
	Items []report `json:"items,omitempty"`
	Total int64    `json:"total,omitempty"`
}

// report is one event or alarm as a shard returns it: the key that determines its list position, its ID
// and its stored bytes.
type report struct {
	At     string `json:"at"`
	ID     string `json:"id"`
	Stored []byte `json:"stored"`
	Size   int    `json:"size,omitempty"`   // the size of Stored, if Stored is omitted
	Source string `json:"source,omitempty"` // the name of the source, if the shard had it at hand
}

var findReports = owner.New("findReports", owner.Again, (*Service).findReports)

// findReports returns one shard's part of a list of events or alarms, including lifecycle events and
// open alarms.
func (s *Service) findReports(ctx context.Context, at owner.Here, a *reportArgs) (reports, error) {
	a = a.withManyDevicesAsFilter()
	open, err := s.openRowsFor(ctx, a)
	if err != nil {
		return reports{}, err
	}
	found, err := onSnapshot(func(s *Service, ctx context.Context, _ owner.Here, a *reportArgs) (reports, error) {
		if open != nil && !onlyOpen(a.Statuses) && !open.fitsSnapshot() {
			open = nil
		}
		return s.collectReports(ctx, a, open)
	})(s, ctx, at, a)
	if err == nil && a.Alarms {
		s.addNamesFromMemory(ctx, a.In, found.Items)
	}
	return found, err
}

// collectReports is findReports on a snapshot. If open is nil, it scans the open alarms.
func (s *Service) collectReports(ctx context.Context, a *reportArgs, open *openRows) (reports, error) {
	tenant, found, err := history.TenantOf(s.local(), a.In, s.tenant)
	if err != nil {
		return reports{}, err
	}
	f := reportFinder{
		args: a, ctx: ctx, only: setOf(a.Only), kept: s.kept(), list: ordered[report]{limit: a.Limit, revert: a.Revert},
		all: history.Everyone{State: s.local(), Shard: a.In, Tenant: tenant}, members: newGroupMembers(s.local(), a.In, a.Groups),
	}
	if open != nil && f.members != nil {
		f.members.all = open.memberships
	}
	f.sources = a.Devices
	if a.among != nil {
		f.sources = a.among.IDs
	}
	if len(a.Candidates) > 0 && found {
		f.sources, err = withoutLeaving(&f.all, a.Candidates)
		if err != nil || len(f.sources) == 0 {
			return reports{}, err
		}
	}
	if a.After != "" {
		f.after.Key, f.behind = series.ParseID(a.After)
		f.after.tie = a.Tie
	}
	if found && !(a.Alarms && onlyOpen(a.Statuses)) {
		err = f.addReports()
	}
	f.list.done = 0 // lifecycle events and open alarms are stored separately, and can have any time
	switch {
	case err != nil:
	case !a.Alarms:
		err = f.addLifecycleEvents(s)
	case !found || onlyCleared(a.Statuses):
	case open != nil:
		err = f.addFromTable(&alarmTable{state: s.local(), shard: a.In, tenant: tenant, rows: open.rows})
	default:
		err = f.addOpen()
	}
	f.list.end()
	memberErr := f.members.failure()
	return reports{f.list.items, f.total}, cmp.Or(err, memberErr)
}

type reportFinder struct {
	args   *reportArgs
	ctx    context.Context
	kept   Kept
	all    history.Everyone
	after  position
	behind bool
	list   ordered[report]
	total  int64
	only   map[string]bool
	seen   int

	members *groupMembers
	sources []ids.Object // the only sources that can match; empty means any
}

// selects reports whether a source is among the requested devices and groups.
func (f *reportFinder) selects(source ids.Object) bool {
	return f.args.among.Has(source) && f.members.contains(source)
}

// onlyOpen reports whether a status filter matches only open alarms, that is, whether it is not empty
// and excludes the status Cleared.
func onlyOpen(statuses []series.Status) bool {
	return len(statuses) > 0 && !slices.Contains(statuses, series.Cleared)
}

// onlyCleared reports whether a status filter matches only cleared alarms.
func onlyCleared(statuses []series.Status) bool {
	return len(statuses) == 1 && statuses[0] == series.Cleared
}

// addOpen adds the matching open alarms, which are the alarms that have not been cleared, to the list.
func (f *reportFinder) addOpen() error {
	err := eachOpenAlarm(&f.all, f.sources, f.addOpenAlarm)
	return cmp.Or(err, f.ctx.Err())
}

// addOpenAlarm adds an open alarm to the list if it matches, and reports whether the search may continue.
func (f *reportFinder) addOpenAlarm(a *series.Alarm) bool {
	if f.args.coversTime(a.Time) {
		f.add(history.Report{Key: alarmPosition(a).Key, Alarm: a})
	}
	return f.ctx.Err() == nil
}

// run adds the matching events, or the matching cleared alarms, to the list by scanning the time
// buckets in list order.
func (f *reportFinder) run() error {
	first, last, found, err := f.all.Span(wire.ClassReport)
	if err != nil {
		return err
	}
	window := history.Window{From: max(f.args.From, first.Start()), To: min(f.args.To, last.End()), Reverse: f.args.Revert}
	if f.behind && !f.args.Count {
		window.BeginAt(f.after.Time)
	}
	from, to := window.From, window.To
	if !found || from >= to {
		return nil
	}
	first, last = series.BucketOf(from), series.BucketOf(to-1)
	for i := 0; i <= int(last-first) && (f.args.Count || !f.list.full()); i++ {
		b := first + series.Bucket(i)
		if f.args.Revert {
			b = last - series.Bucket(i)
		}
		if err := f.bucket(b, from, to); err != nil {
			return err
		}
	}
	return nil
}

// bucket searches one time bucket, and adds the matching events or cleared alarms within the given time range
// to the list.
func (f *reportFinder) bucket(b series.Bucket, from, to int64) error {
	window := history.Window{From: from, To: to, Reverse: f.args.Revert}
	visit := func(r history.Report) bool {
		if r.Key.Time >= from && r.Key.Time < to {
			f.add(r)
		}
		if f.list.whole && !f.args.Count {
			window.EndAt(f.list.worst.Time)
		}
		f.seen++
		return f.seen%1024 != 0 || f.ctx.Err() == nil
	}
	if len(f.sources) == 0 {
		if err := f.all.ReportsIn(b, &window, visit); err != nil {
			return err
		}
	}
	for _, device := range f.sources {
		p := history.Place{State: f.all.State, Shard: f.all.Shard, Tenant: f.all.Tenant, Device: device}
		for r, err := range p.Reports(max(from, b.Start()), min(to, b.End()), f.args.Revert) {
			if err != nil {
				return err
			}
			if r.Key.Time < window.From || r.Key.Time >= window.To || !visit(r) {
				break
			}
		}
	}
	f.list.end()
	return f.ctx.Err()
}

func (f *reportFinder) add(r history.Report) {
	var stored func([]byte) []byte
	id := r.Key
	at := position{r.Key, tieOf(r.Key)}
	switch {
	case f.kept.hides(r):
		return
	case f.args.Alarms && r.Alarm != nil && f.args.matchesAlarm(r.Alarm):
		stored = r.Alarm.Append
		id = r.Alarm.First
		at = alarmPosition(r.Alarm)
	case !f.args.Alarms && r.Event != nil && f.args.matchesEvent(r.Event):
		stored = r.Event.Append
	default:
		return
	}
	f.take(at, "", id.ID, stored)
}

// take counts a matching event or alarm, and adds it to the list if it may belong on the requested
// page. It skips an item whose source is outside the requested groups.
func (f *reportFinder) take(at position, sourceName string, id func() string, stored func([]byte) []byte) {
	if !f.args.Count && f.list.beyond(at) || !f.selects(at.Device) { // the first test saves a read
		return
	}
	f.total++
	if f.behind && compare(at, f.after, f.args.Revert) <= 0 || f.list.beyond(at) || f.only != nil && !f.only[id()] {
		return
	}
	r := report{At: at.ID(), ID: id(), Stored: stored(nil)}
	if len(r.Stored)+len(sourceName) <= f.args.Inline { // otherwise the caller looks the name up
		r.Source = sourceName
	}
	if f.args.Inline > 0 && len(r.Stored) > f.args.Inline {
		r.Size = len(r.Stored)
		r.Stored = nil
	}
	f.list.add(at, r)
}
