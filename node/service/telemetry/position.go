package telemetry

import (
	"cmp"
	"strconv"
	"strings"

	"dormouse/codec/series"
	"dormouse/node/api"
)

// position determines the order of a measurement, event or alarm in a list. It consists of a key (time,
// device and sequence number) and a tie-breaker, so that no two items of a list have the same position.
//
// The key alone is not unique, because alarms are listed by the time at which they were last raised, and
// lifecycle events, such as registrations, are numbered separately from other events.
type position struct {
	series.Key
	// tie orders items that have the same key. It is 0 for a measurement, and for a cursor that points
	// after all items with its key.
	tie int64
}

// compare orders two list positions by time, then by device, sequence number and tie-breaker. If revert is
// true, the order is reversed, so that the newest item comes first.
func compare(a, b position, revert bool) int {
	c := compareKeys(a.Key, b.Key, revert)
	if c != 0 || a.tie == 0 || b.tie == 0 {
		return c
	}
	if revert {
		return cmp.Compare(b.tie, a.tie)
	}
	return cmp.Compare(a.tie, b.tie)
}

// compareKeys is like compare for items whose keys are unique.
func compareKeys(a, b series.Key, revert bool) int {
	if revert {
		a, b = b, a
	}
	switch {
	case a.Time != b.Time:
		return cmp.Compare(a.Time, b.Time)
	case a.Device != b.Device:
		return cmp.Compare(a.Device, b.Device)
	}
	return cmp.Compare(a.N, b.N)
}

// lifeTie is the tie-breaker (position.tie) that orders lifecycle events, such as registrations and
// bootstraps, among list items with the same key.
const lifeTie = 1

// tieOf returns the tie-breaker (position.tie) that orders the event or alarm with the given ID among list
// items with the same key.
func tieOf(id series.Key) int64 { return lifeTie + 1 + id.Time }

// alarmPosition returns the list position of an alarm. The position does not change when the alarm is
// cleared or reopened.
func alarmPosition(a *series.Alarm) position {
	return position{series.Key{Device: a.First.Device, Time: a.Time, N: a.First.N}, tieOf(a.First)}
}

// position returns the list position of an event or alarm that a shard has returned.
func (r *report) position() position {
	at, _ := series.ParseID(r.At)
	if id, ok := series.ParseID(r.ID); ok {
		return position{at, tieOf(id)}
	}
	return position{at, lifeTie}
}

// cursorBetween returns the pagination cursor between two events or alarms: the last item of one page and the
// first item of the next. The cursor is the key of the last item. A tie-breaker is appended only if both
// items have the same key.
func cursorBetween(last, next *report) string {
	if last.At != next.At {
		return last.At
	}
	return last.At + "." + strconv.FormatInt(last.position().tie, 10)
}

// parseCursor splits a cursor from cursorBetween into the key of the previous page's last item and the
// tie-breaker, which is 0 if absent.
func parseCursor(cursor string) (after string, tie int64, err error) {
	after, text, tied := strings.Cut(cursor, ".")
	if tied {
		tie, err = strconv.ParseInt(text, 10, 64)
	}
	if _, ok := series.ParseID(after); !ok || err != nil {
		return "", 0, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list.", cursor)
	}
	return after, tie, nil
}
