package deviceview

import (
	"dormouse/codec/platform"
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
		shown.Handshakes = view.DescribeHandshakes(h)
	}
	return shown
}

// showDisconnection replaces the text for the state "asleep" if the device may well be awake, but the server has no
// connection or address at which to reach it.
func (s *deviceStatus) showDisconnection(r *platform.Rhythm, c words.Clock) {
	if r.State != "asleep" || r.Connection == nil || view.DisconnectionPhrases[r.Connection.Disconnected] == "" {
		return
	}
	after := "." + describeWaitingCount(int64(r.Waiting))
	s.Says = web.Phrase{Before: "The device " + view.DisconnectionPhrases[r.Connection.Disconnected]}
	s.Below = web.Phrase{Before: "Last heard ", At: c.Moment(r.LastContact.Time), As: web.AsSince, After: after}
	if r.Next.After(c.Now) {
		s.Below = web.Phrase{Before: "Next check-in about ", At: c.Moment(r.Next.Time), As: web.AsTime, After: after}
	}
}
