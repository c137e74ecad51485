package endpoint

import (
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// DownloadClient is who asked for a block of firmware.
type DownloadClient struct {
	Path wire.ReturnPath
	// Endpoint has the DTLS session that the request came in; 0 over plain CoAP.
	Endpoint ids.Endpoint
	// Side is the sign of that session; zero for the main session.
	Side wire.Sign
	// MaxMessage is the longest answer that the session carries, in bytes; 0: any.
	MaxMessage int
}

// DownloadAnswer is an encoded answer to a request for firmware. As an event it is sealed
// and sent, if the session of the request is still there.
type DownloadAnswer struct {
	Client  DownloadClient
	Message []byte
}

func (ev *DownloadAnswer) handle(e *Endpoint, _ time.Time, fx *Effects) {
	if ev.Client.Side == (wire.Sign{}) {
		e.conn().SendAuthenticated(ev.Message, fx)
		return
	}
	e.strange = true // nothing of the main session changes
	e.conn().SendInSideSession(ev.Client.Side, ev.Client.Path, ev.Message, fx)
}

func (*DownloadAnswer) refuse(error) {}

// download hands a request for firmware to Env.Download.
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
