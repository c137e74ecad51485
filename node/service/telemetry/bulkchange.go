package telemetry

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// UpdateAlarms sets the status of all alarms that match the filter, and returns the number of changed alarms. The number
// omits a change whose confirmation was lost with a shard's leader. The method implements api.Telemetry.
func (s *Service) UpdateAlarms(ctx context.Context, f api.AlarmFilter, to series.Status) (changed int64, err error) {
	defer s.forgetAlarmCounts(s.tenant)
	c := bulkChange{service: s, change: func(id string, condition *reportArgs) error {
		return changeAlarm.Do(ctx, s, alarmArgs{keyArgs: keyArgs{id}, Status: to, If: condition})
	}}
	// Alarms that already have the status are left out, so that a repeated request continues where the last one ended.
	open, found := needingChange(f, to, series.Active, series.Acknowledged)
	if found {
		err = c.applyToAlarms(ctx, open)
	}
	cleared, found := needingChange(f, to, series.Cleared)
	if found && err == nil {
		err = c.reopen(ctx, cleared)
	}
	return c.changed.Load(), cmp.Or(err, c.result())
}

// needingChange narrows a filter to those of the given statuses that it matches and that differ from the target
// status. The result found is false if no status is left.
func needingChange(f api.AlarmFilter, target series.Status, statuses ...series.Status) (narrowed api.AlarmFilter, found bool) {
	narrowed = f
	narrowed.Statuses = slices.DeleteFunc(statuses, func(status series.Status) bool {
		return status == target || len(f.Statuses) > 0 && !slices.Contains(f.Statuses, status)
	})
	return narrowed, len(narrowed.Statuses) > 0
}

// DeleteAlarms deletes all alarms that match the filter. It implements api.Telemetry.
func (s *Service) DeleteAlarms(ctx context.Context, f api.AlarmFilter) error {
	defer s.forgetAlarmCounts(s.tenant)
	c := bulkChange{service: s, change: func(id string, condition *reportArgs) error {
		return changeAlarm.Do(ctx, s, alarmArgs{keyArgs: keyArgs{id}, Delete: true, If: condition})
	}}
	if err := c.applyToAlarms(ctx, f); err != nil {
		return err
	}
	return c.result()
}

// DeleteEvents deletes all events that match the filter. It implements api.Telemetry.
func (s *Service) DeleteEvents(ctx context.Context, f api.ReportFilter) error {
	c := bulkChange{service: s, change: func(id string, condition *reportArgs) error {
		return changeEvent.Do(ctx, s, changeArgs{keyArgs: keyArgs{id}, If: condition})
	}}
	if _, err := c.applyByPage(ctx, &f, reportArgs{}, eachAlone); err != nil {
		return err
	}
	return c.result()
}

// bulkChange applies one change to many alarms or events. It ignores an item that no longer exists or matches. If the
// change of an item is rejected, for example because an alarm cannot be reopened, it continues with the others, and the
// method result reports the rejection. Any other error stops the work.
type bulkChange struct {
	service *Service
	// change changes one item if it still meets the condition. The item may have changed since it was listed, and its ID
	// may even belong to a new item, so the shard must check the condition in the same turn as it writes.
	change func(id string, condition *reportArgs) error

	changed atomic.Int64

	mu       sync.Mutex
	rejected map[string]error // by the item's ID
}

// applyToAlarms changes every alarm that matches the filter from the start of the call to its end. The change must take
// the alarm out of the filter.
//
// The first pass runs from the newest alarm to the oldest, so it does not reach the alarms that are raised meanwhile.
// However, repeating an alarm makes it the newest, which moves it to the pages that this pass has finished. A second
// pass therefore runs in the direction in which alarms move. It tells repeated alarms from new ones by their creation
// time. That time comes from the clock of another node, which is why the first pass does not rely on it.
func (c *bulkChange) applyToAlarms(ctx context.Context, f api.AlarmFilter) error {
	began := time.Now()
	f.Revert = false
	pages, err := c.applyByPage(ctx, &f.ReportFilter, alarmsOf(f), eachAlone)
	if err != nil || pages == 1 {
		return err
	}
	f.Revert = true
	if f.Created.To.IsZero() || began.Before(f.Created.To) {
		f.Created.To = began
	}
	_, err = c.applyByPage(ctx, &f.ReportFilter, alarmsOf(f), eachAlone)
	return err
}

