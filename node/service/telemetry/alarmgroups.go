package telemetry

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// maxAlarmGroups is the maximum number of alarm types per severity that are listed separately in a summary of
// open alarms. Alarms of further types are counted only by severity.
const maxAlarmGroups = 250

// maxGroupText is the maximum length in bytes of an alarm's text and type in a summary of open alarms. A
// longer text is truncated. An alarm with a longer type is not listed, and is counted only by severity.
const maxGroupText = 1024

var groupAlarms = owner.New("groupAlarms", owner.Again, (*Service).groupAlarms)

// AlarmGroups counts the tenant's open alarms, grouped by severity and type. The result may be cached,
// so the caller must not modify it. The method implements api.Telemetry.
func (s *Service) AlarmGroups(ctx context.Context) (api.AlarmGroups, error) {
	return s.AlarmGroupsIn(ctx, nil)
}

// AlarmGroupsIn is like AlarmGroups, but counts only the alarms of the given device groups (see
// api.ReportFilter.Groups). It implements api.Telemetry.
func (s *Service) AlarmGroupsIn(ctx context.Context, groups []ids.Object) (api.AlarmGroups, error) {
	all := newAlarmTally(maxAlarmGroups)
	if selectsNothing(groups) {
		return all.AlarmGroups, nil
	}
	key := alarmCountsKey(s.tenant, groups)
	if kept, found := s.alarmCounts.Get(key); found {
		return kept, nil
	}
	candidates, err := s.CandidatesOf(ctx, groups)
	if err != nil {
		return api.AlarmGroups{}, err
	}
	parts, err := owner.AskLeaders(s.Options.Door, func(shard ids.Shard) (shardAlarms, error) {
		if candidates != nil && candidates[shard] == nil {
			return shardAlarms{}, nil
		}
		return groupAlarms.Call(ctx, s, groupAlarmsArgs{shardArgs: shardArgs{shard}, Groups: groups, Candidates: candidates[shard]})
	})
	if err != nil {
		return api.AlarmGroups{}, err
	}
	var skipped int64
	for _, part := range parts {
		all.Total += part.Total
		skipped += part.Skipped
		for severity, n := range part.Unlisted {
			all.addUnlisted(severity, n)
		}
	}
	for _, g := range mergeAlarmGroups(parts) {
		all.add(g)
	}
	s.alarmCounts.Put(key, all.AlarmGroups, all.Total+skipped)
	return all.AlarmGroups, nil
}

// mergeAlarmGroups returns the groups of all shards, ordered by descending severity and size.
func mergeAlarmGroups(parts []shardAlarms) []api.AlarmGroup {
	all := newAlarmTally(len(parts) * maxAlarmGroups)
	for _, part := range parts {
		for _, g := range part.Groups {
			all.add(g)
		}
	}
	slices.SortFunc(all.Groups, func(a, b api.AlarmGroup) int {
		x, _ := series.ParseSeverity(a.Severity)
		y, _ := series.ParseSeverity(b.Severity)
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Type, b.Type))
	})
	return all.Groups
}

// alarmCountsKey returns the key under which the summary of a tenant's alarms in the given device groups is
// cached. All keys of a tenant begin with the key for no groups.
func alarmCountsKey(tenant string, groups []ids.Object) string {
	key := append([]byte(tenant), 0)
	for _, id := range groups {
		key = id.Append(key)
	}
	return string(key)
}

// forgetAlarmCounts discards all cached summaries of a tenant's alarms.
func (s *Service) forgetAlarmCounts(tenant string) {
	s.alarmCounts.ForgetPrefix(alarmCountsKey(tenant, nil))
}

// groupAlarmsArgs are the arguments of the call that summarizes the open alarms of one shard.
type groupAlarmsArgs struct {
	shardArgs
	Groups []ids.Object `json:"groups,omitempty"` // see groupMembers; empty means no restriction

	Candidates []ids.Object `json:"candidates,omitempty"` // see reportArgs
}

// shardAlarms is the summary of one shard's open alarms.
type shardAlarms struct {
	api.AlarmGroups
	Skipped int64 `json:"skipped,omitempty"` // the number of alarms outside the requested device groups
}

