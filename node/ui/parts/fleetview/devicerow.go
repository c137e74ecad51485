package fleetview

import (
	"fmt"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// DeviceRow is a device as a list shows it.
type DeviceRow struct {
	ID, Name, Endpoint, Address string
	Matched                     []string // the values of the attributes by which a search has found the device
	Rhythm                      StateCell
	Alarm                       AlarmMark
	HasLeftPage                 bool // the device no longer belongs on this page; only its Cells are updated
	Strip                       checkInStrip
	Waiting                     string
	Signal, Battery             string
	BatteryLow                  bool
	Cells                       []Cell // the cells that follow the device's name
}

// StateCell is the state of a device in a list, with a time such as when the state began or will end.
type StateCell struct {
	State web.Look
	Says  []web.Phrase
}

// checkInStrip holds the SVG paths that show in which of the recent hours a device sent messages.
type checkInStrip struct {
	Heard, Silent, Missed, Next string
	Means                       string // a text alternative for screen readers
}

// lowBattery is the level in percent below which a battery is marked.
const lowBattery = 10

// NewDeviceRow formats a device of a search result for the list.
func NewDeviceRow(d *api.FoundDevice, c words.Clock) DeviceRow {
	r := DeviceRow{
		ID: d.ID, Name: d.Name, Endpoint: d.Endpoint, Address: web.Root + "devices/" + d.ID,
		Rhythm: NewStateCell(d, c), Strip: newCheckInStrip(d, c.Now),
	}
	if d.Name == d.Endpoint {
		r.Endpoint = ""
	}
	if d.Waiting > 0 {
		r.Waiting = words.Number(d.Waiting)
	}
	if d.Signal != nil {
		r.Signal = words.Number(*d.Signal) + " dBm"
	}
	if d.Battery != nil {
		r.Battery = words.Number(*d.Battery) + " %"
		r.BatteryLow = *d.Battery < lowBattery
	}
	return r
}

// NewStateCell shows a device's state with the time that matters most in that state.
func NewStateCell(d *api.FoundDevice, c words.Clock) StateCell {
	if !d.ReplacedAt.IsZero() {
		return StateCell{State: web.ReplacedLook, Says: []web.Phrase{{Before: "since ", At: c.Moment(d.ReplacedAt), As: web.AsTime}}}
	}
	since := c.Moment(d.Since)
	heard := c.Moment(d.LastContact)
	next := c.Moment(d.Next)
	var says []web.Phrase
	switch d.State {
	case "late":
		says = []web.Phrase{
			{Before: "since ", At: since, As: web.AsTime, After: ", "}, {Before: "", At: since, As: web.AsSince},
		}
	case "lost", "notResponding":
		says = []web.Phrase{{Before: "last heard ", At: heard, As: web.AsTime}}
	case "awake":
		says = []web.Phrase{{Before: "for another ", At: c.Moment(d.AwakeUntil), As: web.AsLeft}}
	case "alwaysOn":
		says = []web.Phrase{{Before: "heard ", At: heard, As: web.AsSince}}
	case "asleep":
		says = []web.Phrase{{Before: "next about ", At: next, As: web.AsTime}}
		if next.Zero() {
			says = []web.Phrase{{Before: "heard ", At: heard, As: web.AsTime}}
		}
	case "neverSeen":
		says = []web.Phrase{{Before: "added ", At: since, As: web.AsTime}}
	default:
		says = []web.Phrase{{Before: "since ", At: since, As: web.AsTime}}
	}
	r := StateCell{State: web.DeviceLooks[d.State]}
	for _, p := range says {
		if !p.At.Zero() {
			r.Says = append(r.Says, p)
		}
	}
	if d.Refused != "" {
		r.Says = []web.Phrase{{Before: "rejected: " + view.RejectionCauses[d.Refused].Title}}
	}
	if d.Refused != "" && d.State == "asleep" || d.Refused == "revoked" && web.IsInTime(d.State) {
		r.State = web.RefusedLook
		r.Says = []web.Phrase{{Before: view.RejectionCauses[d.Refused].Title}}
	}
	return r
}

const (
	// hourWidth is the width of an hour in a strip.
	hourWidth = 5
	// hoursAhead is how many future hours a strip shows.
	hoursAhead = 6
)

// newCheckInStrip draws the hours in which a device sent messages, a missed check-in, and the next expected
// check-in.
func newCheckInStrip(d *api.FoundDevice, now time.Time) checkInStrip {
	missed := -1 // missed is the index of the hour in which the device became late
	if d.State == "late" {
		missed = len(d.Hours) - 1 - hoursBetween(d.Since, now)
	}
	s := checkInStrip{
		Heard:  hourRuns(len(d.Hours), func(i int) bool { return d.Hours[i] == '1' }),
		Silent: hourRuns(len(d.Hours), func(i int) bool { return d.Hours[i] != '1' && i != missed }),
	}
	if len(d.Hours) == 0 {
		return s
	}
	s.Means = fmt.Sprintf("The device sent messages in %d of the last %d hours", strings.Count(d.Hours, "1"), len(d.Hours))
	if missed >= 0 && missed < len(d.Hours) && d.Hours[missed] != '1' {
		s.Missed = fmt.Sprintf("M%d.75 .75h2.5v10.5h-2.5z", missed*hourWidth)
	}
	ahead := hoursBetween(now, d.Next)
	if expected := d.State == "asleep" || d.State == "awake"; expected && d.Next.After(now) && ahead < hoursAhead {
		s.Next = fmt.Sprintf("M%d.5 .5h3v11h-3z", len(d.Hours)*hourWidth+2+ahead*hourWidth)
	}
	return s
}

// hourRuns returns an SVG path with one line for each run of marked hours. The stylesheet's dashes divide it into hours.
func hourRuns(hours int, isMarked func(hour int) bool) string {
	var path strings.Builder
	for start := 0; start < hours; {
		end := start
		for end < hours && isMarked(end) {
			end++
		}
		if end > start {
			fmt.Fprintf(&path, "M%d 6H%d", start*hourWidth, end*hourWidth-1)
		}
		start = end + 1
	}
	return path.String()
}

// hoursBetween counts how often a new clock hour began between two times.
func hoursBetween(from, to time.Time) int {
	return int(to.Truncate(time.Hour).Sub(from.Truncate(time.Hour)) / time.Hour)
}

// Cell is a cell of the device list.
type Cell struct {
	ID       string // the ID of the cell's live part
	Class    string
	Label    string // the column's title, for narrow screens
	Template string
	Of       any
}
