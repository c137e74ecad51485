package ui

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// rhythm is when a device was heard, and when it will be, as the API tells it.
type rhythm struct {
	State                                        string
	Since, LastContact, AwakeUntil, Next, LostAt time.Time
	Usual                                        int64 // seconds
	Regular                                      *bool // nil: too little is known
	Hours                                        []struct {
		From  time.Time
		Heard bool
	}
	Waiting int64
}

// standing is the state of a device in words, with the strip of its check-ins.
type standing struct {
	Rhythm  string // the state's name in the API
	State   state
	Says    phrase
	Below   phrase
	Beat    *heardDay  // nil where nothing is known
	First   *firstCall // what a device that was never seen must be told, else nil
	Refused *knock     // its last attempt, if that failed
}

// rhythm asks for that of a device.
func (v *visit) rhythm(d *device) (*rhythm, error) {
	r := &rhythm{}
	return r, v.get(platform.DeviceAddress(d.ID, "rhythm"), nil, r)
}

// standingOf puts it into words: the sentence that matters, and what follows from it.
func standingOf(r *rhythm, c words.Clock) standing {
	s := standing{Rhythm: r.State, State: deviceStates[r.State], Beat: heardOf(r, c)}
	waits := waitFor(r.Waiting)
	heard := c.Moment(r.LastContact)
	switch r.State {
	case "awake":
		s.Says = phrase{"Awake for another ", c.Moment(r.AwakeUntil), asLeft, ""}
		s.Below = phrase{"Heard ", heard, asSince, "." + waits}
	case "alwaysOn":
		s.Says = phrase{"Always on. Heard ", heard, asSince, ""}
		s.Below = phrase{After: trimmed(waits)}
	case "asleep":
		s.Says = phrase{"Asleep, next check-in about ", c.Moment(r.Next), asTime, ""}
		s.Below = phrase{"", c.Moment(r.Next), asSince, "." + waits}
		if r.Next.IsZero() {
			s.Says = phrase{Before: "Asleep. When it wakes is not known"}
			s.Below = phrase{"It comes without a rhythm. Heard ", heard, asSince, "." + waits}
		}
	case "late":
		s.Says = phrase{"Late since ", c.Moment(r.Since), asTime, ""}
		if r.Usual > 0 {
			s.Says.After = ". Usual: every " + words.Duration(time.Duration(r.Usual)*time.Second)
		}
		s.Below = phrase{"Heard ", heard, asSince, "." + waits}
	case "lost":
		s.Says = phrase{"Lost since ", c.Moment(r.Since), asTime, ""}
		s.Below = phrase{"Last heard ", heard, asSince, "." + waits}
	case "neverSeen":
		s.Says = phrase{Before: "Waiting for its first check-in"}
		s.Below = phrase{After: trimmed(waits)}
	case "suspended":
		s.Says = phrase{Before: "Suspended: it is refused until somebody resumes it"}
		if !r.LastContact.IsZero() {
			s.Below = phrase{"Heard ", heard, asSince, "." + waits}
		}
	case "signedOff":
		s.Says = phrase{"Signed off by itself, ", c.Moment(r.Since), asTime, ""}
		s.Below = phrase{Before: "It is back as soon as it registers.", After: waits}
	}
	return s
}

// refusedSince tells of an attempt of the device that failed after it was last heard.
func (v *visit) refusedSince(d *device, heard time.Time) *knock {
	var all backend.Refusals
	_ = v.get(platform.RefusalsPath, nil, &all) // the page is of use without them
	for _, r := range all.List {
		if r.Device == d.ID && r.Time.After(heard) {
			return new(v.knock(&r))
		}
	}
	return nil
}

// waitFor is how many operations have not ended, behind a sentence.
func waitFor(n int64) string {
	switch n {
	case 0:
		return ""
	case 1:
		return " 1 operation waits for it."
	}
	return " " + words.Number(n) + " operations wait for it."
}

func trimmed(s string) string {
	if s == "" {
		return s
	}
	return s[1:]
}
