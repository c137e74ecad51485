package client

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
)

// withGate closes a configuration to clients without DTLS, unless package keyring allows them to have its secrets.
func (c *Client) withGate(stored *bootstrap.Config) (*bootstrap.Config, error) {
	if stored.Account.Mode != bootstrap.NoSec {
		return stored, nil
	}
	if c.endpoint.IsConfigurationOutdated(stored.Serial) { // the gate would apply to newer secrets than these
		return nil, errKeysChanging
	}
	c.bootstrap.mayGoElsewhere = stored.MayGoElsewhere
	c.bootstrap.delivered = time.Time{}
	if stored.MayGoElsewhere {
		c.bootstrap.delivered = c.bootstrap.session.KeysTakenAt()
	}
	config := *stored
	config.IsClosed = !c.endpoint.IsPlainBootstrapOpen(c.bootstrap.now, c.bootstrap.delivered)
	return &config, nil
}

// RepeatsPlainBootstrap returns the endpoint name of a device that has asked for its keys without DTLS more often than it
// was allowed to, and about which no operator has decided. For any other device it returns "". The argument stored is the
// device's record of wire.ClassBootstrap.
func RepeatsPlainBootstrap(env *endpoint.Env, id ids.Endpoint, stored []byte) string {
	const eventsOfOneBootstrap = 2
	r, err := parseRecord(stored)
	if err != nil || r.Events <= eventsOfOneBootstrap {
		return ""
	}
	p, found, _ := readProvision(env, id) // a device whose configuration cannot be read is not named
	if !found || !keyring.ExposesSecrets(&p.Device) || !p.Gate.IsUndecided() {
		return ""
	}
	return p.Device.Endpoint
}

// isOwnServer reports whether a server is known to be this cluster. Without --public-host, no server is.
func (c *Configs) isOwnServer(s bootstrap.Server) bool {
	address := addressOf(s.URI)
	return address != "" && slices.Contains([]string{addressOf(c.Server(false)), addressOf(c.Server(true))}, address)
}

// defaultPorts has the port of each scheme (RFC 7252 and RFC 8323).
var defaultPorts = map[string]string{"coap": "5683", "coaps": "5684", "coap+tcp": "5683", "coaps+tcp": "5684"}

// addressOf returns the host and port of a URI, or "" if it has no host.
func addressOf(uri string) string {
	u, err := url.Parse(uri)
	if err != nil || u.Hostname() == "" {
		return ""
	}
	return net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), defaultPorts[u.Scheme]))
}
