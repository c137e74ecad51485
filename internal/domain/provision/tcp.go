package provision

import (
	"cmp"
	"strings"
)

// The URI schemes of CoAP over TCP and over TLS (RFC 8323, section 8).
const (
	tcpScheme = "coap+tcp"
	tlsScheme = "coaps+tcp"
)

func hasScheme(uri, scheme string) bool {
	actual, _, _ := strings.Cut(uri, "://")
	return strings.EqualFold(actual, scheme)
}

func isOverTCP(uri string) bool { return hasScheme(uri, tcpScheme) || hasScheme(uri, tlsScheme) }

// tcpMismatch returns why a URI for TCP or TLS cannot be used with a security mode, or "" if it can.
func tcpMismatch(uri string, mode SecurityMode) string {
	isTLS := hasScheme(uri, tlsScheme)
	switch mode {
	case "": // the mode is missing or invalid, which is reported already
	case NoSec:
		if isTLS {
			return "must begin with coap+tcp:// for NO_SEC over TCP"
		}
	case X509, EST:
		if !isTLS {
			return "must begin with coaps+tcp:// for " + string(mode) + " over TCP"
		}
	default:
		return "must begin with coaps:// for " + string(mode) +
			", because CoAP over TLS (coaps+tcp://) needs a certificate: use the security mode X509 or EST for it"
	}
	return ""
}

// checkBindings records an error for each binding that names another transport than the URI of its server. A client
// would be unable to register with such a server account.
func (b *builder) checkBindings() {
	d := &b.device
	if len(d.Servers) == 0 && !b.faulty("lwm2mServerUri") && !b.faulty("bindingMode") {
		if reason := bindingMismatch(d.ServerURI, d.Binding); reason != "" {
			b.about("bindingMode", reason)
		}
	}
	for i, s := range d.Servers {
		at := serverName(i)
		reason := bindingMismatch(s.URI, cmp.Or(s.Binding, d.Binding))
		if reason != "" && !b.faulty(member(at, "uri")) && !b.faulty(member(at, "binding")) {
			b.fault(&servers.columns[servers.names["binding"]].Field, at, reason)
		}
	}
}

func bindingMismatch(uri string, binding Binding) string {
	switch {
	case binding == "" || isOverTCP(uri) == (binding == BindingT):
		return ""
	case binding == BindingT:
		return "must be U or UQ unless the server URI begins with coap+tcp:// or coaps+tcp://"
	}
	return "must be T for a server URI that begins with coap+tcp:// or coaps+tcp://"
}
