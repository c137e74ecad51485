package ui

import (
	"fmt"
	"strings"
	"time"

	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// deviceRow is a device as a list shows it.
type deviceRow struct {
	ID, Name, Endpoint, Address string
	Rhythm                      stateCell
	Alarm                       alarmMark
	HasLeftPage                 bool // only its Cells are kept up to date
	Strip                       checkInStrip
	Waiting                     string
	Signal, Battery             string
	BatteryLow                  bool
	Cells                       []deviceCell // after the name
}

// stateCell is the state of a device in a list, with since or until when it holds.
type stateCell struct {
	State state
	Says  []phrase
}

// checkInStrip draws in which of the last hours a device was heard, as SVG paths.
type checkInStrip struct {
	Heard, Silent, Missed, Next string
	Means                       string // the same as text, for screen readers
}

// lowBattery is the level in percent below which a battery is marked.
const lowBattery = 10

// newDeviceRow formats a device of a search result for the list.
func newDeviceRow(d *backend.FoundDevice, c words.Clock) deviceRow {
	r := deviceRow{
		ID: d.ID, Name: d.Name, Endpoint: d.Endpoint, Address: Root + "devices/" + d.ID,
		Rhythm: newStateCell(d, c), Strip: newCheckInStrip(d, c.Now),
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
		r.Battery, r.BatteryLow = words.Number(*d.Battery)+" %", *d.Battery < lowBattery
	}
	return r
}

// rhythmColumns are those that rowsThatLeftThePage keeps up to date.
var rhythmColumns = mustParseColumns("state,next,waiting")

// rowsThatLeftThePage returns fresh rows for the devices that the browser still shows but that have
// left this page of the list. For example, a device moves to the end when it checks in.
func (v *visit) rowsThatLeftThePage(live *pageStream, current []deviceRow) (list []deviceRow) {
	onPage := map[string]bool{}
	for i := range current {
		onPage[current[i].ID] = true
	}
	for name := range live.initial {
		id, is := strings.CutPrefix(name, "state-")
		if !is || onPage[id] {
			continue
		}
		r, err := v.rhythm(id)
		if err != nil {
			continue // the device is deleted or its node is down: the browser keeps the old row
		}
		d := backend.FoundDevice{ID: id, State: r.State, Since: r.Since, AwakeUntil: r.AwakeUntil, Next: r.Next, LastContact: r.LastContact, Waiting: r.Waiting}
		for _, h := range r.Hours {
			if h.Heard {
				d.Hours += "1"
			} else {
				d.Hours += "0"
			}
		}
		row := newDeviceRow(&d, v.clock)
		row.HasLeftPage = true
		for _, c := range rhythmColumns {
			cell, _ := newDeviceCell(c, &d, &row, v.clock)
			row.Cells = append(row.Cells, cell)
		}
		list = append(list, row)
	}
	return list
}

// newStateCell shows a device's state with the time that matters most in that state.
func newStateCell(d *backend.FoundDevice, c words.Clock) stateCell {
	since, heard, next := c.Moment(d.Since), c.Moment(d.LastContact), c.Moment(d.Next)
	var says []phrase
	switch d.State {
	case "late":
		says = []phrase{{"since ", since, asTime, ", "}, {"", since, asSince, ""}}
	case "lost":
		says = []phrase{{"last heard ", heard, asTime, ""}}
	case "awake":
		says = []phrase{{"for another ", c.Moment(d.AwakeUntil), asLeft, ""}}
	case "alwaysOn":
		says = []phrase{{"heard ", heard, asSince, ""}}
	case "asleep":
		says = []phrase{{"next about ", next, asTime, ""}}
		if next.Zero() {
			says = []phrase{{"heard ", heard, asTime, ""}}
		}
	case "neverSeen":
		says = []phrase{{"registered ", since, asTime, ""}}
	default:
		says = []phrase{{"since ", since, asTime, ""}}
	}
	r := stateCell{State: deviceStates[d.State]}
	for _, p := range says {
		if !p.At.Zero() {
			r.Says = append(r.Says, p)
		}
	}
	if d.Refused != "" {
		r.Says = []phrase{{Before: "refused: " + refusalTexts[d.Refused].title}}
	}
	if d.Refused != "" && d.State == "asleep" || d.Refused == "revoked" && isInTime(d.State) {
		r.State, r.Says = refusedState, []phrase{{Before: refusalTexts[d.Refused].title}}
	}
	return r
}

const (
	// hourWidth is the width of an hour in a strip.
	hourWidth = 5
	// hoursAhead is how many future hours a strip shows.
	hoursAhead = 6
)

// newCheckInStrip draws the hours in which a device was heard, a missed check-in, and the next
// expected one.
func newCheckInStrip(d *backend.FoundDevice, now time.Time) checkInStrip {
	var heard, silent strings.Builder
	count, missed := 0, -1 // missed is the index of the hour in which the device became late
	if d.State == "late" {
		missed = len(d.Hours) - 1 - hoursBetween(d.Since, now)
	}
	for i, h := range d.Hours {
		switch {
		case h == '1':
			fmt.Fprintf(&heard, "M%d 0h4v12h-4z", i*hourWidth)
			count++
		case i != missed:
			fmt.Fprintf(&silent, "M%d 5h4v2h-4z", i*hourWidth)
		}
	}
	s := checkInStrip{Heard: heard.String(), Silent: silent.String()}
	if len(d.Hours) == 0 {
		return s
	}
	s.Means = fmt.Sprintf("The device sent messages in %d of the last %d hours", count, len(d.Hours))
	if missed >= 0 && d.Hours[missed] != '1' {
		s.Missed = fmt.Sprintf("M%d.75 .75h2.5v10.5h-2.5z", missed*hourWidth)
	}
	ahead := hoursBetween(now, d.Next)
	if expected := d.State == "asleep" || d.State == "awake"; expected && d.Next.After(now) && ahead < hoursAhead {
		s.Next = fmt.Sprintf("M%d.5 .5h3v11h-3z", len(d.Hours)*hourWidth+2+ahead*hourWidth)
	}
	return s
}

// hoursBetween counts how often a new clock hour began between two times.
func hoursBetween(from, to time.Time) int {
	return int(to.Truncate(time.Hour).Sub(from.Truncate(time.Hour)) / time.Hour)
}
