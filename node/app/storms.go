package app

import (
	"cmp"
	"runtime"
	"runtime/debug"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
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

func (a *App) newRegisterQueue() *route.RegisterQueue {
	return route.NewRegisterQueue(route.RegisterOptions{
		Shell: a.shell, Backlog: a.shell.Backlog, Tenant: a.tenantInQueue, Answer: a.answer, Count: a.counts.fault,
		Leads: func(id ids.Endpoint) bool { return a.shell.Leads(a.env.Shards.Of(id)) },
	})
}

// strangers is the line of devices that nobody knows. No tenant has this name.
const strangers = "?"

// tenantInQueue reads this node's own replica: a wrong answer only costs a place in a queue.
func (a *App) tenantInQueue(id ids.Endpoint) string {
	raw, found, err := a.store.Get(a.env.Shards.Of(id), wire.ClassRegistration, wire.EndpointKey(id), nil)
	if err != nil || !found {
		return strangers
	}
	r, err := endpoint.ParseRegistration(raw)
	if err != nil {
		return strangers
	}
	return r.Tenant
}
