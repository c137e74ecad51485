package app

import (
	"net/netip"

	"dormouse/actors/bootstrap"
	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/actors/shell"
	"dormouse/codec/ids"
)

// loader reads what the shell runs for a client: its endpoint and its bootstrap.
func (a *App) loader() func(*endpoint.Shard, ids.Endpoint) (shell.Cell, error) {
	env := &bootstrap.Env{
		Configs: &client.Configs{
			Env:       a.env,
			Server:    func(secure bool) string { return a.publicURI(secure, a.CoAP, a.CoAPS) },
			Bootstrap: func(secure bool) string { return a.publicURI(secure, a.BootstrapCoAP, a.BootstrapCoAPS) },
			Certificates: func(name, host string, atBootstrap bool) (client.ServerCertificate, error) {
				return a.serverCertificates.ForBootstrap(name, host, atBootstrap)
			},
			SMSSender: func(tenant string) (string, bool, error) { return a.waking.SMSSender(tenant) },
		},
		Random: a.env.Random,
	}
	return func(s *endpoint.Shard, id ids.Endpoint) (shell.Cell, error) { return client.Load(s, id, env) }
}

// publicURI is how devices reach the first listener of a kind from outside; "" where
// nobody said by which name, or there is no listener.
func (a *App) publicURI(secure bool, plain, sealed func() []netip.AddrPort) string {
	if a.config.PublicHost == "" {
		return ""
	}
	if secure {
		return a.addressOf("coaps", a.config.PublicHost, sealed)
	}
	return a.addressOf("coap", a.config.PublicHost, plain)
}
