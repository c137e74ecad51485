package app

import (
	"fmt"
	"net/netip"
	"time"

	"dormouse/node/config"
	"dormouse/node/transport/ingress"
)

// gatherFor is what a datagram may wait under steady load. A radio link takes ten times as long.
const gatherFor = 6 * time.Millisecond

// openSockets binds the CoAP and DTLS listeners; nothing is read yet.
func (a *App) openSockets(Options) (err error) {
	c := &a.config
	if len(c.CoAP)+len(c.CoAPS)+len(c.BootstrapCoAP)+len(c.BootstrapCoAPS) == 0 {
		return nil
	}
	a.sockets, err = ingress.Listen(ingress.Options{
		Addresses: c.CoAP, Secure: c.CoAPS, Bootstrap: c.BootstrapCoAP, SecureBootstrap: c.BootstrapCoAPS,
		Gather: gatherFor, GivesWay: givesWay, Events: a.socketEvents(),
		Slack: func(now time.Time) time.Duration { return a.engine.IntakeDelay(now) },
	})
	if err != nil {
		return fmt.Errorf("cannot listen for CoAP: %w", err)
	}
	a.egress.Sockets = a.sockets
	return nil
}

// CoAP are the addresses that are listened on; ports are those of the kernel.
func (a *App) CoAP() []netip.AddrPort { return a.listeners((*ingress.Sockets).Addresses) }

// CoAPS are those of DTLS, likewise.
func (a *App) CoAPS() []netip.AddrPort { return a.listeners((*ingress.Sockets).Secure) }

// BootstrapCoAP are those of the bootstrap server, without any that gave way.
func (a *App) BootstrapCoAP() []netip.AddrPort { return a.listeners((*ingress.Sockets).Bootstrap) }

// BootstrapCoAPS are those of its DTLS, likewise.
func (a *App) BootstrapCoAPS() []netip.AddrPort {
	return a.listeners((*ingress.Sockets).SecureBootstrap)
}

func (a *App) listeners(of func(*ingress.Sockets) []netip.AddrPort) []netip.AddrPort {
	if a.sockets == nil {
		return nil
	}
	return of(a.sockets)
}

// givesWay reports the listeners that nobody asked for: their ports belong to CoAP, and
// so perhaps to another server on the same machine.
func givesWay(address string) bool {
	return address == config.DefaultBootstrapCoAP || address == config.DefaultBootstrapCoAPS
}

func (a *App) tellListeners() {
	for _, kind := range []struct {
		serves    string
		addresses []netip.AddrPort
	}{
		{"serving CoAP", a.CoAP()}, {"serving CoAP over DTLS", a.CoAPS()},
		{"serving CoAP over TCP", a.CoAPOverTCP()}, {"serving CoAP over TLS", a.CoAPOverTLS()},
		{"serving bootstrap over CoAP", a.BootstrapCoAP()}, {"serving bootstrap over DTLS", a.BootstrapCoAPS()},
	} {
		for _, address := range kind.addresses {
			a.logger.Info(kind.serves, "address", address.String())
		}
	}
}
