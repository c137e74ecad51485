package firmware

import (
	"cmp"
	"strings"
)

// delivery is a method of transferring the package to the device. The values are stored, so they must
// not change.
type delivery uint8

// The delivery methods.
const (
	noDelivery delivery = iota
	byForeignURL
	byHTTP
	byCoAP
	byCoAPS
	byHTTPS
	byPush
	deliveries
)

var deliveryNames = [deliveries]string{byHTTP: "http", byCoAP: "coap", byCoAPS: "coaps", byHTTPS: "https", byPush: "push"}

// protocols maps the values of Firmware Update Protocol Support (/5/0/8) to delivery methods.
var protocols = [...]delivery{byCoAP, byCoAPS, byHTTP, byHTTPS}

func (d delivery) bit() uint16 { return 1 << d }

const (
	maxURI  = 255 // maximum length of Package URI (/5/0/1) in bytes
	safeURI = 120 // Zephyr accepts a longer URI but never downloads it
)

// methods reports whether the package may be pushed to the device and whether the device may pull it.
// The device's settings take precedence over the methods that it reported in r.
func (m machine) methods(r reading) (pushes, pulls bool) {
	if method := m.device.method; method != "" {
		return method != "PULL", method != "PUSH"
	}
	// If the operator has asked for an encrypted download, an unencrypted push must not take its place.
	wantsEncryption := m.device.protocol == "COAPS" || m.device.protocol == "HTTPS"
	return r.pushes && (m.device.IsEncrypted || !wantsEncryption || !r.pulls), r.pulls
}

// preferences returns the delivery methods to try, best first. A device with an encrypted connection gets an unencrypted
// download from this server only if its settings name that protocol.
func (m machine) preferences(r reading) []delivery {
	if !m.device.IsEncrypted || m.device.protocol != "" {
		// Few devices without DTLS can really download over coaps or https, even if they list these protocols.
		return []delivery{byForeignURL, byHTTP, byCoAP, byCoAPS, byHTTPS, byPush}
	}
	// A push uses the session that the device has already verified, so it precedes the doubtful downloads.
	list := []delivery{byForeignURL}
	if r.protocols&byCoAPS.bit() != 0 {
		list = append(list, byCoAPS)
	}
	if m.device.HasDownloadCertificate {
		list = append(list, byHTTPS)
	}
	return append(list, byPush, byCoAPS, byHTTPS)
}

// chooseDelivery selects how to get the package to the device. It returns the most preferred method that has not failed
// yet, or noDelivery if none is left. If the device is to download the package, it also returns the download URI.
func (m machine) chooseDelivery(r reading) (delivery, string) {
	pushes, pulls := m.methods(r)
	for _, d := range m.preferences(r) {
		switch {
		case m.excluded&d.bit() != 0:
		case d == byPush && pushes:
			return d, ""
		case d != byPush && pulls:
			uri := m.uriFor(d, r)
			if uri != "" && len(uri) <= maxURI {
				return d, uri
			}
		}
	}
	return noDelivery, ""
}

// uriFor returns the URI from which the device would download the package with method d, or "" if it
// cannot use that method. A device that lists no protocols is assumed to support CoAP, and a device that supports CoAP
// and has an encrypted connection may support coaps.
func (m machine) uriFor(d delivery, r reading) string {
	own := m.device.url
	if m.kind != firmwareKind {
		own = ""
	}
	supported := cmp.Or(r.protocols, byCoAP.bit())
	if m.device.IsEncrypted && supported&byCoAP.bit() != 0 {
		supported |= byCoAPS.bit()
	}
	switch forced := m.device.protocol; {
	case d == byForeignURL && m.Image.IsZero():
		return cmp.Or(own, m.Package.URL)
	case d == byForeignURL:
		return own
	case strings.EqualFold(forced, deliveryNames[d]), forced == "" && supported&d.bit() != 0:
		return m.device.URL(deliveryNames[d], m.Token)
	}
	return ""
}

// plainRemark returns a sentence for a failure message if an unencrypted delivery was ruled out, and otherwise "".
func (m machine) plainRemark(r reading) string {
	pushes, pulls := m.methods(r)
	switch {
	case m.device.method == "" && r.pushes && !pushes:
		return " To allow an unencrypted push, set the device's fwUpdateDeliveryMethod to BOTH."
	case pulls && m.device.IsEncrypted && m.device.protocol == "" && m.uriFor(byHTTP, r)+m.uriFor(byCoAP, r) != "":
		return " To allow an unencrypted download, set the device's fwUpdateSupportedDeviceProtocol to HTTP or COAP."
	}
	return ""
}

// prepareDelivery chooses how to deliver the package, and returns the method and any download URI. It returns
// ready=false if the job has failed or must wait for the server to fetch the package.
func (m machine) prepareDelivery(r reading) (d delivery, uri string, ready bool) {
	d, uri = m.chooseDelivery(r)
	switch {
	case d == noDelivery && m.plainRemark(r) != "":
		m.fail("%s%s", cmp.Or(m.lastFailure.text, "The device supports no encrypted delivery that this server offers."), m.plainRemark(r))
	case d == noDelivery:
		m.fail("%s", cmp.Or(m.lastFailure.text, "The device does not support push delivery, "+
			"and this server offers none of the device's download protocols. "+
			"A device that connects over TCP can download only over HTTP or HTTPS."))
	case d != byForeignURL && m.Image.IsZero():
		m.Stage = Check
		m.resolved = false
		m.fetch = true
		m.read(0)
	default:
		ready = true
	}
	return d, uri, ready
}

// beginTransfer chooses a delivery method and starts a transfer attempt. The device must be in state 0
// (idle).
func (m machine) beginTransfer(r reading) {
	if d, uri, ready := m.prepareDelivery(r); ready {
		m.startAttempt(r, d, uri)
	}
}

// startAttempt starts a new attempt to transfer the package, using delivery method d. For a push, it schedules the
// first block of the image. For a download, it schedules the request that gives the URI to the device.
func (m machine) startAttempt(r reading, d delivery, uri string) {
	m.accepted = false
	m.transfer = transfer{delivery: d, uri: uri, rate: rate{at: m.now}}
	m.attempts++
	m.touched = true
	m.resets = 0
	m.registers = 0
	m.executes = 0
	m.result = 0
	m.resultBefore = r.result
	m.blockSize = cmp.Or(m.blockSize, m.device.blockSize)
	m.progress()
	m.enter(downloadPhase)
	if d == byPush {
		m.Stage = Push
		m.nextBlock()
		return
	}
	m.Stage = Pull
	m.plan(WriteURI, 0)
}

// deliveryName returns "push" or the scheme of the download URI. It returns "" before the first
// attempt.
func (j *Job) deliveryName() string {
	if j.delivery == byForeignURL {
		scheme, _, _ := strings.Cut(j.uri, ":")
		return strings.ToLower(scheme)
	}
	return deliveryNames[j.delivery]
}
