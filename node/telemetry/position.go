package telemetry

import (
	"cmp"
	"strconv"
	"strings"

	"dormouse/codec/series"
	"dormouse/node/backend"
)

// position is the place of an item in a list. No two items of a list have the same one.
//
// The key alone does not do that: alarms are listed by the time at which they were last
// raised, and events in the lives of devices are numbered apart from other events.
type position struct {
	series.Key
	// tie orders items with the same key. It is 0 for a measurement, and in a cursor that
	// stands behind all items of its key.
	tie int64
}

// compare orders the positions of all devices by their time, the newest first with revert.
func compare(a, b position, revert bool) int {
	c := cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Device, b.Device), cmp.Compare(a.N, b.N))
	if c == 0 && a.tie != 0 && b.tie != 0 {
		c = cmp.Compare(a.tie, b.tie)
	}
	if revert {
		return -c
	}
	return c
}

// lifeTie is the tie of an event in the life of a device.
const lifeTie = 1

// tieOf is the tie of the event or alarm with an ID.
func tieOf(id series.Key) int64 { return lifeTie + 1 + id.Time }

// alarmPosition stays the same when the alarm is cleared or opened again.
func alarmPosition(a *series.Alarm) position {
	return position{series.Key{Device: a.First.Device, Time: a.Time, N: a.First.N}, tieOf(a.First)}
}

// position is the place of a report that a shard has sent.
func (r *report) position() position {
	at, _ := series.ParseID(r.At)
	if id, ok := series.ParseID(r.ID); ok {
		return position{at, tieOf(id)}
	}
	return position{at, lifeTie}
}

// cursorBetween is the cursor of the page that follows last and begins with next. It has a
// tie only where it needs one, because nodes of the second release read none.
func cursorBetween(last, next *report) string {
	if last.At != next.At {
		return last.At
	}
	return last.At + "." + strconv.FormatInt(last.position().tie, 10)
}

// parseCursor reads what cursorBetween made.
func parseCursor(cursor string) (after string, tie int64, err error) {
	after, text, tied := strings.Cut(cursor, ".")
	if tied {
		tie, err = strconv.ParseInt(text, 10, 64)
	}
	if _, ok := series.ParseID(after); !ok || err != nil {
		return "", 0, backend.Refuse(backend.ErrBadRequest, "The cursor %q is not valid for this list.", cursor)
	}
	return after, tie, nil
}
