package refusals

import "strings"

// Cause identifies the reason why a device was rejected.
type Cause uint8

const (
	Other           Cause = iota // any other reason, which Refused.Why describes
	UnknownEndpoint              // no device is configured with this endpoint name
	ForeignName                  // the key belongs to a different endpoint name
	Quota                        // the tenant has reached its device quota
	DiskFull
	PlainCoAP // a device that has a key connected without DTLS
	Suspended // the device or its tenant is suspended
	NoName    // the request has neither a key nor an ep parameter

	UnknownIdentity
	WrongKey
	NoKey // the device's key was removed or replaced
	Silent
	GaveUp
	BrokenHandshake
	OldDTLS
	NoSuite
	TooManyHandshakes

	NoDTLS          // plain CoAP arrived at a DTLS port
	DTLS            // DTLS arrived at a plain CoAP port
	BootstrapHere   // a bootstrap request arrived at the LwM2M server's port
	RegisterHere    // a Register arrived at the bootstrap server's port
	BootstrapSecure // the device is configured to bootstrap with DTLS, but connected without it
	BootstrapPlain  // the device is configured to bootstrap without DTLS, but connected with it
	BootstrapClosed // a client without DTLS has asked for a key that is in use

	// UnknownCA is the first of the rejection causes that concern certificates and raw public keys.
	UnknownCA
	Expired
	NotYetValid
	Revoked
	OtherName
	WrongMode
	OtherKey
	BadCertificate
	UnknownKey
	NoCertificate
	WrongSignature
	OursRefused
	UnprovenCA

	// BadFrame is the first of the causes that concern CoAP over TCP and TLS.
	BadFrame
	Stalled
	TooManyConnections
	BadTLSHandshake

	EndedKey // the key has been retired or replaced
	causes
)

var causeTexts = [causes]struct{ name, sentence string }{
	Other: {"bad_request", "The device's request is not valid"},
	UnknownEndpoint: {"unknown_endpoint", "No device with this endpoint name has been added. Add it with dormouse devices add, " +
		"or use --accept-unknown to accept any device."},
	ForeignName: {"foreign_name", "The device authenticated with a key that belongs to a different endpoint name. " +
		"Change the device's endpoint name, or configure this key for it."},
	Quota:    {"quota", "The tenant has reached its limit of devices. Remove a device, or raise the quota with dormouse tenants quota."},
	DiskFull: {"disk_full", "The disk is too full to store a new registration."},
	PlainCoAP: {"plain_coap", "The device connected without DTLS although a key or a certificate is configured for it. " +
		"Make the device use coaps://. To allow unencrypted CoAP instead, change the device's security mode to NO_SEC, " +
		"or remove its pre-shared key with dormouse credentials remove."},
	Suspended: {"suspended", "The device or its tenant is suspended. Resume it with dormouse devices resume or dormouse tenants resume. A replaced device stays suspended unless you undo its replacement."},
	NoName:    {"no_name", "The device did not send its endpoint name. Without DTLS, the request must have the parameter ep."},

	UnknownIdentity: {"unknown_identity", "No device has this PSK identity. Check it for typos, or add it with dormouse credentials add."},
	WrongKey: {"wrong_key", "The device uses a different key than the one configured for its PSK identity. " +
		"To change the configured key, use dormouse credentials add --replace."},
	EndedKey: {"ended_key", "The client uses a key of this device that has been retired, replaced or superseded. " +
		"Either the device lacks its new key, or somebody else has the old one."},
	NoKey: {"no_key", "The key that the device authenticated with was removed or replaced. " +
		"The device must start a new handshake with the current key."},
	Silent: {"silent", "The device started a DTLS handshake and then stopped responding. " +
		"A firewall or a small MTU may be blocking the server's responses."},
	GaveUp: {"gave_up", "The device aborted the DTLS handshake; check the device's log for the reason. " +
		"Common causes are an unsupported cipher suite and a missing key."},
	BrokenHandshake: {"broken_handshake", "The device sent an invalid DTLS handshake."},
	OldDTLS:         {"dtls_version", "The device does not use DTLS 1.2, which this server requires."},
	NoSuite: {"no_suite", "The device offers no cipher suite for pre-shared keys that this server supports, " +
		"such as TLS_PSK_WITH_AES_128_CCM_8."},
	TooManyHandshakes: {"too_many_handshakes", "Too many DTLS handshakes from the device's network are in progress " +
		"or have failed recently. The device can connect again in about a minute."},

	NoDTLS: {"no_dtls", "The device sent plain CoAP to a DTLS port. Make the device use coaps://, or the port for plain CoAP."},
	DTLS:   {"dtls", "The device sent DTLS to a port for plain CoAP. Make the device use the port for coaps://."},
	BootstrapHere: {"bootstrap_here", "The device sent its bootstrap request to the LwM2M server. " +
		"The bootstrap server listens on a different port."},
	RegisterHere: {"register_here", "The device tried to register at the bootstrap server. The LwM2M server listens on a different port."},
	BootstrapSecure: {"bootstrap_plain", "The device is configured for bootstrap over DTLS but connected without DTLS. " +
		"Make the device use coaps://, or change bootstrapSecurityMode."},
	BootstrapPlain: {"bootstrap_secure", "The device is configured for bootstrap without DTLS but connected with DTLS. " +
		"Change bootstrapSecurityMode."},
	BootstrapClosed: {"bootstrap_closed", "A client has asked for this device's key by unencrypted bootstrap, which is closed because the device has used its key. " +
		"If the device has lost its key, allow one bootstrap with dormouse credentials allow-bootstrap. If it bootstraps at every start, add --always."},

	UnknownCA: {"unknown_ca", "The certificate was issued by a CA that is unknown or not enabled for the device's tenant. " +
		"To make the tenant trust the CA, use dormouse certificates add."},
	Expired: {"expired", "The device's certificate, or a CA certificate in its chain, has expired."},
	NotYetValid: {"not_yet_valid", "The device's certificate, or a CA certificate in its chain, is not yet valid. " +
		"Check the clocks of the CA and of this server."},
	Revoked:   {"revoked", "The device's certificate, or a CA certificate in its chain, is revoked."},
	OtherName: {"other_name", "The certificate does not name this device. Its common name (CN) must be the endpoint name of a device that has been added."},
	WrongMode: {"wrong_mode", "The device is configured with a different security mode than it used. " +
		"Change securityMode or bootstrapSecurityMode."},
	OtherKey:       {"other_key", "The device's public key differs from the key in its device configuration for this server."},
	BadCertificate: {"bad_certificate", "The certificate of the device cannot be used."},
	UnknownKey:     {"unknown_key", "No device has this raw public key. Add the device with this key and securityMode RPK."},
	NoCertificate:  {"no_certificate", "The device chose a certificate-based cipher suite but sent no certificate."},
	WrongSignature: {"wrong_signature", "The device does not have the private key of its certificate or raw public key."},
	OursRefused: {"server_certificate_refused", "The device does not accept the certificate of this server. " +
		"Check /0/x/4, the server name, and the clock of the device."},
	UnprovenCA: {"unproven_ca", "The device has not been added, and its CA can add devices automatically only after you run " +
		"dormouse certificates prove or approve."},

	BadFrame: {"bad_frame", "The server aborted the device's TCP connection because of a frame that it cannot accept."},
	Stalled:  {"stalled", "The server closed the device's TCP connection because it had stalled."},
	TooManyConnections: {"too_many_connections", "The node has no room for another TCP connection. " +
		"Raise --max-tcp-connections and the limit of open files, or add a node."},
	BadTLSHandshake: {"tls_handshake", "The TLS handshake failed. The device needs TLS 1.2 or 1.3, a certificate, " +
		"and a cipher suite with ECDSA and GCM, ChaCha20 or CBC."},
}

