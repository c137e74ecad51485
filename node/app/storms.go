package app

import (
	"cmp"
	"runtime"
	"runtime/debug"

	"dormouse/codec/ids"
	"dormouse/node/config"
	"dormouse/node/route"
)

// helloQueueBytes hold about 200 000 ClientHellos, but are at most an eighth of the memory limit.
func helloQueueBytes() int { return int(min(128<<20, debug.SetMemoryLimit(-1)/8)) }

// handshakesPerProcessor and their Registers take a third to a half of it.
const handshakesPerProcessor = 1000

func handshakeRate(c config.Config) int {
	return cmp.Or(c.HandshakeRate, handshakesPerProcessor*runtime.GOMAXPROCS(0))
}

func (a *App) logStorm(begins bool) {
	if begins {
		a.logger.Warn("a storm of DTLS handshakes: they wait for their turn (--handshake-rate)")
	} else {
		a.logger.Info("no DTLS handshake waits any more")
	}
}

// tenantOfHandle spares a node with one tenant the reading of its devices.
func (a *App) tenantOfHandle(handle uint32) string {
	if a.onlyManagement() {
		return ""
	}
	return a.tenantReader.Tenant(handle)
}

func (a *App) newRegisterQueue(tenants *route.TenantCache) *route.RegisterQueue {
	return route.NewRegisterQueue(route.RegisterOptions{
		Shell: a.shell, Backlog: a.shell.Backlog, Tenant: tenants.Tenant, Answer: a.answer, Count: a.counts.fault,
		Leads: func(id ids.Endpoint) bool { return a.shell.Leads(a.env.Shards.Of(id)) },
	})
}
