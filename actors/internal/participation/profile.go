package participation

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/desired"
)

// The watch of a profile ends with a desired.Check, whether the device keeps the profile or not.

// checkPause lengthens the watch of a device that has refused a Read. A shorter watch is its own pause.
const checkPause = time.Minute

// readsProfile reports that some values have not yet proved to last.
func (p *Part) readsProfile() bool {
	if p.check == nil {
		return false
	}
	_, reads := p.check.NextRead()
	return reads
}

// ChecksProfile reports that the Read of WantsRead is one of those values.
func (p *Part) ChecksProfile(now time.Time) bool { return p.WatchIsOver(now) && p.readsProfile() }

// ProfileReadSent says that this Read goes out.
func (p *Part) ProfileReadSent() { p.check.ReadSent() }

// ProfileReadAnswered takes its end, with the values, oldest first.
func (p *Part) ProfileReadAnswered(now time.Time, path lwm2m.Path, notFound bool, values []lwm2m.Node) {
	if p.check == nil { // the watch has ended meanwhile
		return
	}
	v, reason := p.check.ReadAnswered(now, path, notFound, values)
	if p.failProfile(v, reason); v == desired.Later {
		p.watchEnd, p.checkedIn = now.Add(min(p.Terms.Watch, checkPause)), false
	}
}

// Check is that of a profile which is watched, else nil. The endpoint shows it the device's objects, and
// what other operations write.
func (p *Part) Check() *desired.Check { return p.check }
