package alarmrules

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

const (
	// floodGrace is how long the alarm for a silent device is delayed, to see whether other devices
	// fall silent at the same time.
	floodGrace = 3 * time.Second
	// maxFlooded is the maximum number of radio cells for which an alarm rule records a mass outage of
	// devices. maxNamedCells is the maximum number of cells that are named in the alarm about that outage.
	maxFlooded, maxNamedCells = 2000, 10
)

// floodedCells returns the sorted names of the radio cells in which a mass outage of devices is still going on.
// The argument ends maps each cell to the end of its outage, which is the zero time until the outage ends.
func floodedCells(ends map[string]time.Time) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(ends)), func(cell string) bool { return !ends[cell].IsZero() })
}

// decideFloods detects floods (mass outages, in which many devices fall silent together), so that one alarm
// can replace the alarms of the individual devices. It adds up the silent devices of all shards, raises an
// alarm for each rule that has a flood, and stores the floods.
//
// The shards hold back the alarms of individual silent devices until this decision is made. Once the stored
// floods are up to date, decideFloods tells the shards to proceed with the devices that it has counted.
func (s *Service) decideFloods(ctx context.Context, at owner.Here, b *book, rules []*alarmrule.Rule, h *tenantTaskState) error {
	parts := s.gatherCells(ctx, b, rules)
	now := time.Now().UTC().Truncate(time.Millisecond)
	var edits []system.Edit
	known := now
	floods := map[string]alarmrule.Flood{}
	for _, r := range rules {
		total, lacking := sum(parts, r.Name, b.rules[r.Name].Revision)
		if lacking > 0 && now.Sub(h.complete) < longestSilencePause { // wait only this long, so that a lost shard does not block all others
			return nil
		}
		known = timing.Min(known, total.AsOf)
		ends := nextFloods(r, &total, now)
		if !maps.EqualFunc(ends, r.Flooded, time.Time.Equal) {
			edits = append(edits, floodKind.Storing(r.Name, floodRecord{ends}, b.floods[r.Name].Revision))
		}
		isNew := func(cell string) bool { end, found := r.Flooded[cell]; return !found || !end.IsZero() }
		if cells := floodedCells(ends); len(cells) > 0 {
			floods[r.Name] = alarmrule.Flood{Rule: r, Text: floodText(r, cells, &total), Spreads: slices.ContainsFunc(cells, isNew)}
		}
	}
	if !slices.ContainsFunc(parts, func(t tallies) bool { return t == nil }) {
		h.complete = now
	}
	err := s.setFloodAlarms(ctx, at, floods)
	if len(edits) > 0 && err == nil { // never store a flood, which suppresses device alarms, without its own alarm
		_, err = s.Group.Define(ctx, system.NodeIn(s.tenant), edits...)
	}
	for shard, part := range parts {
		if len(edits) == 0 && slices.ContainsFunc(rules, func(r *alarmrule.Rule) bool { return part[r.Name] != nil && part[r.Name].Due > 0 }) {
			raiseErr := raiseMethod.Do(ctx, s, raiseArgs{owner.In(ids.Shard(shard)), b.version, known.Add(-floodGrace)})
			err = cmp.Or(err, raiseErr)
		}
	}
	return err
}

// gatherCells asks all shards for the number of silent devices in each radio cell, in order to detect mass
// outages. If some cells have enough silent devices for such an outage, it asks again to get the total number
// of devices in those cells.
func (s *Service) gatherCells(ctx context.Context, b *book, rules []*alarmrule.Rule) []tallies {
	if len(rules) == 0 {
		return nil
	}
	a := countArgs{Cells: []string{alarmrule.WholeScope}}
	parts := s.gatherCounts(ctx, a, 0)
	for _, r := range rules {
		total, _ := sum(parts, r.Name, b.rules[r.Name].Revision)
		for cell, n := range total.Missing {
			if r.IsFlood(n, n) && cell != alarmrule.WholeScope {
				a.Cells = append(a.Cells, cell)
			}
		}
	}
	if len(a.Cells) > 1 {
		return s.gatherCounts(ctx, a, 0)
	}
	return parts
}

