package coaptcp

import (
	"time"

	"dormouse/actors/conn"
	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
)

// fromEndpoint takes a datagram that an endpoint has sent to the connection, and keeps no part of it. The sender is 0 for
// a response that the node has made without an endpoint.
func (r *relay) fromEndpoint(now time.Time, sender ids.Endpoint, datagram []byte, out *output) {
	var m coap.Message
	if coap.Parse(datagram, &m) != nil {
		return
	}
	waiting := r.inbox.waiting()
	isAwaited := waiting != nil && waiting.to == sender
	switch {
	case r.isDone:
		answerForClosedConnection(sender, &m, out)
	case m.Code == conn.RelayNoRoom:
		if isAwaited && waiting.messageID == m.MessageID && len(waiting.observation) > 0 {
			r.inbox.postponeFirst(now, out)
			r.advance(now, out)
		}
	case m.Code == conn.RelayRepeatSoon:
		if waiting != nil && waiting.messageID == m.MessageID {
			r.inbox.nextSend = now.Add(quickRepeatPause)
			r.inbox.isAskedFor = true
		}
	case m.Type == coap.Acknowledgement || m.Type == coap.Reset:
		if waiting != nil && waiting.messageID == m.MessageID {
			r.takeAcknowledgement(now, &m, out)
		}
	case m.Code == conn.RelayCloseNow && (sender == r.endpoint || isAwaited):
		r.inbox.clear(out)
		r.abort(now, string(m.Payload), out)
	case sender != r.endpoint:
		// The first request of an endpoint can overtake its response to the Register. The endpoint will repeat it.
		if !isAwaited {
			answerForClosedConnection(sender, &m, out)
		}
	case m.Code == conn.RelayDrain: // the device's next connection is waiting for this one
		r.finish(now, coap.Abort, string(m.Payload), out)
	case !r.isEnding() && r.farewell == nil: // otherwise no response could arrive, so it must not count as delivered
		r.takeNewMessage(now, &m, out)
	case m.Code.IsRequest() && !r.written.has(now, &m):
		out.reportUnwritten(sender, m.Token)
	}
}

// answerForClosedConnection answers a message for a connection that its sender no longer has.
func answerForClosedConnection(sender ids.Endpoint, m *coap.Message, out *output) {
	if sender != 0 && (m.Code.IsRequest() || m.Code == conn.RelayDrain) {
		out.reportClosed(sender, m.Token)
	}
}

// answerForUnreachableNode answers a message for a connection whose node is down. The node may return with the connection
// intact, so that counts as closed only if the device has a new one.
func answerForUnreachableNode(sender ids.Endpoint, m *coap.Message, out *output) {
	if sender != 0 && m.Code.IsRequest() {
		out.reportUnwritten(sender, m.Token)
		return
	}
	answerForClosedConnection(sender, m, out)
}

// takeAcknowledgement handles the endpoint's ACK or Reset for the message that is waiting.
func (r *relay) takeAcknowledgement(now time.Time, ack *coap.Message, out *output) {
	acknowledged := *r.inbox.waiting()
	r.inbox.pop()
	r.heard = now // the connection may not have been read while the message waited
	if !acknowledged.postponedAt.IsZero() {
		r.inbox.settlePostponed(now, ack, out)
	}
	if acknowledged.target.IsAnnouncement() && (ack.Code == coap.Created || ack.Code == coap.Changed) {
		r.bind(&acknowledged, out)
		r.unregisteredSince = time.Time{}
	}
	if acknowledged.target == intake.Deregister && ack.Code == coap.Deleted {
		r.unregisteredSince = now
	}
	switch {
	case r.isClosed:
	case ack.Code.IsResponse():
		r.writeResponse(ack, out)
	case ack.Type == coap.Reset:
		r.inbox.hasRejected = true
		r.observations.cancel(acknowledged.datagram, out)
	}
	r.advance(now, out)
}

// bind makes the endpoint of a successful Register or Update the one that uses an unencrypted connection.
func (r *relay) bind(request *inbound, out *output) {
	if r.isAuthenticated || r.endpoint == request.to {
		return
	}
	if r.endpoint != 0 {
		out.reportClosed(r.endpoint, nil)
	}
	r.endpoint = request.to
	r.name = request.name
	r.written = writtenMessages{}
	r.observations.requests = nil
	r.request = openRequest{}
}

// takeNewMessage handles a request or a separate response of the endpoint.
func (r *relay) takeNewMessage(now time.Time, m *coap.Message, out *output) {
	isRepetition := r.written.has(now, m)
	if m.Code.IsRequest() {
		if isRepetition {
			r.repeatResponse(now, m, out)
			r.probe(out)
		}
		if isRepetition || r.writeRequest(now, m, out) {
			r.request = openRequest{messageKey: keyOf(m), transmitted: now}
		}
		return
	}
	if m.Code.IsResponse() && !isRepetition {
		r.written.add(now, m)
		r.writeResponse(m, out)
	}
	if m.Type == coap.Confirmable {
		out.forward(r.endpoint, &coap.Message{Type: coap.Acknowledgement, MessageID: m.MessageID})
	}
}

// writeRequest reports whether it has written the request. If the device has announced that it accepts no frame of that
// length, the relay responds in its place with 4.13, which makes the endpoint use smaller blocks.
func (r *relay) writeRequest(now time.Time, m *coap.Message, out *output) (isWritten bool) {
	start := len(out.frames)
	out.write(m)
	length := len(out.frames) - start
	if length <= r.deviceMaxFrame {
		r.written.add(now, m)
		r.observations.remember(m)
		return true
	}
	out.frames = out.frames[:start]
	tooLarge := coap.Message{Type: coap.Acknowledgement, Code: coap.RequestEntityTooLarge, MessageID: m.MessageID, Token: m.Token}
	const blockOptionsLen = 12 // Block1 and Size1, which the request may not have yet
	if room := r.deviceMaxFrame - (length - len(m.Payload)) - blockOptionsLen; room > 0 {
		tooLarge.AddUint(coap.OptSize1, uint32(room))
	}
	out.forward(r.endpoint, &tooLarge)
	return false
}

// writeResponse writes a response. It leaves out the diagnostic text of an error if the frame would be too long.
func (r *relay) writeResponse(m *coap.Message, out *output) {
	start := len(out.frames)
	out.write(m)
	if len(out.frames)-start > r.deviceMaxFrame && !m.Code.IsSuccess() {
		out.frames = out.frames[:start]
		m.Payload = nil
		out.write(m)
	}
}

// repeatResponse forwards the device's last response again if the endpoint has repeated the request for it, as a device
// on UDP would. The endpoint may have been unable to use the response the first time.
func (r *relay) repeatResponse(now time.Time, request *coap.Message, out *output) {
	response, isKnown := r.written.responseTo(request)
	if isKnown && !r.inbox.holds(response.messageID) && !r.inbox.isFull() {
		r.inbox.messages = append(r.inbox.messages, response)
		r.advance(now, out)
	}
}
