package app

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/shell"
	"dormouse/codec/ids"
	"dormouse/node/admin"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/metrics"
	"dormouse/node/transport/coaptcp"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/ingress"
	"dormouse/persistence/store"
)

// counts are the counters of what happens with every datagram.
type counts struct {
	faults  [intake.Faults]atomic.Uint64
	notices [endpoint.NoticeKinds]atomic.Uint64

	handshakes  atomic.Uint64 // done
	handshaking atomic.Int64  // nanoseconds from the ClientHello with a cookie to the end of those
	failed      [dtls.FailureKinds]atomic.Uint64
	refused     [dtls.Refusals]atomic.Uint64
	resumptions [dtls.ResumptionResults]atomic.Uint64

	strayRecords atomic.Uint64 // DTLS records that have matched no session
	strayHistory doctor.StrayHistory

	connectionFaults [coaptcp.FaultKinds]atomic.Uint64
}

func (c *counts) fault(f intake.Fault) { c.faults[f].Add(1) }

// notify counts and, at debug level, logs what happened to endpoints.
func (a *App) notify(list []endpoint.Notice) {
	debug := a.logger.Enabled(context.Background(), slog.LevelDebug)
	for _, n := range list {
		a.counts.notices[n.Kind].Add(1)
		if n.Refused != nil && n.Refused.Why != endpoint.WhyNoRegistration {
			a.rejections.RequestRejected(n.Kind, n.Refused)
		}
		if r := n.Refused; r != nil && r.IsAboutSender {
			a.addressGuard.Rejected(r, a.env.Key.Endpoint(r.Name))
		}
		if n.Kind == endpoint.AddressRegained {
			a.sharedSockets.NoteRegain(n.Name, time.Now())
		}
		if debug {
			a.logger.Debug("endpoint", "event", n.Kind.String(), "name", n.Name, "detail", n.Detail)
		}
	}
}

func (a *App) shellEvents() shell.Events {
	return shell.Events{
		Panicked: func(p shell.Panic) {
			a.logger.Error("an endpoint failed and was stopped", "endpoint", uint64(p.Endpoint), "reason", p.Reason, "stack", string(p.Stack))
		},
		LoadFailed: func(id ids.Endpoint, err error) {
			a.logger.Error("an endpoint cannot be loaded", "endpoint", uint64(id), "error", err)
		},
		CommitFailed: func(id ids.Shard, err error) {
			level := slog.LevelWarn
			if errors.Is(err, endpoint.ErrElsewhere) || errors.Is(err, endpoint.ErrMoved) { // as with every move of a shard
				level = slog.LevelDebug
			}
			a.logger.Log(context.Background(), level, "cannot commit a batch of device changes to a shard", "shard", int(id), "error", err)
		},
		Unserved: func(id ids.Shard, gap time.Duration) {
			a.logger.Info("a shard had no leader for some time; the registration lifetimes of its devices are extended", "shard", int(id), "for", gap)
		},
		TimersFailed: func(id ids.Shard, err error) {
			a.logger.Error("cannot read the stored timers of a shard", "shard", int(id), "error", err)
		},
	}
}

func (a *App) socketEvents() ingress.Events {
	return ingress.Events{
		BufferShort: func(b ingress.BufferShort) {
			a.logger.Warn("the kernel granted a smaller receive buffer than requested; raise net.core.rmem_max", "address", b.Address.String(), "asked", b.Asked, "granted", b.Granted)
		},
		Taken: func(address string) {
			a.logger.Warn("this node cannot serve bootstrap on a port that another program uses; "+
				"set --bootstrap-coap and --bootstrap-coaps to other addresses or to off", "address", address)
		},
		KernelDrops: func(d ingress.KernelDrops) {
			a.logger.Warn("the kernel dropped datagrams", "address", d.Address.String(), "count", d.New)
		},
		ReadFailed: func(f ingress.ReadFailed) {
			a.logger.Error("reading a socket failed", "address", f.Address.String(), "error", f.Err)
		},
	}
}

func (a *App) storeEvents() store.Events {
	return store.Events{
		Stuck: func(stuck bool, since time.Time) {
			if stuck {
				a.logger.Error("the disk is not responding; this node will not lead any shards until the disk responds again", "since", since)
			} else {
				a.logger.Warn("the disk is responding again")
			}
		},
		Stalled: func(reason string) { a.logger.Warn("the store is delaying writes", "reason", reason) },
	}
}

func (a *App) served(s admin.Served) {
	a.listen.Request(metrics.Request{Method: s.Method, Route: s.Route, Status: s.Status, Duration: s.Duration})
}

// Failed gets the fault after which the node must end: all that was
// acknowledged is on the disk.
func (a *App) Failed() <-chan error { return a.failed }

func (a *App) fail(err error) {
	select {
	case a.failed <- err:
	default: // the first one counts
	}
}
