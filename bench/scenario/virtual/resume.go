package virtual

import (
	"dormouse/bench/device/secure"
	"dormouse/bench/scenario"
)

// resumableOf returns the place of the DTLS session that a device can resume, or nil if its group does not resume.
func (f *Fleet) resumableOf(d *device) *secure.Resumable {
	if !d.group.Resume {
		return nil
	}
	if d.group.resumable == nil {
		d.group.resumable = make([]secure.Resumable, d.group.Devices)
	}
	return &d.group.resumable[d.number()]
}

// forgetResumable makes the device's next handshake a full one.
func (f *Fleet) forgetResumable(d *device) {
	if r := f.resumableOf(d); r != nil {
		*r = secure.Resumable{}
	}
}

// completeHandshake starts to use the session that the handshake of the device's first job has made or resumed.
func (f *Fleet) completeHandshake(d *device, session *secure.Link) {
	handshake := d.job.handshake
	f.recordHandshake(d, handshake.Resumed())
	if r := f.resumableOf(d); r != nil {
		*r = handshake.Resumable()
	}
	if handshake.Resumed() {
		f.emit(d, append(f.arena, session.LastFlight()...))
	}
	d.session = session
	d.job.handshake = nil
	f.ask(d)
}

func (f *Fleet) recordHandshake(d *device, isResumed bool) {
	f.recorder.Counter(d.group.Name, scenario.Handshake).Succeed(f.now, f.now-d.job.shakeFrom)
	if isResumed {
		f.recorder.Resume()
	}
}