// bootstrapSentences replaces the explanations whose remedy would change a device's key for the LwM2M server, when it
// is the bootstrap server that has rejected the device.
var bootstrapSentences = map[Cause]string{
	UnknownIdentity: "No device has this PSK identity for the bootstrap server. " + wrongPort + "check the identity for typos, or set bootstrapSecurityMode to PSK " +
		"and enter bootstrapPskId and bootstrapPskKey in the device's configuration.",
	WrongKey: "The device uses a different key than the one configured for its bootstrap identity. " +
		"To change the configured key, set bootstrapPskKey in the device's configuration.",
	UnknownKey: "No device has this raw public key for the bootstrap server. " + wrongPort +
		"set bootstrapSecurityMode to RPK and enter bootstrapRawPublicKey in the device's configuration.",
	WrongMode: "The device is configured with a different security mode for the bootstrap server than it used. " + wrongPort + "change bootstrapSecurityMode.",
}

// wrongPort names the most common cause of a rejection by the bootstrap server, whose port most clients use by default.
const wrongPort = "If the device is meant to register, it uses the wrong port: by default, 5684 is the port of the bootstrap server, " +
	"and 5784 is that of the LwM2M server. Otherwise, "

// String returns the machine-readable name of the cause, such as "unknown_endpoint".
func (c Cause) String() string { return causeTexts[c].name }

// Explain returns the explanation of the cause with the given name, or "" if there is no such cause.
func Explain(name string) string {
	for c := range causes {
		if c.String() == name {
			return c.sentence("", false)
		}
	}
	return ""
}

// sentence returns the explanation of a rejection cause for users, usually with a remedy. For the cause
// [Other] and for causes that concern certificates or TCP, the argument why is appended as a detail.
func (c Cause) sentence(why string, atBootstrap bool) string {
	s := causeTexts[c].sentence
	if own, differs := bootstrapSentences[c]; differs && atBootstrap {
		s = own
	}
	if details := c.details(why); details != "" {
		return s + " " + details
	}
	if c != Other {
		return s
	}
	why = clean(why, maxWhy)
	if why != "" {
		s += ": " + why
	}
	return strings.TrimSuffix(s, ".") + "."
}

// details returns the sentence that follows the explanation of a cause that concerns certificates or TCP, or "".
func (c Cause) details(why string) string {
	if c < UnknownCA || why == "" {
		return ""
	}
	return strings.TrimSuffix(clean(why, 2*maxWhy), ".") + "."
}

// DiffersAtBootstrap reports whether the bootstrap server has its own explanation of the cause with the given name.
func DiffersAtBootstrap(name string) bool {
	for c := range bootstrapSentences {
		if c.String() == name {
			return true
		}
	}
	return false
}
