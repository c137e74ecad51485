package pki_test

import (
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

// watchedMeter is a device whose certificate expires in a day.
type watchedMeter struct {
	*device
	root, leaf *pair
}

// closeSession sends a close_notify alert.
func (m watchedMeter) closeSession() {
	m.next++
	const warning, closeNotify = 1, 0
	datagram := &endpoint.Datagram{}
	datagram.TakeSealed(m.path, m.cipher.Seal(nil, dtlsrec.TypeAlert, session.Epoch, m.next, nil, []byte{warning, closeNotify}))
	m.handle(m.name, datagram)
}

func (m watchedMeter) setSuspended(isSuspended bool) {
	m.handle(m.name, &endpoint.Suspend{Suspended: isSuspended, Reply: m.must})
}

func (m watchedMeter) configure(change fields) { m.change("acme", m.name, change) }

func (m watchedMeter) switchToNoSecurity() { m.configure(fields{"securityMode": "NO_SEC"}) }

func (m watchedMeter) switchToPSK() {
	m.configure(fields{"securityMode": "PSK", "lwm2mPskId": "meter", "lwm2mPskKey": "000102030405060708090a0b0c0d0e0f"})
}

func (m watchedMeter) switchToCertificate() {
	m.configure(fields{"securityMode": "X509", "lwm2mPskId": nil, "lwm2mPskKey": nil})
}

var lastCertificateCases = map[string]struct {
	change    func(m watchedMeter)
	isCounted bool
}{
	"closed":    {watchedMeter.closeSession, true},
	"suspended": {func(m watchedMeter) { m.setSuspended(true) }, false},
	"resumed":   {func(m watchedMeter) { m.setSuspended(true); m.setSuspended(false) }, true},
	"pinned":    {func(m watchedMeter) { m.configure(fields{"x509ClientCertificate": m.leaf.PEM()}) }, true},
	"raw key": {func(m watchedMeter) {
		m.configure(fields{"securityMode": "RPK", "rawPublicKey": m.leaf.PublicKeyPEM()})
	}, false},
	"PSK":                  {watchedMeter.switchToPSK, false},
	"PSK and back":         {func(m watchedMeter) { m.switchToPSK(); m.switchToCertificate() }, true},
	"no security":          {watchedMeter.switchToNoSecurity, false},
	"no security and back": {func(m watchedMeter) { m.switchToNoSecurity(); m.switchToCertificate() }, true},
	"revoked":              {func(m watchedMeter) { m.closeSession(); m.revoke("acme", m.leaf) }, false},
	"moved":                {func(m watchedMeter) { m.move(m.name, "evil") }, false},
	"moved without credentials": {func(m watchedMeter) {
		m.switchToNoSecurity()
		m.move(m.name, "evil")
		m.change("evil", m.name, fields{"securityMode": "X509"})
	}, false},
	"expired while closed": {func(m watchedMeter) { m.closeSession(); <-time.After(2 * oneDay) }, true},
	"rejected as expired": {func(m watchedMeter) {
		<-time.After(2 * oneDay)
		m.want(m.name, "closed: "+endpoint.WhyExpired)
	}, true},
	"rejected while the CA was disabled": {func(m watchedMeter) {
		m.disable("acme", m.root)
		m.want(m.name, "closed: "+endpoint.WhyUntrusted)
		m.must(m.update("acme", m.root, pki.Change{Status: new(pki.Enabled)}))
	}, true},
}

func TestADeviceCountsWithTheCertificateOfItsLastHandshake(t *testing.T) {
	for name, c := range lastCertificateCases {
		// Releases before 0.4.0 stored no history of handshakes.
		for variant, hasHistory := range map[string]bool{"with": true, "without": false} {
			t.Run(name+", "+variant+" a history", func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w, root := newWatched(t, 365*oneDay), pkitest.NewCA("Root", nil, longLived())
					w.trust("acme", root)
					w.trust("evil", root)
					w.register("acme", "meter", "X509", nil)
					leaf := root.Issue("meter", validity(-time.Hour, oneDay))
					meter := watchedMeter{w.connect(atServer, chain(leaf)), root, leaf}
					if !hasHistory {
						w.store.DeleteClass(wire.ClassHandshakes)
					}

					c.change(meter)
					want := "0 devices, 0 ending"
					if c.isCounted {
						want = "1 devices, 1 ending meter"
					}
					w.wantUsage("acme", root, want)
					w.wantUsage("evil", root, "0 devices, 0 ending")
				})
			})
		}
	}
}
