package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
	"dormouse/node/api"
	"dormouse/node/service/fleet"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/route"
)

// openFront makes handshakes possible, where there is a DTLS listener. TLS shares its rate limit.
func (a *App) openFront(o Options) (err error) {
	if len(a.config.CoAPS)+len(a.config.BootstrapCoAPS)+len(a.config.TCP.CoAPS) == 0 {
		return nil
	}
	a.hellos = route.NewHellos()
	a.lateTraffic = fleet.NewLateTraffic()
	options := dtls.Options{
		Keys: a.credentials.HandshakeKeys, Send: a.egress.Answer, Commit: a.establish, Transient: isTransient, MaxHalfOpen: a.config.MaxHandshakes,
		QueueBytes: helloQueueBytes(), Busy: a.slowsHandshakes,
		Events: a.frontEvents(), Audit: o.Audit, Certificate: a.handshakeCertificate, Authenticate: a.authenticate,
	}
	if a.config.ConnectionIDs {
		options.NewCID = a.sessionIDs().NewCID
		options.Stays = func(path wire.ReturnPath) bool { return path.Bootstrap() }
	}
	a.allowResumption(&options)
	if a.front, err = dtls.New(options); err != nil {
		return fmt.Errorf("cannot prepare for DTLS handshakes: %w", err)
	}
	a.handshakeRate = a.newHandshakeRate()
	return nil
}

func (a *App) sessionIDs() route.SessionIDs {
	return route.SessionIDs{Env: a.env, Leads: a.shell.Leads}
}

// isTransient reports that a shard had no leader, or that its leader had no room or no time.
func isTransient(err error) bool {
	return errors.Is(err, api.ErrBusy) || errors.Is(err, api.ErrUnknown) || errors.Is(err, endpoint.ErrBusy) || errors.Is(err, context.DeadlineExceeded)
}

// establish takes a finished handshake to the endpoint that it was made as.
func (a *App) establish(e dtls.Established, done func(error)) {
	window := dtlsrec.Window{}
	window.Accept(e.ReceivedSequence)
	s, err := session.New(session.Established{
		Secrets: e.Secrets, Identity: string(e.Identity), Local: e.LocalCID, HasLocal: e.HasCID,
		Peer: e.PeerCID, Sent: e.NextSequence, Window: window, Proof: e.Proof, RecordLimit: e.RecordLimit,
	})
	if err != nil {
		done(err)
		return
	}
	a.postEstablish(e.Endpoint, &endpoint.Establish{
		Session: s, Path: e.Path, Serial: e.Serial, Reply: done, Resumption: e.Resumption, IsResumed: e.IsResumed,
		WantsToResume: a.wantsToResume(e), Age: e.Age, Traffic: traffic.Handshake{Counts: e.Traffic},
	})
}

// postEstablish takes a new DTLS or TLS session to the named endpoint. It does not block, and ev.Reply is called once.
func (a *App) postEstablish(name string, ev *endpoint.Establish) {
	id := a.env.Key.Endpoint(name)
	if a.router != nil {
		a.router.Establish(id, ev)
		return
	}
	if err := a.shell.Post(id, ev); err != nil {
		ev.Reply(err)
	}
}

// frontEvents count, and log at debug level: strangers make as many as they like.
func (a *App) frontEvents() dtls.Events {
	return dtls.Events{
		Storm:       a.logStorm,
		LateTraffic: a.lateTraffic.Add,
		HandshakeDone: func(d dtls.Done) {
			a.counts.handshakes.Add(1)
			a.counts.handshaking.Add(int64(d.Took))
			a.logger.Debug("handshake done", "peer", d.Path.Peer.String(), "endpoint", d.Endpoint,
				"suite", d.Suite.String(), "cid", d.CID, "resumed", d.IsResumed, "took", d.Took.Round(time.Microsecond))
		},
		HandshakeFailed: func(f dtls.Failed) {
			a.counts.failed[f.Kind].Add(1)
			a.rejections.HandshakeFailed(f)
			a.logger.Debug("handshake failed", "peer", f.Path.Peer.String(), "kind", f.Kind.String(), "error", f.Err)
		},
		Refused: func(r dtls.Refused) {
			a.counts.refused[r.Kind].Add(1)
			a.rejections.HelloRejected(r)
		},
	}
}
