package deviceview

import (
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// connectionView says how a device connects.
type connectionView struct {
	Transport  string // such as "DTLS with Connection ID"
	Handshakes string // such as "1 full and 3 resumed handshakes in the last 4 wake-ups"; "" if none is recorded

	IsMostlyFull, IsTLS bool // they select the advice
}

// newConnectionView returns nil if c is nil, which means that the device has no connection of its own yet.
func newConnectionView(c *platform.Connection) *connectionView {
	if c == nil {
		return nil
	}
	shown := &connectionView{Transport: view.DescribeTransport(c), IsTLS: c.Transport == platform.TransportTLS}
	if h := c.Handshakes; h != nil {
		shown.IsMostlyFull = h.MostlyFull
		shown.Handshakes = words.Number(int64(h.Full)) + " full and " + words.Count(int64(h.Resumed), "resumed handshake") +
			" in the last " + human.OneOrMany(int64(h.WakeUps), "wake-up", words.Count(int64(h.WakeUps), "wake-up"))
	}
	return shown
}

var disconnectionHeadlines = map[platform.Disconnection]string{
	platform.ConnectionClosed: "Disconnected: the device's TCP connection has closed",
	platform.AddressTaken:     "Disconnected: another device has taken this device's address",
	platform.AddressDropped:   "Disconnected: the device's address was discarded when a backup was restored",
}

// showDisconnection replaces the text for the state "asleep" if the device may well be awake, but the server has no
// connection or address at which to reach it.
func (s *deviceStatus) showDisconnection(r *platform.Rhythm, c words.Clock) {
	if r.State != "asleep" || r.Connection == nil || disconnectionHeadlines[r.Connection.Disconnected] == "" {
		return
	}
	after := "." + describeWaitingCount(int64(r.Waiting))
	s.Says = web.Phrase{Before: disconnectionHeadlines[r.Connection.Disconnected]}
	s.Below = web.Phrase{Before: "Last heard ", At: c.Moment(r.LastContact.Time), As: web.AsSince, After: after}
	if r.Next.After(c.Now) {
		s.Below = web.Phrase{Before: "Next check-in about ", At: c.Moment(r.Next.Time), As: web.AsTime, After: after}
	}
}
