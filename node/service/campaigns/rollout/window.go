package rollout

import (
	"cmp"
	"regexp"
	"strconv"
	"sync"
	"time"

	"dormouse/actors/campaign"
	"dormouse/node/api"
)

func (w *Window) check() error {
	if w == nil {
		return nil
	}
	from, fromOK := parseClock(w.From)
	to, toOK := parseClock(w.To)
	switch {
	case !fromOK || from == day:
		return invalid("window.from", "must be a time of day from 00:00 to 23:59, but is %.40q", w.From)
	case !toOK:
		return invalid("window.to", "must be a time of day from 00:00 to 24:00, but is %.40q", w.To)
	case from == to:
		return invalid("window", "must start and end at different times; to allow the whole day, omit the window")
	case findZone(w.Zone) == nil:
		return invalid("window.zone", "must be a time zone such as Europe/Berlin, UTC or +05:45, but is %.40q", w.Zone)
	}
	return checkChoice("window.covers", w.Covers, CoversInstall, CoversAll)
}

// parseClock parses a time of day from "00:00" to "24:00", and returns the time since midnight.
func parseClock(text string) (sinceMidnight time.Duration, ok bool) {
	if text == "24:00" {
		return day, true
	}
	t, err := time.Parse("15:04", text)
	return clockOf(t), err == nil
}

// clockOf returns the wall-clock time of t in its own time zone, as a duration since midnight.
func clockOf(t time.Time) time.Duration {
	h, m, s := t.Clock()
	return time.Duration(h*3600+m*60+s)*time.Second + time.Duration(t.Nanosecond())
}

// Wait returns how long the device must wait until the campaign's maintenance window opens, or 0 if the
// window is open. A nil window is always open. The window is treated as closing early by
// campaign.PermitLifetime, so that a device's permission to update always expires before the window really
// ends.
func (w *Window) Wait(now time.Time, f *Facts) time.Duration {
	if w == nil {
		return 0
	}
	return w.hoursOf(f).wait(now)
}

// hours is a daily maintenance window in a specific time zone.
type hours struct {
	from, to time.Duration // since midnight
	zone     *time.Location
}

// hoursOf returns the maintenance window in the device's local time. It uses the device's time zone if
// that is known, otherwise the device's UTC offset, and otherwise the window's own zone.
func (w *Window) hoursOf(f *Facts) hours {
	from, _ := parseClock(w.From) // Window.check has validated both times
	to, _ := parseClock(w.To)
	return hours{from, to, cmp.Or(findZone(f.Zone), findZone(f.Offset), findZone(w.Zone), time.UTC)}
}

func (h hours) contain(t time.Time) bool {
	clock := clockOf(t.In(h.zone))
	if h.from < h.to {
		return clock >= h.from && clock < h.to
	}
	return clock >= h.from || clock < h.to
}

// wait returns the time from now until the window is open, or 0 if it is open. It follows wall-clock
// time: an hour that a daylight saving change skips is not in the window, and an hour that is repeated
// is in the window twice.
func (h hours) wait(now time.Time) time.Duration {
	t := now.In(h.zone)
	for !h.contain(t) || !h.contain(t.Add(campaign.PermitLifetime)) {
		opens := t.Add(day - (clockOf(t)-h.from+day)%day)
		if _, change := t.ZoneBounds(); change.After(t) && change.Before(opens) {
			opens = change
		}
		t = opens
	}
	return t.Sub(now)
}

var (
	// offsetForm matches a UTC offset in the forms that devices report: +02:00, +0200, UTC+2, GMT-3:30
	// or Z.
	offsetForm = regexp.MustCompile(`^\s*(?i:Z|(?:UTC|GMT)?\s*([+-])(\d\d?)(?::?([0-5]\d))?)\s*$`)
	zoneName   = regexp.MustCompile(`^[A-Z][\w+-]{1,30}(?:/[A-Z][\w+-]{1,30}){0,2}$`)
	// loadedZones caches the time zones that were loaded by name. Its size is limited by the time zone
	// database, which has about 600 zones.
	loadedZones sync.Map
)

// maxOffset is the largest offset from UTC that any time zone has.
const maxOffset = 14 * time.Hour

// findZone returns the time zone for an IANA name or a UTC offset. It returns nil if the text is
// neither.
func findZone(text string) *time.Location {
	if zone, found := loadedZones.Load(text); found {
		return zone.(*time.Location)
	}
	if parts := offsetForm.FindStringSubmatch(text); parts != nil {
		hours, _ := strconv.Atoi(parts[1] + parts[2]) // 0 if the text has no digits
		minutes, _ := strconv.Atoi(parts[1] + parts[3])
		if offset := time.Duration(hours*60+minutes) * time.Minute; offset.Abs() <= maxOffset {
			return time.FixedZone(text, int(offset/time.Second))
		}
		return nil
	}
	if !zoneName.MatchString(text) {
		return nil
	}
	zone, err := api.LoadZone(text)
	if err != nil {
		return nil
	}
	loadedZones.Store(text, zone)
	return zone
}
