package virtual

import (
	"crypto/rand"
	"strings"
	"time"

	"dormouse/bench/device/secure"
	"dormouse/bench/scenario"
	"dormouse/codec/dtlsrec"
)

// A flight is repeated after 1, 2, 4, 8 and 16 s (RFC 6347 section 4.2.4.1).
const (
	flightTimeout     = time.Second
	flightRetransmits = 5
)

func (f *Fleet) beginHandshake(d *device) {
	c := f.options.Credentials.Of(f.endpoint(d))
	var random [32]byte
	rand.Read(random[:])
	handshake, err := secure.NewInitiator(secure.Options{
		Identity: c.Identity, Key: c.Key, Suites: []dtlsrec.Suite{d.group.Suite},
		NoCID: d.group.Security != scenario.DTLSCID, Memory: 1,
	}, random)
	if err != nil {
		f.failHandshake(d, err)
		return
	}
	d.job.handshake, d.job.shakeFrom = handshake, f.now
	f.sendFlight(d)
}

func (f *Fleet) sendFlight(d *device) {
	d.job.state, d.job.timeout, d.job.retransmits = shaking, flightTimeout, flightRetransmits
	f.transmit(d)
}

func (f *Fleet) continueHandshake(d *device, datagram []byte) {
	switch session, newFlight, err := d.job.handshake.Handle(datagram); {
	case err != nil:
		f.failHandshake(d, err)
	case session != nil:
		f.recorder.Counter(d.group.Name, scenario.Handshake).Succeed(f.now, f.now-d.job.shakeFrom)
		d.session, d.job.handshake = session, nil
		f.ask(d)
	case newFlight:
		f.sendFlight(d)
	}
}

func (f *Fleet) failHandshake(d *device, err error) {
	failure := "DTLS: " + strings.TrimPrefix(err.Error(), "secure: ")
	f.recorder.Counter(d.group.Name, scenario.Handshake).Fail(failure)
	f.finish(d, failure)
}
