package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/intake"
	"dormouse/actors/internal/conn"
	"dormouse/codec/coap"
	"dormouse/codec/format"
	"dormouse/codec/wire"
)

// conn returns the endpoint's connection, which owns the DTLS session, the message IDs and the stored responses. Its
// durable state is part of the contact record. The result must not be kept, because it copies some flags of that record.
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

// datagram passes a received datagram to the connection, which decrypts it if necessary and calls Endpoint.message for
// each CoAP message in it. It reports whether the connection has accepted the datagram as coming from the device.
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

// transmit sends a message that is not a request. The messages of an end device use its gateway's connection.
func (e *Endpoint) transmit(path wire.ReturnPath, m *coap.Message, fx *Effects) {
	e.connOwner().conn().Send(path, m, fx)
}

// Knows reports whether sign, the routing key of a datagram, belongs to this endpoint. That is the case if sign is the
// DTLS Connection ID of one of the endpoint's sessions, or the network address of its device.
func (e *Endpoint) Knows(sign wire.Sign) bool { return e.conn().Knows(sign) }

// connHost implements conn.Host. The methods that concern the beginning and end of a session are in establish.go.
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
func (h connHost) Level() format.Level        { return h.e.shard.Env.level() }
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
