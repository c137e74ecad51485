package coaptcp

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/intake"
	"dormouse/codec/coap"
)

// rejectedRequest is a request that the relay has answered itself, because no endpoint could serve it.
type rejectedRequest struct {
	message *coap.Message
	fault   intake.Fault
}

// fromDevice takes one whole frame, of which it keeps no part.
//
// RFC 8323 demands that the first frame is a CSM. Some clients send none, so the defaults apply until one arrives.
func (r *relay) fromDevice(now time.Time, data []byte, out *output) {
	if r.isClosed {
		return
	}
	r.heard = now
	r.isPinging = false
	r.isProbing = false
	frame, err := coap.ParseFrame(data)
	switch {
	case err != nil:
	case frame.Code == coap.Empty: // it may be used to keep a connection alive (RFC 8323, section 3.4)
		r.reportLifeSign(now, out)
	case frame.Code.IsSignal():
		err = r.takeSignal(now, frame, out)
	case frame.Code.IsRequest() || frame.Code.IsResponse():
		err = r.takeMessage(now, frame, out)
	default:
		err = fmt.Errorf("%w: the code %s is reserved", coap.ErrFormat, frame.Code)
	}
	if err != nil {
		r.reject(now, BadFrame, err.Error(), out)
	}
}

func (r *relay) takeSignal(now time.Time, frame coap.Frame, out *output) error {
	signal, err := frame.Signal()
	if err != nil {
		return err
	}
	switch frame.Code {
	case coap.CSM:
		if signal.MaxMessageSize > 0 {
			r.deviceMaxFrame = int(min(signal.MaxMessageSize, maxUnwritten))
		}
	case coap.Ping:
		r.reportLifeSign(now, out)
		if signal.Custody {
			r.inbox.pings = append(r.inbox.pings, custodyPing{string(frame.Token), r.inbox.received})
			r.confirmCustody(out)
		} else {
			out.write(&coap.Message{Code: coap.Pong, Token: frame.Token})
		}
	case coap.Pong:
		r.reportLifeSign(now, out)
	case coap.Release:
		r.finishReceiving(now, out)
	case coap.Abort:
		r.close(now, out)
	}
	return nil
}

// takeMessage puts a request or a response into the inbox.
func (r *relay) takeMessage(now time.Time, frame coap.Frame, out *output) error {
	in := inbound{messageID: r.inbox.nextID()}
	in.number = r.inbox.received
	in.datagram = frame.AppendDatagram(nil, coap.Confirmable, in.messageID)
	var m coap.Message
	err := coap.Parse(in.datagram, &m)
	if err != nil {
		return err
	}
	var fault intake.Fault
	in.target, fault = intake.Sort(&m)
	if !r.isAuthenticated && fault == intake.None {
		fault = r.address(&in, &m)
	}
	if !r.isAuthenticated && fault != intake.None {
		r.answerRejected(&m, fault, out)
		r.reportLifeSign(now, out)
		return nil
	}
	switch {
	case in.target == intake.Response && r.request.token == string(m.Token):
		r.request = openRequest{}
	case in.target != intake.Register && in.target != intake.Deregister: // these end the request anyway
		r.acknowledgeRequest(now, out)
	}
	if in.target == intake.Response {
		in.observation = slices.Clone(m.Token) // the last notification of an observation looks like any response
		in.datagram = r.observations.number(&m, in.datagram)
		r.written.noteResponse(m.Token, in)
	}
	r.inbox.messages = append(r.inbox.messages, in)
	r.advance(now, out)
	return nil
}

// address finds the endpoint that a request over an unencrypted connection names, if it names one.
func (r *relay) address(in *inbound, m *coap.Message) intake.Fault {
	switch in.target {
	case intake.Register:
		in.name = registeredName(m)
		if in.name == "" {
			return intake.NoEndpointName
		}
		in.to = r.key.Endpoint(in.name)
	case intake.Update, intake.Deregister:
		in.to = intake.Location(m).Endpoint
	}
	return intake.None
}

// registeredName returns the parameter ep of a Register, or "".
func registeredName(m *coap.Message) string {
	for _, parameter := range m.Queries() {
		if name, isName := strings.CutPrefix(parameter, "ep="); isName && name != "" {
			return name
		}
	}
	return ""
}

// answerRejected responds to a request as the router does over UDP.
func (r *relay) answerRejected(m *coap.Message, fault intake.Fault, out *output) {
	var reply coap.Message
	if intake.Refuse(m, fault, &reply) && reply.Code.IsResponse() {
		out.write(&reply)
	}
	if !intake.Discovers(m, fault) {
		out.rejected = append(out.rejected, rejectedRequest{m.Clone(), fault})
	}
}

// answerUnregistered responds to a Send from a connection over which no device has registered. Other messages that name
// no endpoint are responses, and are ignored.
func (r *relay) answerUnregistered(in *inbound, out *output) {
	var m coap.Message
	if coap.Parse(in.datagram, &m) == nil && m.Code.IsRequest() && !r.isClosed {
		out.write(&coap.Message{Code: coap.NotFound, Token: m.Token, Payload: []byte("not registered")})
	}
}
