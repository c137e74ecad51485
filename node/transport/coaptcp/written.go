package coaptcp

import (
	"slices"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// maxWritten is how many of the endpoint's messages a connection recognises when they are repeated.
const maxWritten = 64

// writtenMessages remembers which messages of the endpoint have been written to the device. The endpoint repeats a
// request until it is acknowledged, and a new leader repeats it with the same message ID and token. TCP has
// no message IDs, so the device would carry out an Execute twice.
type writtenMessages struct {
	list []writtenMessage // the oldest first
	// response is the device's first response to the newest message. Its datagram is nil until there is one.
	response inbound
}

type writtenMessage struct {
	messageKey
	isPOST bool // repeating it may have a side effect
	at     time.Time
}

type messageKey struct {
	messageID uint16
	token     string
}

func keyOf(m *coap.Message) messageKey { return messageKey{m.MessageID, string(m.Token)} }

// forgetOld drops the messages whose IDs may be used again (RFC 7252, section 4.8.2).
func (w *writtenMessages) forgetOld(now time.Time) {
	w.list = slices.DeleteFunc(w.list, func(m writtenMessage) bool { return now.Sub(m.at) > exchange.ExchangeLifetime })
}

func (w *writtenMessages) has(now time.Time, m *coap.Message) bool {
	w.forgetOld(now)
	key := keyOf(m)
	return slices.ContainsFunc(w.list, func(old writtenMessage) bool { return old.messageKey == key })
}

// add remembers a message. A full list gives up the oldest message that is harmless to write twice, so that the many
// blocks of a firmware image do not displace an Execute.
func (w *writtenMessages) add(now time.Time, m *coap.Message) {
	if len(w.list) == maxWritten {
		i := max(0, slices.IndexFunc(w.list, func(old writtenMessage) bool { return !old.isPOST }))
		w.list = slices.Delete(w.list, i, i+1)
	}
	w.list = append(w.list, writtenMessage{keyOf(m), m.Code == coap.POST, now})
	w.response = inbound{}
}

func (w *writtenMessages) newest() (key messageKey, exists bool) {
	if len(w.list) == 0 {
		return messageKey{}, false
	}
	return w.list[len(w.list)-1].messageKey, true
}

// noteResponse keeps a response of the device if it is the first one to the newest message.
func (w *writtenMessages) noteResponse(token []byte, response inbound) {
	if key, exists := w.newest(); exists && key.token == string(token) && w.response.datagram == nil {
		w.response = response
	}
}

func (w *writtenMessages) responseTo(request *coap.Message) (response inbound, isKnown bool) {
	key, exists := w.newest()
	return w.response, exists && key == keyOf(request) && w.response.datagram != nil
}
