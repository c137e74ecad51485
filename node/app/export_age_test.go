package app

import (
	"net/http"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/admin"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/route"
)

// Socketless is how a test reaches a node that has no listeners, as it must on a simulated clock.
type Socketless struct {
	API     http.Handler
	Env     *endpoint.Env
	Post    func(ids.Endpoint, endpoint.Event) error
	Receive func(wire.ReturnPath, []byte)
}

// StartSocketless starts the node, which passes all its datagrams to sent.
func (a *App) StartSocketless(sent func(wire.ReturnPath, []byte)) (Socketless, error) {
	a.egress.Tap = sent
	if err := a.Start(); err != nil {
		return Socketless{}, err
	}
	router := a.newRouter()
	guard := &route.Guard{Shell: a.shell, Key: a.env.Key, Shards: a.env.Shards, Front: noHandshakes{}, Count: a.counts.fault}
	return Socketless{admin.NewHandler(a.apiOptions()), a.env, a.shell.Post, func(path wire.ReturnPath, datagram []byte) {
		if path.Secure() {
			guard.Receive(path, datagram)
		} else {
			router.ReceiveAfter(0, path, datagram)
		}
	}}, nil
}

type noHandshakes struct{}

func (noHandshakes) Handles(wire.ReturnPath, []byte) bool { return false }
func (noHandshakes) Receive(wire.ReturnPath, []byte)      {}

// FailHandshake reports a failed DTLS handshake, which a node without sockets cannot make.
func (a *App) FailHandshake(f dtls.Failed) { a.rejections.HandshakeFailed(f) }
