package telemetry

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/util/timing"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// maxAlarmGroups is the maximum number of alarm types per severity that are listed separately in a summary of
// open alarms. Alarms of further types count only towards the total.
const maxAlarmGroups = 250

// maxGroupText is the maximum length in bytes of an alarm's text and type in a summary of open alarms. A
// longer text is truncated. An alarm with a longer type is not listed, and counts only towards the total.
const maxGroupText = 1024

var groupAlarms = owner.New("groupAlarms", owner.Again, (*Service).groupAlarms)

// AlarmGroups counts the tenant's open alarms, grouped by severity and type. The result may be cached,
// so the caller must not modify it. The method implements backend.Telemetry.
func (s *Service) AlarmGroups(ctx context.Context) (backend.AlarmGroups, error) {
	if kept, found := s.alarmCounts.Get(s.tenant); found {
		return kept, nil
	}
	all := newAlarmTally()
	if s.Env.FormatLevel() < format.Second {
		return all.AlarmGroups, nil // this level stores no alarms, and older nodes do not support the call
	}
	parts, err := owner.AskShards(s.Env.Shards, func(shard ids.Shard) (backend.AlarmGroups, error) {
		return groupAlarms.Call(ctx, s, shardArgs{shard})
	})
	if err != nil {
		return backend.AlarmGroups{}, err
	}
	for _, part := range parts {
		all.Total += part.Total
		for _, g := range part.Groups {
			all.add(g)
		}
	}
	slices.SortFunc(all.Groups, func(a, b backend.AlarmGroup) int {
		x, _ := series.ParseSeverity(a.Severity)
		y, _ := series.ParseSeverity(b.Severity)
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Type, b.Type))
	})
	s.alarmCounts.Put(s.tenant, all.AlarmGroups, all.Total)
	return all.AlarmGroups, nil
}

// groupAlarms groups the tenant's open alarms in one shard by severity and type.
func (s *Service) groupAlarms(ctx context.Context, _ owner.Here, args *shardArgs) (backend.AlarmGroups, error) {
	tenant, found, err := history.TenantOf(s.Env.State, args.In, s.tenant)
	if err != nil || !found {
		return backend.AlarmGroups{}, err
	}
	tally, everyone := newAlarmTally(), history.Everyone{State: s.Env.State, Shard: args.In, Tenant: tenant}
	err = everyone.Alarms(func(a *series.Alarm) bool {
		g := backend.AlarmGroup{
			Type: a.Type, Severity: a.Severity.String(), Text: a.Text, Count: 1,
			First: a.First.At(), Last: time.UnixMilli(a.Time).UTC(),
		}
		if a.Status == series.Active {
			g.Active = 1
		}
		tally.Total++
		tally.add(g)
		return ctx.Err() == nil
	})
	return tally.AlarmGroups, cmp.Or(err, ctx.Err())
}

// alarmTally accumulates alarm groups, and merges the groups that have the same severity and type.
type alarmTally struct {
	backend.AlarmGroups
	places     map[[2]string]int // index into Groups, by severity and type
	bySeverity map[string]int    // number of groups with each severity
}

func newAlarmTally() *alarmTally {
	return &alarmTally{backend.AlarmGroups{Groups: []backend.AlarmGroup{}}, map[[2]string]int{}, map[string]int{}}
}

// add merges g into the group with the same severity and type, or appends g as a new group if the
// limits allow.
func (t *alarmTally) add(g backend.AlarmGroup) {
	if len(g.Type) > maxGroupText {
		return
	}
	if len(g.Text) > maxGroupText {
		g.Text = strings.ToValidUTF8(g.Text[:maxGroupText-len("…")], "") + "…"
	}
	key := [2]string{g.Severity, g.Type}
	at, found := t.places[key]
	if !found {
		if t.bySeverity[g.Severity] < maxAlarmGroups {
			t.bySeverity[g.Severity]++
			t.places[key], t.Groups = len(t.Groups), append(t.Groups, g)
		}
		return
	}
	sum := &t.Groups[at]
	sum.Count += g.Count
	sum.Active += g.Active
	sum.TextsDiffer = sum.TextsDiffer || g.TextsDiffer || sum.Text != g.Text
	sum.First = timing.Min(sum.First, g.First)
	if g.Last.After(sum.Last) {
		sum.Last, sum.Text = g.Last, g.Text
	}
}
