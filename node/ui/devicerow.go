package ui

import (
	"fmt"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// deviceRow is a device in ready words.
type deviceRow struct {
	ID, Name, Endpoint, Address string
	Rhythm                      rhythmCell
	Strip                       strip
	Waiting                     string
	Signal, Battery, Firmware   string
	Low                         bool // the battery
}

// rhythmCell is what a device is, and since or until when.
type rhythmCell struct {
	State state
	Says  []phrase
}

// strip is when a device was heard, as paths: an hour takes 5 units.
type strip struct {
	Heard, Silent, Missed, Next string
	Means                       string // in words
}

// lowBattery is what is marked, in percent.
const lowBattery = 10

func rowOf(d *backend.FoundDevice, c words.Clock) deviceRow {
	r := deviceRow{
		ID: d.ID, Name: d.Name, Endpoint: d.Endpoint, Address: Root + "devices/" + d.ID, Firmware: d.Firmware,
		Rhythm: rhythmOf(d, c), Strip: stripOf(d, c.Now),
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
		r.Battery, r.Low = words.Number(*d.Battery)+" %", *d.Battery < lowBattery
	}
	return r
}

// rowsLeft are the devices that a browser shows and the list has no more at that place: one that
// was heard is the last of all again.
func (v *visit) rowsLeft(live *parts, now []deviceRow) (list []deviceRow) {
	there := map[string]bool{}
	for i := range now {
		there[now[i].ID] = true
	}
	for name := range live.shown {
		id, is := strings.CutPrefix(name, "state-")
		if !is || there[id] {
			continue
		}
		var r rhythm
		if v.get(platform.DeviceAddress(id, "rhythm"), nil, &r) != nil {
			continue // it is deleted, or its node away: what is shown stays
		}
		d := backend.FoundDevice{ID: id, State: r.State, Since: r.Since, AwakeUntil: r.AwakeUntil, Next: r.Next, LastContact: r.LastContact, Waiting: r.Waiting}
		for _, h := range r.Hours {
			if h.Heard {
				d.Hours += "1"
			} else {
				d.Hours += "0"
			}
		}
		list = append(list, rowOf(&d, v.clock))
	}
	return list
}

// rhythmOf says for each state what somebody wants to know first.
func rhythmOf(d *backend.FoundDevice, c words.Clock) rhythmCell {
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
	r := rhythmCell{State: deviceStates[d.State]}
	for _, p := range says {
		if !p.At.Zero() {
			r.Says = append(r.Says, p)
		}
	}
	if d.Refused != "" {
		r.Says = []phrase{{Before: "refused: " + refusalWords[d.Refused].title}}
	}
	return r
}

const (
	// hourWidth is that of an hour in a strip, hoursAhead how many are shown of those to come.
	hourWidth  = 5
	hoursAhead = 6
)

// stripOf draws the hours of a day, and where the next check-in is expected.
func stripOf(d *backend.FoundDevice, now time.Time) strip {
	var heard, silent strings.Builder
	count, missed := 0, -1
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
	s := strip{Heard: heard.String(), Silent: silent.String()}
	if len(d.Hours) == 0 {
		return s
	}
	s.Means = fmt.Sprintf("Heard in %d of the last %d hours", count, len(d.Hours))
	if missed >= 0 && d.Hours[missed] != '1' {
		s.Missed = fmt.Sprintf("M%d.75 .75h2.5v10.5h-2.5z", missed*hourWidth)
	}
	ahead := hoursBetween(now, d.Next)
	if expected := d.State == "asleep" || d.State == "awake"; expected && d.Next.After(now) && ahead < hoursAhead {
		s.Next = fmt.Sprintf("M%d.5 .5h3v11h-3z", len(d.Hours)*hourWidth+2+ahead*hourWidth)
	}
	return s
}

// hoursBetween counts the hours of the clock that began between two times.
func hoursBetween(from, to time.Time) int {
	return int(to.Truncate(time.Hour).Sub(from.Truncate(time.Hour)) / time.Hour)
}
