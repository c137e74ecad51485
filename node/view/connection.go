package view

import "dormouse/codec/platform"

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
