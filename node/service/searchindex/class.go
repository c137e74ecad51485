package searchindex

import (
	"math/bits"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/domain/checkin"
)

// Class counts the devices of a Table that have identical values in all attributes used for statistics (see
// Entry.Each, Entry.Groups and Entry.WorstAlarm). One of the devices represents them all.
type Class struct {
	Entry // the device that has been in its state the longest
	Count int64
}

// Classes speeds up device statistics by grouping the devices of one Table that have identical attributes
// (see [Class]). Adding a device costs one map lookup with a numeric key, whereas counting each of its text
// attributes would cost ten lookups. The zero value is empty and ready to use.
type Classes struct {
	List   []Class
	places map[classKey]int
	groups []ids.Object // buffer that Add reuses
}

type classKey struct {
	traits uint64          // offset of the shared card, desired state, state and rejection cause
	groups uint64          // hash of the group IDs
	alarm  series.Severity // severity of the most severe open alarm
}

// Add counts the device in the [Class] of devices that have the same attributes, and creates that Class if
// necessary.
func (c *Classes) Add(e *Entry) {
	key := classKey{traits: uint64(e.row.shared)<<24 | uint64(e.row.desired)<<16 | uint64(e.row.state)<<8 | uint64(e.row.refused), alarm: e.WorstAlarm()}
	c.groups = e.appendGroups(c.groups[:0])
	for _, g := range c.groups {
		key.groups = (key.groups + uint64(g)) * 0x9e3779b97f4a7c15
	}
	at, found := c.places[key]
	if !found {
		if c.places == nil {
			c.places = map[classKey]int{}
		}
		at = len(c.List)
		c.places[key] = at
		c.List = append(c.List, Class{Entry: *e})
	}
	class := &c.List[at]
	class.Count++
	if e.row.since < class.row.since {
		class.Entry = *e
	}
}

// Reset removes all classes, so that c can be reused for another table.
func (c *Classes) Reset() {
	c.List = c.List[:0]
	clear(c.places)
}

// State returns the device's connection state, as of the last time that the table's device statuses were
// refreshed.
func (e *Entry) State() checkin.State { return checkin.States[e.row.state] }

// WorstAlarm returns the highest severity among the device's open alarms, or 0 if it has none. The result is
// as of the last time that the table's device statuses were refreshed.
func (e *Entry) WorstAlarm() series.Severity {
	if e.row.alarms == 0 {
		return 0
	}
	return series.Critical + series.Severity(bits.TrailingZeros8(e.row.alarms))
}

// AlarmCounts returns the numbers of the device's open alarms by severity, the most severe first, as of the last
// time that the table's device statuses were refreshed. If exact is false, the device has more alarms than the table
// can count, and the caller must read them from the store.
func (e *Entry) AlarmCounts() (counts [4]int, exact bool) {
	for i := range counts {
		counts[i] = int(e.row.alarmCounts >> (4 * i) & maxAlarmCount)
	}
	return counts, !slices.Contains(counts[:], maxAlarmCount)
}

// Since returns the time at which the device entered its current State, or the zero time if that is
// unknown.
func (e *Entry) Since() time.Time { return fromSeconds(e.row.since) }

// Next returns the estimated time of the device's next check-in, or the zero time if there is no
// estimate.
func (e *Entry) Next() time.Time { return fromSeconds(e.row.next) }

// Waiting returns the number of the device's operations that have not ended.
func (e *Entry) Waiting() int64 { return int64(e.row.waiting) }

// Outlook returns the hours in which the device is expected to check in.
func (e *Entry) Outlook() checkin.Outlook { return e.row.outlook }

// IsUnread reports whether the server has yet to read the model and the firmware version of a device that has
// registered.
func (e *Entry) IsUnread() bool {
	return e.row.hasPendingReads && e.shared(sharedHardware) == "" && e.shared(sharedFirmware) == ""
}
