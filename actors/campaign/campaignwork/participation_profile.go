package campaignwork

import (
	"time"

	"dormouse/actors/desired"
	"dormouse/codec/lwm2m"
)

// The monitoring period of a profile campaign ends with a desired.Check, which reads the profile's
// values again. This happens whether or not the server keeps enforcing the profile afterwards.

// checkPause is how much longer a campaign monitors a device that has rejected a Read of the profile's
// values. If the campaign's monitoring period (Terms.Watch) is shorter than this, the extension equals that
// period instead.
const checkPause = time.Minute

// readsProfile reports whether some of the profile's values still have to be read to verify that the
// device has retained them.
func (p *Part) readsProfile() bool {
	if p.check == nil {
		return false
	}
	_, reads := p.check.NextRead()
	return reads
}

// ChecksProfile reports whether it is time to read back the settings that a profile campaign wrote, to verify
// that the device has kept them. If so, [Part.WantsRead] returns that Read.
func (p *Part) ChecksProfile(now time.Time) bool { return p.WatchIsOver(now) && p.readsProfile() }

// ProfileReadSent records that a Read to verify the profile's values is being sent to the device.
func (p *Part) ProfileReadSent() { p.check.ReadSent() }

// ProfileReadAnswered processes the response to a Read that verifies the profile's values. values must
// be sorted oldest first. The device fails if it has lost a value or repeatedly rejects the Read.
func (p *Part) ProfileReadAnswered(now time.Time, path lwm2m.Path, notFound bool, values []lwm2m.Node) {
	if p.check == nil { // the monitoring period has ended in the meantime
		return
	}
	v, reason := p.check.ReadAnswered(now, path, notFound, values)
	p.failProfile(v, reason)
	if v == desired.Later {
		p.watchEnd = now.Add(min(p.Terms.Watch, checkPause))
		p.checkedIn = false
	}
}

// Check returns the state of verifying that the device has kept the settings of a profile campaign. It
// returns nil outside the monitoring period and for other kinds of campaign. The caller must keep the result
// informed of the device's object list and of values that other operations write.
func (p *Part) Check() *desired.Check { return p.check }