// applyByPage changes the items of one page, and then reads the next page. A request that is interrupted has therefore
// still made progress. The function divide forms the lists of items that must be changed in order. The result is the
// number of pages.
func (c *bulkChange) applyByPage(ctx context.Context, f *api.ReportFilter, a reportArgs, divide func([]series.Key) [][]series.Key) (pages int, err error) {
	if err := c.service.awaitTransfers(ctx, f.Sources...); err != nil {
		return 0, err
	}
	condition := a.matching(f)
	for p := (api.Page{Size: platform.MaxPageSize}); ; {
		all, _, err := c.service.list(ctx, f, p, a)
		if err != nil {
			return pages, err
		}
		pages++
		err = c.apply(ctx, divide(storedKeys(all[:min(len(all), p.Size)])), &condition)
		if err != nil || len(all) <= p.Size {
			return pages, err
		}
		p.Cursor = cursorBetween(&all[p.Size-1], &all[p.Size])
	}
}

// storedKeys returns the IDs of events or alarms as keys. It omits lifecycle events, such as registrations, because they
// cannot be changed.
func storedKeys(list []report) (found []series.Key) {
	for _, r := range list {
		if key, stored := series.ParseID(r.ID); stored {
			found = append(found, key)
		}
	}
	return found
}

// eachAlone lets all items be changed concurrently.
func eachAlone(items []series.Key) [][]series.Key { return slices.Collect(slices.Chunk(items, 1)) }

// eachSourceInOrder keeps the items of each source in their order.
func eachSourceInOrder(items []series.Key) [][]series.Key {
	bySource := map[ids.Object][]series.Key{}
	for _, key := range items {
		bySource[key.Device] = append(bySource[key.Device], key)
	}
	return slices.Collect(maps.Values(bySource))
}

// reopen changes the cleared alarms that match the filter. It changes the alarms of a source one at a time, newest first,
// because a source can have only one open alarm of each type.
func (c *bulkChange) reopen(ctx context.Context, f api.AlarmFilter) error {
	f.Revert = false
	_, err := c.applyByPage(ctx, &f.ReportFilter, alarmsOf(f), eachSourceInOrder)
	return err
}

// apply changes the items of each list in order. The items of a list must have the same source.
func (c *bulkChange) apply(ctx context.Context, lists [][]series.Key, condition *reportArgs) error {
	shardOf := func(list []series.Key) ids.Shard { return c.service.Env.Shards.OfObject(list[0].Device) }
	return owner.ChangeAll(ctx, c.service.Options.Door, lists, shardOf, func(list []series.Key) error {
		for _, key := range list {
			err := c.change(key.ID(), condition)
			switch {
			case err == nil:
				c.changed.Add(1)
			case errors.Is(err, api.ErrUnprocessable):
				c.reject(key.ID(), err)
			case !isNotFound(err):
				return err
			}
		}
		return nil
	})
}

func (c *bulkChange) reject(id string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rejected == nil {
		c.rejected = map[string]error{}
	}
	c.rejected[id] = err
}

// result returns the error for the rejected changes, or nil if there were none. The work must have finished.
func (c *bulkChange) result() error {
	if len(c.rejected) == 0 {
		return nil
	}
	example := slices.Min(slices.Collect(maps.Keys(c.rejected)))
	_, reason := api.Judge(c.rejected[example])
	return api.Refuse(api.ErrUnprocessable, "The request was applied to all matching items except %d. It was rejected for the ID %s: %s",
		len(c.rejected), example, reason)
}
