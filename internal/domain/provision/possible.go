package provision

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// maxEndpointNameSent is the maximum length in bytes of an endpoint name that a device can send in a Register
// request. A Uri-Query option holds at most 255 bytes (RFC 7252 section 5.10), including the prefix
// "ep=".
const maxEndpointNameSent = 252

// possible records errors for a device configuration that is well formed but with which bootstrap or
// registration could never succeed.
func (b *builder) possible(bootstrapMode SecurityMode) {
	d := &b.device
	if n := len(d.Endpoint); n > maxEndpointNameSent && d.Mode == NoSec { // with DTLS, the identity can supply the name
		b.about("endpointId", fmt.Sprintf("has %d bytes, but a Register request can carry at most %d", n, maxEndpointNameSent))
	}
	if d.GenerateBootstrapServer.Value {
		switch off := b.rules.Off; {
		case b.rules.Unreachable:
			b.about("generateBootstrapServerConfig", "requires the address of the bootstrap server, which is not configured: "+
				"start the nodes with --public-host")
		case bootstrapMode == NoSec && off.BootstrapCoAP:
			b.about("generateBootstrapServerConfig", "requires a bootstrap server for plain CoAP, but --bootstrap-coap is off")
		case (bootstrapMode == PSK || bootstrapMode.UsesKeyPair()) && off.BootstrapCoAPS:
			b.about("generateBootstrapServerConfig", "requires a bootstrap server for DTLS, but --bootstrap-coaps is off")
		}
	}
	written := max(len(d.Servers), 1)
	if d.GenerateBootstrapServer.Value {
		written++
	}
	if last := int(d.SecurityInstanceOffset.Value) + written - 1; last > maxServerID {
		b.about("securityInstanceOffset", fmt.Sprintf("is too high: bootstrap writes %d Security instances, "+
			"and their IDs must not exceed %d", written, maxServerID))
	}
	if b.isBootstrap(d.ServerURI) {
		b.about("lwm2mServerUri", ownBootstrap)
	}
	for i := range d.Servers {
		if at := serverName(i); b.isBootstrap(d.Servers[i].URI) && !b.faulty(member(at, "uri")) {
			b.fault(&servers.columns[servers.names["uri"]].Field, at, ownBootstrap)
		}
	}
}

const ownBootstrap = "is the address of the bootstrap server, where devices cannot register: use the port of the LwM2M server"

// isBootstrap reports whether uri is an address of the bootstrap server. A URI without a port uses the
// default port of its scheme.
func (b *builder) isBootstrap(uri string) bool {
	if uri == "" || len(b.rules.Bootstrap) == 0 || isOverTCP(uri) { // the bootstrap server has only UDP ports
		return false
	}
	u, err := url.Parse(uri)
	if err != nil {
		return false
	}
	port := u.Port()
	if port == "" {
		port = map[string]string{"coap": "5683", "coaps": "5684"}[strings.ToLower(u.Scheme)] // RFC 7252, 6.1 and 6.2
	}
	host := strings.TrimSuffix(u.Host, ":"+u.Port()) // keeps the brackets of an IPv6 address
	return slices.Contains(b.rules.Bootstrap, strings.ToLower(host+":"+port))
}