// groupAlarms groups the tenant's open alarms in one shard by severity and type.
func (s *Service) groupAlarms(ctx context.Context, _ owner.Here, args *groupAlarmsArgs) (shardAlarms, error) {
	tenant, found, err := history.TenantOf(s.Env.State, args.In, s.tenant)
	if err != nil || !found {
		return shardAlarms{}, err
	}
	tally := newAlarmTally(maxAlarmGroups)
	everyone := history.Everyone{State: s.Env.State, Shard: args.In, Tenant: tenant}
	members := newGroupMembers(s.Env.State, args.In, args.Groups)
	var sources []ids.Object
	if len(args.Candidates) > 0 {
		sources, err = withoutLeaving(&everyone, args.Candidates)
		if err != nil || len(sources) == 0 {
			return shardAlarms{}, err
		}
	}
	if s.openAlarms != nil && len(sources) == 0 {
		var summary *shardAlarms
		err = s.withAlarmTable(ctx, args.In, tenant, func(t *alarmTable) (err error) {
			if members != nil {
				members.all, err = t.currentMemberships()
			}
			if err == nil {
				summary, err = t.summarize(&everyone, members)
			}
			return err
		})
		if err != nil {
			return shardAlarms{}, err
		}
		if summary != nil {
			return *summary, nil
		}
	}
	skipped := int64(0)
	err = eachOpenAlarm(&everyone, sources, func(a *series.Alarm) bool {
		if !members.contains(a.First.Device) {
			skipped++
			return ctx.Err() == nil
		}
		g := api.AlarmGroup{
			Type: a.Type, Severity: a.Severity.String(), Text: a.Text, Count: 1,
			First: a.FirstOccurrence(), Last: time.UnixMilli(a.Time).UTC(),
		}
		if a.Status == series.Active {
			g.Active = 1
		}
		tally.Total++
		tally.add(g)
		return ctx.Err() == nil
	})
	memberErr := members.failure()
	return shardAlarms{tally.AlarmGroups, skipped}, cmp.Or(err, memberErr, ctx.Err())
}

// alarmTally accumulates alarm groups, and merges the groups that have the same severity and type.
type alarmTally struct {
	api.AlarmGroups
	places     map[[2]string]int // index into Groups, by severity and type
	bySeverity map[string]int    // number of groups with each severity
	limit      int               // maximum number of groups with one severity
}

func newAlarmTally(limit int) *alarmTally {
	return &alarmTally{api.AlarmGroups{Groups: []api.AlarmGroup{}}, map[[2]string]int{}, map[string]int{}, limit}
}

func (t *alarmTally) addUnlisted(severity string, n api.AlarmCount) {
	if t.Unlisted == nil {
		t.Unlisted = map[string]api.AlarmCount{}
	}
	n.Count += t.Unlisted[severity].Count
	n.Active += t.Unlisted[severity].Active
	t.Unlisted[severity] = n
}

// add merges g into the group with the same severity and type, or appends g as a new group if the
// limits allow. Otherwise, it counts the alarms of g as unlisted.
func (t *alarmTally) add(g api.AlarmGroup) {
	key := [2]string{g.Severity, g.Type}
	at, found := t.places[key]
	if len(g.Type) > maxGroupText || !found && t.bySeverity[g.Severity] >= t.limit {
		t.addUnlisted(g.Severity, api.AlarmCount{Count: g.Count, Active: g.Active})
		return
	}
	g.Text = truncateGroupText(g.Text)
	if !found {
		t.bySeverity[g.Severity]++
		t.places[key] = len(t.Groups)
		t.Groups = append(t.Groups, g)
		return
	}
	sum := &t.Groups[at]
	sum.Count += g.Count
	sum.Active += g.Active
	sum.TextsDiffer = sum.TextsDiffer || g.TextsDiffer || sum.Text != g.Text
	sum.First = timing.Min(sum.First, g.First)
	if g.Last.After(sum.Last) {
		sum.Last = g.Last
		sum.Text = g.Text
	}
}

func truncateGroupText(text string) string {
	if len(text) <= maxGroupText {
		return text
	}
	return strings.ToValidUTF8(text[:maxGroupText-len("…")], "") + "…"
}
