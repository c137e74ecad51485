package provision

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// maxSent is how long a name may be that a device can say in a Register: one option of CoAP
// has at most 255 bytes (RFC 7252, 5.10), and "ep=" stands before it.
const maxSent = 252

// possible refuses what is well formed, but with which no bootstrap or no registration
// could ever succeed.
func (b *builder) possible(bootstrapMode SecurityMode) {
	d := &b.device
	if n := len(d.Endpoint); n > maxSent && d.Mode == NoSec { // else the identity may say the name
		b.about("endpointId", fmt.Sprintf("has %d bytes, and a device can register with at most %d", n, maxSent))
	}
	if d.GenerateBootstrapServer.Value {
		switch off := b.rules.Off; {
		case b.rules.Unreachable:
			b.about("generateBootstrapServerConfig", "needs the address of the bootstrap server, which nobody told the nodes: start them with --public-host")
		case bootstrapMode == NoSec && off.BootstrapCoAP:
			b.about("generateBootstrapServerConfig", "needs a bootstrap server over plain CoAP, and --bootstrap-coap is off")
		case (bootstrapMode == PSK || bootstrapMode.UsesKeyPair()) && off.BootstrapCoAPS:
			b.about("generateBootstrapServerConfig", "needs a bootstrap server over DTLS, and --bootstrap-coaps is off")
		}
	}
	written := max(len(d.Servers), 1)
	if d.GenerateBootstrapServer.Value {
		written++
	}
	if last := int(d.SecurityInstanceOffset.Value) + written - 1; last > maxServerID {
		b.about("securityInstanceOffset", fmt.Sprintf("leaves no room for %d instances up to %d", written, maxServerID))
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

const ownBootstrap = "is the address of the bootstrap server, where no device registers: name the port of the LwM2M server"

// isBootstrap says that an address, which may leave out its port, is one of the bootstrap
// server.
func (b *builder) isBootstrap(uri string) bool {
	if uri == "" || len(b.rules.Bootstrap) == 0 {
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
	host := strings.TrimSuffix(u.Host, ":"+u.Port()) // with the brackets of IPv6
	return slices.Contains(b.rules.Bootstrap, strings.ToLower(host+":"+port))
}
