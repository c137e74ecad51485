package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/conn"
	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// conn returns a handle to the device's connection, which manages the DTLS session, CoAP message IDs and cached
// responses. Callers must not retain the handle, because it holds copies of flags that can change.
func (e *Endpoint) conn() conn.Conn {
	at := &e.at
	return conn.Conn{
		Endpoint: e.id, State: &e.connection, Scratch: &e.shard.connScratch, Host: connHost{e},
		Record: conn.Record{
			Path: &at.Path, Unproven: &at.Unproven, MessageID: &at.MessageID,
			Session: &at.Session, Secret: &at.Secret, SecretApart: &at.SecretApart, Changed: &e.saveContact,
			HasCredentials: at.Secured, HasKeyPair: at.KeyPair != 0, OwnsAddress: at.Signposted,
		},
	}
}

// datagram decrypts a received datagram if necessary, and handles each CoAP message in it. It reports whether the
// datagram was accepted as coming from the device.
func (e *Endpoint) datagram(now time.Time, d *Datagram, fx *Effects) bool {
	outcome := e.conn().Receive(now, conn.Datagram{
		Bytes: d.Buffer, IsDTLS: d.Sealed, Path: &d.Path, Message: &d.Message, Plaintext: &d.decrypted, Event: d,
	}, fx)
	if outcome == conn.Unprotected {
		e.rejectUnprotected(d, fx)
		e.shard.meter.sends = len(fx.Sends) // anybody may have sent it, so the rejection does not count either
		return false
	}
	e.countReceived(d)
	return outcome == conn.Accepted
}

// rejectUnprotected rejects an unencrypted message for a device that has credentials. Nothing is stored for it.
func (e *Endpoint) rejectUnprotected(d *Datagram, fx *Effects) {
	fx.AddNotice(PlainRefused, e.name(), d.Path.Peer.String())
	if !d.Message.Code.IsRequest() {
		return
	}
	var reply coap.Message
	intake.Answer(&d.Message, coap.Forbidden, &reply)
	d.received = conn.Received{Raw: d.Buffer}
	e.traceReceived(d, fx)
	raw := fx.SendMessage(d.Path, &reply)
	e.traceSent(&d.Path, raw, fx)
	e.describeRefusal(d, "", fx)
}

// transmit sends a CoAP message other than a request, such as an acknowledgement, to the device. For a device behind a
// gateway, it uses the gateway's connection.
func (e *Endpoint) transmit(path wire.ReturnPath, m *coap.Message, fx *Effects) {
	e.connOwner().conn().Send(path, m, fx)
}

// Knows reports whether the given routing key identifies this device. The key matches if it is the device's network
// address or the Connection ID of one of its DTLS sessions.
func (e *Endpoint) Knows(sign wire.Sign) bool { return e.conn().Knows(sign) }

// connHost provides the callbacks through which a connection delivers messages to its endpoint and reads the endpoint's
// state. It implements conn.Host.
type connHost struct{ e *Endpoint }

func (h connHost) Deliver(now time.Time, event any, r conn.Received, fx *Effects) {
	d := event.(*Datagram)
	d.received = r
	h.e.message(now, d, fx)
}

func (h connHost) ServeDownload(path wire.ReturnPath, m *coap.Message, side wire.Sign, maxMessage int, fx *Effects) {
	h.e.download(DownloadClient{Path: path, Side: side, MaxMessage: maxMessage}, m, fx)
}

func (h connHost) RepeatRequest(now time.Time, fx *Effects) {
	if h.e.task != nil {
		h.e.repeat(now, fx)
	}
}

func (h connHost) IsAwake(now time.Time) bool { return h.e.awake(now) }
func (h connHost) IsSuspended() bool          { return h.e.Suspended() }
func (h connHost) Name() string               { return h.e.name() }

func (h connHost) JudgeProof(now time.Time, proof []byte) (why string, err error) {
	return h.e.shard.Env.JudgeProof(now, proof)
}

func (h connHost) Keys() conn.Keys {
	env := h.e.shard.Env
	return conn.Keys{Sealer: env.Seal, Audit: env.Audit}
}

func (h connHost) ReadSecret() ([]byte, error) {
	secret, found, err := h.e.shard.SessionSecret(h.e.id)
	h.e.shard.NoteReadError(err)
	if err == nil && !found {
		err = fmt.Errorf("%w: the secret of the DTLS session is missing", ErrRecord)
	}
	return secret, err
}

func (h connHost) Read(class wire.Class) (record []byte, found bool, err error) {
	return h.e.shard.state().Get(h.e.shard.ID, class, wire.EndpointKey(h.e.id), nil)
}

func (h connHost) DescribeRejection(why string) *Refused {
	return h.e.Turned(h.e.at.Path, &coap.Message{}, why)
}

func (h connHost) TraceSent(path wire.ReturnPath, message []byte, fx *Effects) {
	h.e.traceSent(&path, message, fx)
}

func (h connHost) TraceEvent(what string, fx *Effects) { h.e.traceSessionEvent(what, fx) }
