package virtual

import (
	"time"

	"dormouse/bench/crowd"
	"dormouse/bench/scenario"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// Devices have addresses from 127.1.0.1 to 127.255.255.254. Those of one device
// differ by multiples of the size of the fleet.
const (
	firstSource crowd.Source = 127<<24 | 1<<16 | 1
	lastSource  crowd.Source = 128<<24 - 2
)

// Outgoing returns what is to be sent. It is valid until the fleet's next call.
func (f *Fleet) Outgoing() []crowd.Datagram {
	out := f.out
	f.out = f.out[:0]
	f.arena = f.arena[:0]
	return out
}

// send queues a CoAP message, sealed if the device has a session.
func (f *Fleet) send(d *device, message []byte) {
	switch {
	case d.isConnected:
		d.active = f.now
		f.options.Connections.Send(int(d.index), message)
	case d.group.TCP: // the message is lost with the connection
	case d.session != nil:
		f.emit(d, f.sessionOf(d).Seal(f.arena, message))
	case d.group.Security == scenario.Plain:
		f.emit(d, append(f.arena, message...))
	}
}

// emit queues the datagram that was appended to the arena.
func (f *Fleet) emit(d *device, arena []byte) {
	d.active = f.now
	if f.lost(d) {
		return
	}
	f.out = append(f.out, crowd.Datagram{From: d.source, To: f.serverOf(d), Payload: arena[len(f.arena):]})
	f.arena = arena
}

// AvoidFirstServer does what a load balancer does when the first server is down: it spreads that
// server's devices evenly over the others, which keep their own devices. This applies to
// retransmissions too. Each group must have at least two servers.
func (f *Fleet) AvoidFirstServer() { f.firstServerDown = true }

// serverOf returns the server that gets the device's next datagram.
func (f *Fleet) serverOf(d *device) crowd.Server {
	servers := d.group.servers
	i := int(d.index) % len(servers)
	if i == 0 && f.firstServerDown {
		i = 1 + int(d.index)/len(servers)%(len(servers)-1)
	}
	return servers[i]
}

func (f *Fleet) lost(d *device) bool { return d.group.Loss > 0 && f.random.Float64() < d.group.Loss }

func (f *Fleet) silentFor(d *device, limit time.Duration) bool {
	return limit > 0 && f.now-d.active >= limit
}

// rebind gives a registered device a new address if its NAT has forgotten it. A
// session without Connection ID is useless then, and the device makes a new one.
func (f *Fleet) rebind(d *device) {
	if d.location == "" || !f.silentFor(d, d.group.NATTimeout) {
		return
	}
	d.source += crowd.Source(len(f.devices))
	if d.source > lastSource {
		d.source = firstSource + crowd.Source(d.index)
	}
	if d.group.TCP || d.session != nil && len(f.sessionOf(d).CID()) == 0 {
		f.hangUp(d)
	}
	f.recorder.Rebind()
}

// hears reports a device that is awake and that its NAT still knows.
func (f *Fleet) hears(d *device) bool {
	return d.job != nil || !f.isMute(d) && !f.silentFor(d, d.group.Awake) && !f.silentFor(d, d.group.NATTimeout)
}

// Receive takes a datagram that a server sent to an address.
func (f *Fleet) Receive(now time.Time, to crowd.Source, datagram []byte) {
	f.now = now.Sub(f.epoch)
	d := &f.devices[int(to-firstSource)%len(f.devices)]
	if d.source != to || d.group.TCP || !f.hears(d) || f.lost(d) {
		return
	}
	d.active = f.now
	switch {
	case d.job != nil && d.job.state == shaking:
		f.continueHandshake(d, datagram)
	case d.session != nil:
		f.receiveRecords(d, datagram)
	case d.group.Security == scenario.Plain:
		f.receiveMessage(d, datagram)
	}
	f.rest(d)
}

// rest frees the 2 kB of cipher state of a device that expects no answer.
func (f *Fleet) rest(d *device) {
	if d.session != nil && (d.job == nil || d.job.state == pausing) {
		f.packSession(d)
	}
}

func (f *Fleet) receiveRecords(d *device, datagram []byte) {
	session := f.sessionOf(d)
	if session.NeedsLastFlight(datagram) {
		f.emit(d, append(f.arena, session.LastFlight()...))
		return
	}
	messages, _ := session.Open(datagram) // a bad record is a lost one
	for _, m := range messages {
		f.receiveMessage(d, m)
	}
	if _, ended := session.Ended(); ended && d.session == session {
		d.session = nil
		if d.job != nil && d.job.state != pausing {
			f.retry(d, 0, sessionEnded)
		}
	}
}

func (f *Fleet) receiveMessage(d *device, message []byte) {
	switch m := &f.in; {
	case coap.Parse(message, m) != nil:
	case m.Code.IsRequest():
		f.serve(d, m)
	case m.Code.IsResponse():
		f.receiveResponse(d, m)
	case m.Type == coap.Confirmable: // a ping
		f.send(d, encode(exchange.Rst(m)))
	default:
		f.receiveEmpty(d, m)
	}
}

func encode(m *coap.Message) []byte {
	b, err := m.Append(make([]byte, 0, 64+len(m.Payload)))
	if err != nil {
		panic(err) // options are added in order, and tokens have at most eight bytes
	}
	return b
}
