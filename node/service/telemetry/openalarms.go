package telemetry

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"
	"unique"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/api"
)

// fitsAlarmTable reports whether the rows of an alarmTable suffice to select the requested alarms.
func (a *reportArgs) fitsAlarmTable() bool {
	isForAllSources := len(a.Devices) == 0 && len(a.Candidates) == 0
	return a.Alarms && isForAllSources && !onlyCleared(a.Statuses) && a.Fragment == "" && a.Created == api.Span{} && a.Updated == api.Span{}
}

// addFromTable adds the matching open alarms to the list. It reads only those that may belong on the page.
func (f *reportFinder) addFromTable(t *alarmTable) error {
	leaving, err := f.all.LeavingDevices()
	if err != nil {
		return err
	}
	cleared := f.total
	matches := func(r *alarmRow) bool {
		return f.args.matchesKind(r.alarmType.Value(), r.severity, r.status) && !leaving[r.source] && f.selects(r.source)
	}
	rows := t.rows[:sort.Search(len(t.rows), func(i int) bool { return t.rows[i].time >= f.args.To })]
	rows = rows[sort.Search(len(rows), func(i int) bool { return rows[i].time >= f.args.From }):]
	inListOrder := func(i int) *alarmRow {
		if f.args.Revert {
			return &rows[len(rows)-1-i]
		}
		return &rows[i]
	}
	first := sort.Search(len(rows), func(i int) bool { return !f.behind || compare(inListOrder(i).position(), f.after, f.args.Revert) > 0 })
	for i := first; i < len(rows) && !f.list.beyond(inListOrder(i).position()); i++ {
		if !matches(inListOrder(i)) {
			continue
		}
		a, err := t.read(inListOrder(i))
		if err != nil {
			return err
		}
		if a != nil && !f.addOpenAlarm(a) {
			return f.ctx.Err()
		}
	}
	f.total = cleared
	for i := 0; f.args.Count && i < len(rows); i++ {
		if matches(&rows[i]) {
			f.total++
		}
	}
	return nil
}

// rowGroup accumulates the rows with one type and severity.
type rowGroup struct {
	api.AlarmGroup
	newest      *alarmRow // of the rows with the latest time, the one with the lowest source ID
	firstTime   int64
	firstSource ids.Object
}

func (g *rowGroup) add(r *alarmRow) {
	g.Count++
	if r.status == series.Active {
		g.Active++
	}
	g.TextsDiffer = g.TextsDiffer || r.textHash != g.newest.textHash
	g.firstTime = min(g.firstTime, r.firstTime)
	g.firstSource = min(g.firstSource, r.source)
	if r.time > g.newest.time {
		g.newest = r
	}
}

// summarize returns the same summary as a scan, but reads only the newest alarm of each group. The summary is nil if one
// of those alarms has ended meanwhile.
func (t *alarmTable) summarize(all *history.Everyone, members *groupMembers) (*shardAlarms, error) {
	leaving, err := all.LeavingDevices()
	if err != nil {
		return nil, err
	}
	type groupKey struct {
		alarmType unique.Handle[string]
		severity  series.Severity
	}
	groups := map[groupKey]*rowGroup{}
	skipped := int64(0)
	for i := range t.rows {
		r := &t.rows[i]
		if leaving[r.source] {
			continue
		}
		if !members.contains(r.source) {
			skipped++
			continue
		}
		key := groupKey{r.alarmType, r.severity}
		g := groups[key]
		if g == nil {
			g = &rowGroup{newest: r, firstTime: r.firstTime, firstSource: r.source}
			g.Type = r.alarmType.Value()
			g.Severity = r.severity.String()
			groups[key] = g
		}
		g.add(r)
	}
	// The order decides which groups are listed if there are too many, so it must be the order of a scan.
	inStoreOrder := func(a, b *rowGroup) int {
		return cmp.Or(cmp.Compare(a.firstSource, b.firstSource), cmp.Compare(a.Type, b.Type))
	}
	tally := newAlarmTally(maxAlarmGroups)
	for _, g := range slices.SortedFunc(maps.Values(groups), inStoreOrder) {
		newest, err := t.read(g.newest)
		if err != nil || newest == nil {
			return nil, err
		}
		g.Text = newest.Text
		g.First = time.UnixMilli(g.firstTime).UTC()
		g.Last = time.UnixMilli(g.newest.time).UTC()
		tally.Total += g.Count
		tally.add(g.AlarmGroup)
	}
	return &shardAlarms{tally.AlarmGroups, skipped}, members.failure()
}
