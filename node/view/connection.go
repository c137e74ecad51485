package view

import (
	"fmt"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
)

// DescribeTransport says how a device connects, such as "DTLS with Connection ID".
func DescribeTransport(c *platform.Connection) string {
	switch {
	case c.ConnectionID == nil:
		return string(c.Transport)
	case *c.ConnectionID:
		return string(c.Transport) + " with Connection ID"
	}
	return string(c.Transport) + " without Connection ID"
}

// DisconnectionPhrases continue a sentence whose subject is a device that the server has no way to reach.
var DisconnectionPhrases = map[platform.Disconnection]string{
	platform.ConnectionClosed: "is disconnected: its TCP connection has closed",
	platform.AddressTaken:     "is disconnected: another device has taken its address",
	platform.AddressDropped:   "is disconnected: its address was discarded when a backup was restored",
}

// DescribeHandshakes counts the recent handshakes of a device, as in "1 full and 3 resumed handshakes in the last 4 wake-ups".
func DescribeHandshakes(h *platform.Handshakes) string {
	return fmt.Sprintf("%d full and %s in the last %s", h.Full, human.Count(h.Resumed, "resumed handshake"),
		human.OneOrMany(h.WakeUps, "wake-up", human.Count(h.WakeUps, "wake-up")))
}

// DescribeFullHandshakes says that the given number of devices make a full handshake on most of their wake-ups.
func DescribeFullHandshakes(devices int64) string {
	return human.Count(devices, "device") + human.OneOrMany(devices,
		" makes a full handshake on more than half of its wake-ups.",
		" make a full handshake on more than half of their wake-ups.")
}

// RejectionCauses holds a title and an explanation for each reason for which a known device can be rejected.
var RejectionCauses = map[string]struct{ Title, Text string }{
	"wrong_key": {
		"wrong key",
		"The device's key does not match the key in its device configuration. " +
			"Correct the key on the device or in its settings.",
	},
	"ended_key": {
		"ended key",
		"The client uses a key that has been retired or replaced. Either the device lacks its new key, or somebody else has the old one.",
	},
	"no_key": {
		"key was removed", "The key was removed or replaced on the server. The device must use the current key.",
	},
	"plain_coap": {
		"connected without DTLS", "The device configuration has a key, but the device uses unencrypted CoAP.",
	},
	"bootstrap_plain":  {"bootstrap without DTLS", "The device configuration requires DTLS for bootstrap."},
	"bootstrap_secure": {"bootstrap with DTLS", "The device configuration requires unencrypted CoAP for bootstrap."},
	"bootstrap_closed": {
		"bootstrap is closed",
		"Unencrypted bootstrap is closed because the device has used its key. If the device has lost the key, allow one bootstrap on the page Rejected devices.",
	},
	"revoked": {
		"certificate is revoked",
		"The device's certificate, or a CA certificate in its chain, is revoked. The device needs a new certificate.",
	},
	"expired": {
		"certificate has expired",
		"The device's certificate, or a CA certificate in its chain, has expired. The device needs a new certificate.",
	},
	"unknown_ca": {
		"CA is not trusted", "On the Certificates page, add or enable the CA that issued the device's certificate.",
	},
}