// nextFloods computes the new value of r.Flooded from the current counts of silent devices. The result maps
// each radio cell with a mass outage to the outage's end time, which is zero while it lasts. An ended outage
// is dropped after alarmrule.MaxDuration, because no alarm can depend on an older end time.
func nextFloods(r *alarmrule.Rule, total *tally, now time.Time) map[string]time.Time {
	ends := map[string]time.Time{}
	for _, cell := range slices.Sorted(maps.Keys(total.Expected)) {
		if r.IsFlood(total.Missing[cell], total.Expected[cell]) && len(ends) < maxFlooded {
			ends[cell] = time.Time{}
		}
	}
	for cell, end := range r.Flooded {
		if end.IsZero() {
			end = now
		}
		if _, lasts := ends[cell]; !lasts && r.Floods() && now.Sub(end) < time.Duration(alarmrule.MaxDuration) && len(ends) < maxFlooded {
			ends[cell] = end
		}
	}
	return ends
}

// floodText returns the text of the alarm that a rule raises for a mass outage. The text names the radio
// cells with the most silent devices.
func floodText(r *alarmrule.Rule, cells []string, total *tally) string {
	slices.SortStableFunc(cells, func(a, b string) int { return total.Missing[b] - total.Missing[a] })
	var named []string
	for _, cell := range cells[:min(len(cells), maxNamedCells)] {
		where := fmt.Sprintf("in radio cell %.40s", cell)
		if cell == alarmrule.WholeScope {
			where = "that the rule covers"
		}
		named = append(named, fmt.Sprintf("%d of the %d devices %s", total.Missing[cell], total.Expected[cell], where))
	}
	if more := len(cells) - len(named); more > 0 {
		named = append(named, fmt.Sprintf("and most devices in %d more radio cells", more))
	}
	return r.Name + ": Many devices went silent at the same time: " + strings.Join(named, ", ") + "."
}

// setFloodAlarms raises or updates one alarm for each rule in floods, the rules that currently detect a mass
// outage of devices. It clears the mass outage alarms of all other rules. The alarms are on the tenant's
// connector device, the inventory entry that represents the server.
func (s *Service) setFloodAlarms(ctx context.Context, at owner.Here, floods map[string]alarmrule.Flood) error {
	connector := s.env.Key.Connector(s.tenant)
	now := time.Now()
	open, err := openAlarms(s.env, s.tenant, connector)
	byRule := map[string]*series.Alarm{}
	for name := range floods {
		byRule[name] = nil
	}
	for _, a := range open {
		if name, isFlood := strings.CutPrefix(a.Type, alarmrule.FloodPrefix); isFlood {
			byRule[name] = a
		}
	}
	for name, a := range byRule {
		if c, changes := floods[name].Change(now, name, a); changes && err == nil {
			err = s.Data.In(s.tenant).Record(ctx, at, connector, func(now time.Time, r *history.Recorder, b *wire.Batch) error { return r.ApplyRule(now, &c, b) })
		}
	}
	return err
}

// dueDevice is a silent device whose alarm is held back until it is known whether the device is part of a
// mass outage. The field since is the time at which the device's silence became too long, in Unix
// nanoseconds.
type dueDevice struct {
	id    ids.Endpoint
	since int64
}

type raiseArgs struct {
	owner.InShard
	Version     uint64    `json:"version"` // the version of the rule snapshot that contains the floods
	FloodsKnown time.Time `json:"floodsKnown"`
}

var raiseMethod = owner.NewVoid("raiseSilence", owner.Again, func(s *Service, _ context.Context, at owner.Here, a *raiseArgs) error {
	s.shards[at.Shard()].decided.Store(s.tenant, a)
	s.sweeper.Wake(at.Shard())
	return nil
})

// raiseDeferredAlarms raises the alarms of silent devices that were held back until the check for a mass outage had
// counted them. It makes each such device in the shard evaluate its rules again, and a device that is not
// part of an outage then raises its alarm. The shard's periodic scan of its devices calls raiseDeferredAlarms.
func (s *shardState) raiseDeferredAlarms(ctx context.Context, at owner.Here) error {
	for key, value := range s.decided.Range {
		s.decided.Delete(key)
		tenant := key.(string)
		a := value.(*raiseArgs)
		next := *s.last()
		var ready []ids.Endpoint
		var waiting []dueDevice
		for _, d := range next.due[tenant] {
			if d.since <= a.FloodsKnown.UnixNano() {
				ready = append(ready, d.id)
			} else {
				waiting = append(waiting, d)
			}
		}
		if len(ready) == 0 || next.library.of(tenant).version != a.Version {
			continue
		}
		if err := reviewAll(ctx, at, ready, endpoint.ReviewRules{FloodsKnown: a.FloodsKnown}); err != nil {
			return err
		}
		next.due = maps.Clone(next.due)
		next.due[tenant] = waiting
		s.swept.Store(&next)
	}
	return nil
}
