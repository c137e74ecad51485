package coaptcp

import (
	"slices"

	"dormouse/codec/coap"
)

// maxObserveRequestBytes limits the memory for the requests that have begun a connection's observations. The oldest
// request is forgotten first.
const maxObserveRequestBytes = 4096

// observations bridges the two ways in which observing differs over TCP (RFC 8323, section 7). A notification need not
// have a sequence number, but the endpoint orders notifications and recognises duplicates by that number. And there is no
// Reset with which the endpoint could end an observation that it does not know.
type observations struct {
	lastNumber uint32
	requests   []observeRequest // the oldest first
}

type observeRequest struct {
	token    string
	datagram []byte
}

const (
	observeRegister   = 0
	observeDeregister = 1
	observeNumberMask = 1<<24 - 1
)

// number returns the datagram of a response, with the next sequence number if the response is a notification. m is the
// parsed form of datagram.
func (o *observations) number(m *coap.Message, datagram []byte) []byte {
	_, isNotification := m.Observe()
	if !isNotification || m.BadOption != 0 { // encoding it again would drop the option for which it must be rejected
		return datagram
	}
	o.lastNumber = (o.lastNumber + 1) & observeNumberMask
	setObserve(m, o.lastNumber)
	numbered, _ := m.Append(nil) // a parsed message can be encoded
	return numbered
}

func setObserve(m *coap.Message, value uint32) {
	m.Remove(coap.OptObserve)
	m.AddUint(coap.OptObserve, value)
}

// remember keeps a request of the endpoint that begins an observation, and forgets the one that a request ends.
func (o *observations) remember(request *coap.Message) {
	action, isObserve := request.Observe()
	if !isObserve {
		return
	}
	o.take(request.Token)
	if action != observeRegister {
		return
	}
	datagram, _ := request.Append(nil) // a parsed message can be encoded
	o.requests = append(o.requests, observeRequest{string(request.Token), datagram})
	for o.size() > maxObserveRequestBytes {
		o.requests = slices.Delete(o.requests, 0, 1)
	}
}

func (o *observations) size() (bytes int) {
	for _, r := range o.requests {
		bytes += len(r.datagram)
	}
	return bytes
}

// take removes and returns the request with a token, or nil.
func (o *observations) take(token []byte) (datagram []byte) {
	i := slices.IndexFunc(o.requests, func(r observeRequest) bool { return r.token == string(token) })
	if i < 0 {
		return nil
	}
	datagram = o.requests[i].datagram
	o.requests = slices.Delete(o.requests, i, i+1)
	return datagram
}

// cancel ends the observation of a notification that the endpoint has rejected with a Reset. The request for that must
// repeat the options of the original request (RFC 7641, section 3.6). If those are forgotten, it has only the token.
func (o *observations) cancel(rejected []byte, out *output) {
	var notification, request coap.Message
	if coap.Parse(rejected, &notification) != nil || !notification.Code.IsResponse() {
		return
	}
	if _, isNotification := notification.Observe(); !isNotification {
		return
	}
	if coap.Parse(o.take(notification.Token), &request) != nil {
		request = coap.Message{Code: coap.GET, Token: notification.Token}
	}
	setObserve(&request, observeDeregister)
	out.write(&request)
}
