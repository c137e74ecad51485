package deviceview

import (
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// deviceStatus describes the state of a device, with the timeline of its check-ins.
type deviceStatus struct {
	Rhythm   string // the state's name in the API
	State    web.Look
	Says     web.Phrase
	Below    web.Phrase
	Timeline *checkInTimeline        // nil if the device has never sent a message
	First    *FirstContact           // how to connect a device that was never seen, or nil
	Refused  *fleetview.RejectionRow // the device's last connection attempt, if it was rejected

	Connection *connectionView // nil if the device has never connected, or is behind a gateway
}

// LoadRhythm reads the state and check-in times of a device.
func LoadRhythm(v *web.Visit, device string) (*platform.Rhythm, error) {
	r := &platform.Rhythm{}
	return r, v.Get(platform.DeviceAddress(device, "rhythm"), nil, r)
}

// newDeviceStatus describes a device's state in a headline and a line of details.
func newDeviceStatus(r *platform.Rhythm, c words.Clock) deviceStatus {
	s := deviceStatus{Rhythm: r.State, State: web.DeviceLooks[r.State], Timeline: newCheckInTimeline(r, c)}
	waits := describeWaitingCount(int64(r.Waiting))
	heard := c.Moment(r.LastContact.Time)
	switch r.State {
	case "awake":
		s.Says = web.Phrase{Before: "Awake for another ", At: c.Moment(r.AwakeUntil.Time), As: web.AsLeft}
		s.Below = web.Phrase{Before: "Last heard ", At: heard, As: web.AsSince, After: "." + waits}
	case "alwaysOn":
		s.Says = web.Phrase{Before: "Always on. Last heard ", At: heard, As: web.AsSince}
		s.Below = web.Phrase{After: strings.TrimSpace(waits)}
	case "asleep":
		s.Says = web.Phrase{Before: "Asleep, next check-in about ", At: c.Moment(r.Next.Time), As: web.AsTime}
		s.Below = web.Phrase{Before: "", At: c.Moment(r.Next.Time), As: web.AsSince, After: "." + waits}
		if r.Next.IsZero() {
			s.Says = web.Phrase{Before: "Asleep. Its next check-in is not known"}
			s.Below = web.Phrase{
				Before: "No regular check-in interval has been observed yet. Last heard ", At: heard, As: web.AsSince,
				After: "." + waits,
			}
		}
		if r.SleepAssumed {
			s.Says = web.Phrase{Before: "Asleep or not responding"}
			s.Below = web.Phrase{Before: "Last heard ", At: heard, As: web.AsSince, After: "." + waits}
		}
	case "notResponding":
		s.Says = web.Phrase{Before: "Not responding, although it used to respond between its check-ins"}
		s.Below = web.Phrase{Before: "Last heard ", At: heard, As: web.AsSince, After: "." + waits}
	case "late":
		s.Says = web.Phrase{Before: "Late since ", At: c.Moment(r.Since.Time), As: web.AsTime}
		if r.Usual > 0 {
			s.Says.After = ". Usually checks in every " + human.Duration(time.Duration(r.Usual)*time.Second)
		}
		s.Below = web.Phrase{Before: "Last heard ", At: heard, As: web.AsSince, After: "." + waits}
	case "lost":
		s.Says = web.Phrase{Before: "Lost since ", At: c.Moment(r.Since.Time), As: web.AsTime}
		s.Below = web.Phrase{Before: "Last heard ", At: heard, As: web.AsSince, After: "." + waits}
	case "neverSeen":
		s.Says = web.Phrase{Before: "Waiting for its first check-in"}
		s.Below = web.Phrase{After: strings.TrimSpace(waits)}
	case "suspended":
		s.Says = web.Phrase{Before: "Suspended: the device is rejected until someone resumes it"}
		if !r.LastContact.IsZero() {
			s.Below = web.Phrase{Before: "Last heard ", At: heard, As: web.AsSince, After: "." + waits}
		}
	case "signedOff":
		s.Says = web.Phrase{Before: "Signed off (deregistered) by the device, ", At: c.Moment(r.Since.Time), As: web.AsTime}
		s.Below = web.Phrase{Before: "The device becomes active again as soon as it registers.", After: waits}
	}
	s.Connection = newConnectionView(r.Connection)
	s.showDisconnection(r, c)
	return s
}

// showRejection replaces a state that suggests normal operation (awake, asleep or always on) with the state
// "Rejected" if the device cannot connect. That is the case if the certificate of its session has expired, is
// revoked or is no longer trusted, or if the device is asleep and its last connection attempt was rejected.
// certificate may be nil.
func (s *deviceStatus) showRejection(r *platform.Rhythm, certificate *sessionCertificate, c words.Clock) {
	switch {
	case !web.IsInTime(r.State):
		return
	case certificate != nil && certificate.Fingerprint == "":
		s.Says = web.Phrase{Before: "Rejected: the device's certificate is revoked, or its CA is no longer trusted"}
	case certificate != nil && certificate.NotAfter.Before(c.Now):
		s.Says = web.Phrase{Before: "Rejected: the device's certificate has expired"}
	case s.Refused != nil && r.State == "asleep":
		s.Says = web.Phrase{Before: "Rejected at its last connection attempt"}
	default:
		return
	}
	s.State = web.RefusedLook
	s.Below = web.Phrase{
		Before: "Last heard ", At: c.Moment(r.LastContact.Time), As: web.AsSince,
		After: "." + describeWaitingCount(int64(r.Waiting)),
	}
}

// rejectedAttemptSince returns a rejected attempt of the device that is newer than its last contact, or nil.
func rejectedAttemptSince(v *web.Visit, d *Device, heard time.Time) *fleetview.RejectionRow {
	var all api.Refusals
	_ = v.Get(platform.RefusalsPath, nil, &all) // on error, the page is shown without rejected attempts
	for _, r := range all.List {
		if r.Device == d.ID && r.Time.After(heard) && !isLifted(&r, d) {
			return new(fleetview.NewRejectionRow(v, &r))
		}
	}
	return nil
}

// isLifted reports whether the device was rejected for a suspension that has ended.
func isLifted(r *api.Refusal, d *Device) bool {
	return r.Cause == "suspended" && !d.Registration.Suspended
}

// describeWaitingCount returns a sentence that says how many operations are waiting. It starts with a space,
// so that it can be appended to another sentence. The result is "" if n is 0.
func describeWaitingCount(n int64) string {
	if n == 0 {
		return ""
	}
	return " " + words.Count(n, "operation") + human.OneOrMany(n, " is", " are") + " waiting for the device."
}

// DescribeSendTime says when a command that is queued now will be sent to a device in this state.
func DescribeSendTime(state string, next time.Time, c words.Clock) web.Phrase {
	switch {
	case state == "awake" || state == "alwaysOn":
		return web.Phrase{Before: "The command is sent immediately."}
	case state == "notResponding":
		return web.Phrase{Before: "The command is sent at the server's next attempt to reach the device."}
	case state == "neverSeen":
		return web.Phrase{Before: "The command is sent when the device first connects."}
	case state == "suspended":
		return web.Phrase{Before: "The command is sent after the device is resumed and reconnects."}
	case next.After(c.Now):
		return web.Phrase{
			Before: "The command is sent when the device wakes up, about ", At: c.Moment(next), As: web.AsTime,
			After: ".",
		}
	}
	return web.Phrase{Before: "The command is sent when the device wakes up."}
}
