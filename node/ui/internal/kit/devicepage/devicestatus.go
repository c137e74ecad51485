package ui

import (
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// rhythm is a device's state and check-in times as the API returns them.
type rhythm struct {
	State                                string
	Since, LastContact, AwakeUntil, Next time.Time
	Usual                                int64 // usual time between check-ins, in seconds
	Hours                                []struct {
		From  time.Time
		Heard bool
	}
	Waiting int64
}

// deviceStatus describes the state of a device, with the timeline of its check-ins.
type deviceStatus struct {
	Rhythm   string // the state's name in the API
	State    state
	Says     phrase
	Below    phrase
	Timeline *checkInTimeline // nil if the device was never heard
	First    *firstContact    // how to connect a device that was never seen, or nil
	Refused  *refusalRow      // the device's last attempt, if that was refused
}

// rhythm reads the state and check-in times of a device.
func (v *visit) rhythm(device string) (*rhythm, error) {
	r := &rhythm{}
	return r, v.get(platform.DeviceAddress(device, "rhythm"), nil, r)
}

// newDeviceStatus describes a device's state in a headline and a line of details.
func newDeviceStatus(r *rhythm, c words.Clock) deviceStatus {
	s := deviceStatus{Rhythm: r.State, State: deviceStates[r.State], Timeline: newCheckInTimeline(r, c)}
	waits := describeWaitingCount(r.Waiting)
	heard := c.Moment(r.LastContact)
	switch r.State {
	case "awake":
		s.Says = phrase{"Awake for another ", c.Moment(r.AwakeUntil), asLeft, ""}
		s.Below = phrase{"Last heard ", heard, asSince, "." + waits}
	case "alwaysOn":
		s.Says = phrase{"Always on. Last heard ", heard, asSince, ""}
		s.Below = phrase{After: strings.TrimSpace(waits)}
	case "asleep":
		s.Says = phrase{"Asleep, next check-in about ", c.Moment(r.Next), asTime, ""}
		s.Below = phrase{"", c.Moment(r.Next), asSince, "." + waits}
		if r.Next.IsZero() {
			s.Says = phrase{Before: "Asleep. Its next check-in is not known"}
			s.Below = phrase{"The device has no regular check-in interval. Last heard ", heard, asSince, "." + waits}
		}
	case "late":
		s.Says = phrase{"Late since ", c.Moment(r.Since), asTime, ""}
		if r.Usual > 0 {
			s.Says.After = ". Usually checks in every " + words.Duration(time.Duration(r.Usual)*time.Second)
		}
		s.Below = phrase{"Last heard ", heard, asSince, "." + waits}
	case "lost":
		s.Says = phrase{"Lost since ", c.Moment(r.Since), asTime, ""}
		s.Below = phrase{"Last heard ", heard, asSince, "." + waits}
	case "neverSeen":
		s.Says = phrase{Before: "Waiting for its first check-in"}
		s.Below = phrase{After: strings.TrimSpace(waits)}
	case "suspended":
		s.Says = phrase{Before: "Suspended: the device is rejected until someone resumes it"}
		if !r.LastContact.IsZero() {
			s.Below = phrase{"Last heard ", heard, asSince, "." + waits}
		}
	case "signedOff":
		s.Says = phrase{"Signed off (deregistered) by the device, ", c.Moment(r.Since), asTime, ""}
		s.Below = phrase{Before: "The device becomes active again as soon as it registers.", After: waits}
	}
	return s
}

// isInTime reports a state which tells that all is well.
func isInTime(state string) bool { return state == "asleep" || state == "awake" || state == "alwaysOn" }

// showRefusal replaces such a state if the certificate of the session has lapsed, or if a device
// without contact was refused. certificate may be nil.
func (s *deviceStatus) showRefusal(r *rhythm, certificate *sessionCertificate, c words.Clock) {
	switch {
	case !isInTime(r.State):
		return
	case certificate != nil && certificate.Fingerprint == "":
		s.Says = phrase{Before: "Rejected: the device's certificate is revoked, or its CA is no longer trusted"}
	case certificate != nil && certificate.NotAfter.Before(c.Now):
		s.Says = phrase{Before: "Rejected: the device's certificate has expired"}
	case s.Refused != nil && r.State == "asleep":
		s.Says = phrase{Before: "Rejected at its last connection attempt"}
	default:
		return
	}
	s.State, s.Below = refusedState, phrase{"Last heard ", c.Moment(r.LastContact), asSince, "." + describeWaitingCount(r.Waiting)}
}

// refusedSince returns a refused attempt of the device that is newer than its last contact, or nil.
func (v *visit) refusedSince(d *device, heard time.Time) *refusalRow {
	var all backend.Refusals
	_ = v.get(platform.RefusalsPath, nil, &all) // the page works without the refusals
	for _, r := range all.List {
		if r.Device == d.ID && r.Time.After(heard) {
			return new(v.newRefusalRow(&r))
		}
	}
	return nil
}

// describeWaitingCount returns a sentence on how many operations wait, with a leading space so that
// it can follow another. It returns "" for 0.
func describeWaitingCount(n int64) string {
	if n == 0 {
		return ""
	}
	return " " + words.Count(n, "operation") + oneOrMany(n, " is", " are") + " waiting for the device."
}
