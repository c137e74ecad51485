package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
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
		Keys: a.keys, Send: a.answer, Commit: a.establish, Transient: isTransient, MaxHalfOpen: a.config.MaxHandshakes,
		QueueBytes: helloQueueBytes(), Busy: a.slowsHandshakes,
		Events: a.frontEvents(), Audit: o.Audit, Certificate: a.handshakeCertificate, Authenticate: a.authenticate,
	}
	if a.config.ConnectionIDs {
		options.NewCID = a.newCID
		options.Stays = func(path wire.ReturnPath) bool { return path.Bootstrap() }
	}
	a.allowResumption(&options)
	if a.front, err = dtls.New(options); err != nil {
		return fmt.Errorf("app: cannot prepare for DTLS handshakes: %w", err)
	}
	a.handshakeRate = a.newHandshakeRate()
	return nil
}

// isTransient reports that a shard had no leader, or that its leader had no room or no time.
func isTransient(err error) bool {
	return errors.Is(err, api.ErrBusy) || errors.Is(err, api.ErrUnknown) || errors.Is(err, endpoint.ErrBusy) || errors.Is(err, context.DeadlineExceeded)
}

// keys returns the pre-shared keys of an identity, at the server that the path leads to.
func (a *App) keys(path wire.ReturnPath, identity []byte) (all []dtls.Credential, err error) {
	lookup := a.credentials.KnownKeys
	if path.Bootstrap() {
		lookup = a.credentials.KnownBootstrapKeys
	}
	keys, ended, err := lookup(identity)
	for _, k := range keys {
		all = append(all, dtls.Credential{Key: k.Secret, Endpoint: k.Endpoint, Serial: k.Serial})
	}
	for _, k := range ended {
		all = append(all, dtls.Credential{Key: k.Secret, Endpoint: k.Endpoint, IsEnded: true})
	}
	return all, err
}

// maxCIDTries bounds the search for a Connection ID that no session has: with a
// million sessions in a shard one in 4000 is taken.
const maxCIDTries = 4

// maxShardTries bounds the search for a shard that is led here: with fewer than one
// in fifty of them the signpost may lie elsewhere, at the price of a call.
const maxShardTries = 100

// newCID makes a Connection ID of a shard that this node leads, if there is one. A
// shard that cannot be read gives whichever comes first, as does one where none is
// found: it would cut an older session off.
func (a *App) newCID() (cid ids.CID) {
	for range maxCIDTries {
		shard := a.randomLedShard()
		cid = a.env.Key.NewCID(shard, a.env.Random())
		sign := wire.CIDSign(cid)
		if _, taken, err := a.store.Get(shard, sign.Class, sign.Key(), nil); err != nil || !taken {
			break
		}
	}
	return cid
}

// randomLedShard returns a shard that this node leads, or any shard if it finds none.
func (a *App) randomLedShard() ids.Shard {
	shard := ids.Shard(a.env.Random() % uint32(a.env.Shards))
	for tries := 0; tries < maxShardTries && !a.shell.Leads(shard); tries++ {
		shard = ids.Shard(a.env.Random() % uint32(a.env.Shards))
	}
	return shard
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
