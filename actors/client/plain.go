package client

import (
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
	var deliveredElsewhere time.Time
	last := c.bootstrap.session.Last()
	if stored.IsForOtherServers && last != nil && last.Reason == "" {
		deliveredElsewhere = last.At
	}
	config := *stored
	config.IsClosed = !c.endpoint.IsPlainBootstrapOpen(c.bootstrap.now, deliveredElsewhere)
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

// areOtherServers reports whether none of the servers has the host of this cluster. It is false if that host is unknown.
func (c *Configs) areOtherServers(servers []bootstrap.Server) bool {
	own := hostOf(c.Bootstrap(false))
	return own != "" && !slices.ContainsFunc(servers, func(s bootstrap.Server) bool { return strings.EqualFold(hostOf(s.URI), own) })
}

func hostOf(uri string) string {
	address, err := url.Parse(uri)
	if err != nil {
		return ""
	}
	return address.Hostname()
}
