package app

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"

	"dormouse/actors/overload"
	"dormouse/codec/ids"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/route"
)

// helloQueueBytes returns the size limit of the queue for DTLS ClientHellos. The limit is 128 MiB,
// which holds about 200 000 ClientHellos, but at most one eighth of the process's memory limit.
func helloQueueBytes() int { return int(min(128<<20, debug.SetMemoryLimit(-1)/8)) }

// slowsHandshakes reports whether the node's backlog is so long that the rate of DTLS handshakes should
// be reduced.
func (a *App) slowsHandshakes() bool { return a.shell.Backlog() >= overload.SlowHandshakes }

func (a *App) waitingHandshakes() int {
	if a.front == nil {
		return 0
	}
	return a.front.Waiting()
}

func (a *App) newHandshakeRate() *dtls.Governor {
	meter := dtls.CPUMeter{Root: os.DirFS("/"), Processors: func() int { return runtime.GOMAXPROCS(0) }}
	g := &dtls.Governor{Front: a.front, Meter: meter, Behind: a.slowsHandshakes}
	g.Fix(a.config.HandshakeRate)
	return g
}

func (a *App) governHandshakes(ctx context.Context) {
	if a.front != nil {
		a.handshakeRate.Run(ctx)
	}
}

func (a *App) logStorm(begins bool) {
	if begins {
		a.logger.Warn("too many DTLS handshakes at once; new handshakes are being queued (see --handshake-rate)")
	} else {
		a.logger.Info("DTLS handshakes are no longer being queued")
	}
}

// tenantOfHandle returns the tenant of the device with the given handle, a 32-bit number that identifies the
// device. If the management tenant is the only tenant, it returns "", which stands for that tenant, without
// reading the device's record.
func (a *App) tenantOfHandle(handle uint32) string {
	if a.onlyManagement() {
		return ""
	}
	return a.tenantReader.Tenant(handle)
}

func (a *App) knowsHandle(handle uint32) bool { return a.tenantReader.Knows(handle) }

func (a *App) newRegisterQueue(tenants *route.TenantCache) *route.RegisterQueue {
	return route.NewRegisterQueue(route.RegisterOptions{
		Shell: a.shell, Backlog: a.shell.Backlog, Known: a.knowsHandle, Tenant: tenants.Tenant, Answer: a.egress.Answer, Count: a.counts.fault,
		Leads: func(id ids.Endpoint) bool { return a.shell.Leads(a.env.Shards.Of(id)) },
	})
}
