package endpoint

import (
	"cmp"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// moveCutoff gives the device's cut-off to the tenant to which the device moves, and notes the tenant that it leaves.
// That tenant keeps its own record, so that the erased data cannot return there either.
//
// If the new tenant has a later cut-off for the name, its erasure becomes unfinished again, so that it also erases the
// data that the device brings along. The caller must have obtained a confirmation for that.
func moveCutoff(e *Endpoint, now time.Time, from, to string, b *wire.Batch) error {
	device := e.id.Object()
	if !e.known && e.shard.Data().LatestCutoff(device) == 0 {
		return nil
	}
	old, oldErr := history.ReadCutoff(e.shard.state(), e.shard.ID, from, device)
	c, err := history.ReadCutoff(e.shard.state(), e.shard.ID, to, device)
	if err = cmp.Or(oldErr, err); err != nil {
		return err
	}
	c.Endpoint = cmp.Or(e.reg().Name, old.Endpoint, c.Endpoint)
	c.IsUnfinished = c.IsUnfinished || c.Until.After(old.Until)
	c.Inherit(e.shard.Env.RecordTime(now), from, &old)
	return e.shard.Data().PutCutoff(to, device, &c, b)
}

// lastMove returns when the device has last moved, or the zero time.
func lastMove(c *history.Cutoff) (last time.Time) {
	for _, former := range c.Former {
		last = timing.Max(last, former.Left)
	}
	return last
}
