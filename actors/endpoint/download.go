package endpoint

import (
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// DownloadClient identifies the sender of a request for a block of firmware.
type DownloadClient struct {
	Path wire.ReturnPath
	// Endpoint owns the DTLS session in which the request arrived. It is 0 for unencrypted CoAP.
	Endpoint ids.Endpoint
	// Side identifies that session if it is a side session. It is zero for the main session.
	Side wire.Sign
	// MaxMessage is the maximum size of a response in that session, in bytes. 0 means no limit.
	MaxMessage int
}

// DownloadAnswer is the event that sends an encoded firmware download response to a device over DTLS. The response is
// dropped if the session of the request no longer exists.
type DownloadAnswer struct {
	Client  DownloadClient
	Message []byte
}

func (ev *DownloadAnswer) handle(e *Endpoint, _ time.Time, fx *Effects) {
	if ev.Client.Side == (wire.Sign{}) {
		e.conn().SendAuthenticated(ev.Message, fx)
		return
	}
	e.skipConclude = true // the state of the main session does not change
	e.conn().SendInSideSession(ev.Client.Side, ev.Client.Path, ev.Message, fx)
}

func (*DownloadAnswer) refuse(error) {}

// download forwards a device's request for a firmware block to the download handler, Env.Download. The handler receives
// a copy of the request after the current event has been committed.
func (e *Endpoint) download(client DownloadClient, request *coap.Message, fx *Effects) {
	serve := e.shard.Env.Download
	if serve == nil {
		return
	}
	client.Endpoint = e.id
	m := request.Clone()
	fx.Replies = append(fx.Replies, func(failed error) {
		if failed == nil {
			serve(client, m)
		}
	})
}
