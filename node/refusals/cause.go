package refusals

import "strings"

// Cause is why a device was refused.
type Cause uint8

const (
	Other           Cause = iota // the words of the refusal follow
	UnknownEndpoint              // nobody registered the name
	ForeignName                  // the name is not that of the key
	Quota                        // of devices of the tenant
	DiskFull
	PlainCoAP // a device with a key came without it
	Suspended // it, or its tenant
	NoName    // neither a key nor ep=

	UnknownIdentity
	WrongKey
	NoKey // it was taken away
	Silent
	GaveUp
	BrokenHandshake
	OldDTLS
	NoSuite
	TooManyHandshakes

	NoDTLS          // plain CoAP at a port of DTLS
	DTLS            // the other way round
	BootstrapHere   // at the port of the LwM2M server
	RegisterHere    // at that of the bootstrap server
	BootstrapSecure // the registration wants DTLS for it
	BootstrapPlain  // or does not

	// The causes about certificates and raw public keys.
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
	causes
)

var causeTexts = [causes]struct{ name, sentence string }{
	Other:           {"bad_request", "The request of the device cannot be taken"},
	UnknownEndpoint: {"unknown_endpoint", "No device with this name is registered: dormouse devices add registers it, and --accept-unknown lets in whoever comes."},
	ForeignName:     {"foreign_name", "The device proves itself with a key that belongs to another name: change its name, or register this key for it."},
	Quota:           {"quota", "The tenant may have no more devices: remove one, or raise its quota with dormouse tenants quota."},
	DiskFull:        {"disk_full", "The disk has no room for a new registration."},
	PlainCoAP:       {"plain_coap", "The device has a key here and came without DTLS: let it speak coaps://, or take the key away with dormouse credentials remove."},
	Suspended:       {"suspended", "The device or its tenant is suspended: dormouse devices resume, or dormouse tenants resume, lets it in again."},
	NoName:          {"no_name", "The device does not say its name: without DTLS its request needs the parameter ep."},

	UnknownIdentity:   {"unknown_identity", "No device has this PSK identity: look for a slip in it, or register it with dormouse credentials add."},
	WrongKey:          {"wrong_key", "The device has another key than the one that is registered for its PSK identity: dormouse credentials add --replace changes the latter."},
	NoKey:             {"no_key", "The key that the device proved itself with was taken away or replaced: it has to begin anew with the present one."},
	Silent:            {"silent", "The device began a DTLS handshake and fell silent: perhaps a firewall or a small MTU keeps the answers from it."},
	GaveUp:            {"gave_up", "The device broke the DTLS handshake off: its own log says why. Often it does not like the cipher suite or has no such key."},
	BrokenHandshake:   {"broken_handshake", "The DTLS handshake of the device makes no sense to this server."},
	OldDTLS:           {"dtls_version", "The device does not speak DTLS 1.2."},
	NoSuite:           {"no_suite", "The device offers no cipher suite for pre-shared keys that is known here, such as TLS_PSK_WITH_AES_128_CCM_8."},
	TooManyHandshakes: {"too_many_handshakes", "Too many DTLS handshakes are under way, or failed of late, from the network of the device: it is let in again within a minute or so."},

	NoDTLS:          {"no_dtls", "The device speaks plain CoAP to a port of DTLS: let it use coaps://, or the port of plain CoAP."},
	DTLS:            {"dtls", "The device speaks DTLS to a port of plain CoAP: let it use the port for coaps://."},
	BootstrapHere:   {"bootstrap_here", "The device asks the LwM2M server for its bootstrap: the bootstrap server listens on a port of its own."},
	RegisterHere:    {"register_here", "The device registers at the bootstrap server: the LwM2M server listens on a port of its own."},
	BootstrapSecure: {"bootstrap_plain", "The device is registered for bootstrap over DTLS and came without: let it use coaps://, or change bootstrapSecurityMode."},
	BootstrapPlain:  {"bootstrap_secure", "The device is registered for bootstrap without DTLS and came with it: change bootstrapSecurityMode."},

	UnknownCA:      {"unknown_ca", "The certificate is from an unknown CA, or one that is not enabled for the tenant of the device: dormouse certificates add makes the tenant trust it."},
	Expired:        {"expired", "The certificate of the device, or of a CA above it, has expired."},
	NotYetValid:    {"not_yet_valid", "The certificate of the device, or of a CA above it, is not yet valid: check the clocks of the CA and of this server."},
	Revoked:        {"revoked", "The certificate of the device, or of a CA above it, is revoked."},
	OtherName:      {"other_name", "The certificate has another name than the device: its common name (CN) must be the endpoint name."},
	WrongMode:      {"wrong_mode", "The device is registered with another security mode: change securityMode or bootstrapSecurityMode."},
	OtherKey:       {"other_key", "The device has another public key than its registration says for this server."},
	BadCertificate: {"bad_certificate", "The certificate of the device cannot be used."},
	UnknownKey:     {"unknown_key", "No device has this raw public key: register it with securityMode RPK."},
	NoCertificate:  {"no_certificate", "The device chose a cipher suite for certificates and sent none."},
	WrongSignature: {"wrong_signature", "The device does not have the private key of its certificate or raw public key."},
	OursRefused:    {"server_certificate_refused", "The device does not accept the certificate of this server: check /0/x/4, the server name, and the clock of the device."},
	UnprovenCA:     {"unproven_ca", "The device is not registered, and its CA registers devices only after dormouse certificates prove or approve."},
}

// String is one word, for programs.
func (c Cause) String() string { return causeTexts[c].name }

// sentence says what helps; why are the words of a refusal that has no cause of its own.
func (c Cause) sentence(why string) string {
	s := causeTexts[c].sentence
	if c >= UnknownCA && why != "" {
		return s + " " + strings.TrimSuffix(clean(why, 2*maxWhy), ".") + "."
	}
	if c != Other {
		return s
	}
	if why = clean(why, maxWhy); why != "" {
		s += ": " + why
	}
	return strings.TrimSuffix(s, ".") + "."
}
