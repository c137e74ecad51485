package campaign

import (
	"cmp"
	"regexp"
	"strconv"
	"sync"
	"time"

	"dormouse/internal/participant"
	"dormouse/node/backend"
)

func (w *Window) check() error {
	if w == nil {
		return nil
	}
	from, fromOK := parseClock(w.From)
	to, toOK := parseClock(w.To)
	switch {
	case !fromOK || from == day:
		return invalid("window.from", "expected a time of day from 00:00 to 23:59, found %.40q", w.From)
	case !toOK:
		return invalid("window.to", "expected a time of day from 00:00 to 24:00, found %.40q", w.To)
	case from == to:
		return invalid("window", "from and to are the same; leave the window out for the whole day")
	case findZone(w.Zone) == nil:
		return invalid("window.zone", "expected a time zone such as Europe/Berlin, UTC or +05:45, found %.40q", w.Zone)
	}
	return checkChoice("window.covers", w.Covers, CoversInstall, CoversAll)
}

// parseClock reads a time of day, up to 24:00.
func parseClock(text string) (sinceMidnight time.Duration, ok bool) {
	if text == "24:00" {
		return day, true
	}
	t, err := time.Parse("15:04", text)
	return clockOf(t), err == nil
}

// clockOf returns what the clocks of t's zone show.
func clockOf(t time.Time) time.Duration {
	h, m, s := t.Clock()
	return time.Duration(h*3600+m*60+s)*time.Second + time.Duration(t.Nanosecond())
}

// Wait returns how long a device must wait for the window, or 0 inside it. A nil window is always
// open. The window closes participant.PermitLifetime early, so that no permit outlasts it.
func (w *Window) Wait(now time.Time, f *Facts) time.Duration {
	if w == nil {
		return 0
	}
	return w.hoursOf(f).wait(now)
}

// hours are a window on the clocks of one zone.
type hours struct {
	from, to time.Duration // since midnight
	zone     *time.Location
}

// hoursOf takes the device's zone, else its offset, else the window's zone.
func (w *Window) hoursOf(f *Facts) hours {
	from, _ := parseClock(w.From) // check has read both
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

// wait goes by what the clocks show. So an hour that they skip is not in the window, and one that
// they repeat is in it twice.
func (h hours) wait(now time.Time) time.Duration {
	t := now.In(h.zone)
	for !h.contain(t) || !h.contain(t.Add(participant.PermitLifetime)) {
		opens := t.Add(day - (clockOf(t)-h.from+day)%day)
		if _, change := t.ZoneBounds(); change.After(t) && change.Before(opens) {
			opens = change
		}
		t = opens
	}
	return t.Sub(now)
}

var (
	// offsetForm is an offset from UTC as devices write it: +02:00, +0200, UTC+2, GMT-3:30, Z.
	offsetForm = regexp.MustCompile(`^\s*(?i:Z|(?:UTC|GMT)?\s*([+-])(\d\d?)(?::?([0-5]\d))?)\s*$`)
	zoneName   = regexp.MustCompile(`^[A-Z][\w+-]{1,30}(?:/[A-Z][\w+-]{1,30}){0,2}$`)
	// loadedZones has the zones that were found by name. The database has some 600.
	loadedZones sync.Map
)

// maxOffset is how far from UTC clocks are at most.
const maxOffset = 14 * time.Hour

// findZone returns the zone with an IANA name or an offset, or nil for any other text.
func findZone(text string) *time.Location {
	if zone, found := loadedZones.Load(text); found {
		return zone.(*time.Location)
	}
	if parts := offsetForm.FindStringSubmatch(text); parts != nil {
		hours, _ := strconv.Atoi(parts[1] + parts[2]) // 0 for none
		minutes, _ := strconv.Atoi(parts[1] + parts[3])
		if offset := time.Duration(hours*60+minutes) * time.Minute; offset.Abs() <= maxOffset {
			return time.FixedZone(text, int(offset/time.Second))
		}
		return nil
	}
	if !zoneName.MatchString(text) {
		return nil
	}
	zone, err := backend.LoadZone(text)
	if err != nil {
		return nil
	}
	loadedZones.Store(text, zone)
	return zone
}
