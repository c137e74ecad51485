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
	handshake, err := f.newInitiator(d)
	if err != nil {
		f.failHandshake(d, err)
		return
	}
	d.job.handshake = handshake
	d.job.shakeFrom = f.now
	f.sendFlight(d)
}

func (f *Fleet) newInitiator(d *device) (_ *secure.Initiator, err error) {
	o := secure.Options{Suites: []dtlsrec.Suite{d.group.Suite}, NoCID: !d.group.Security.UsesCID(), Memory: 1}
	o.Resume = f.resumableOf(d)
	if d.group.Security.UsesCertificates() {
		o.Trust = f.options.Certificates.Trust
		if o.KeyPair, err = f.options.Certificates.Of(f.endpoint(d)); err != nil {
			return nil, err
		}
	} else {
		c := f.options.Credentials.Of(f.endpoint(d))
		o.Identity = c.Identity
		o.Key = c.Key
	}
	var random [32]byte
	rand.Read(random[:])
	return secure.NewInitiator(o, random)
}

func (f *Fleet) sendFlight(d *device) {
	d.job.state = shaking
	d.job.timeout = flightTimeout
	d.job.retransmits = flightRetransmits
	f.transmit(d)
}

func (f *Fleet) continueHandshake(d *device, datagram []byte) {
	switch session, newFlight, err := d.job.handshake.Handle(datagram); {
	case err != nil:
		f.failHandshake(d, err)
	case session != nil:
		f.completeHandshake(d, session)
	case newFlight:
		f.sendFlight(d)
	}
}

func (f *Fleet) failHandshake(d *device, err error) {
	failure := "DTLS: " + strings.TrimPrefix(err.Error(), "secure: ")
	f.recorder.Counter(d.group.Name, scenario.Handshake).Fail(failure)
	f.forgetResumable(d)
	f.finish(d, failure)
}
