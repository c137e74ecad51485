package virtual

import (
	"encoding/binary"
	"strconv"
	"time"

	"dormouse/bench/scenario"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// defaultMaxAge is the wait after a 5.03 that names none (RFC 7252 section 5.10.5).
const defaultMaxAge = 60

// ask sends the message of the device's first job.
func (f *Fleet) ask(d *device) {
	j := d.job
	binary.BigEndian.PutUint64(j.token[:], f.random.Uint64())
	m := &coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: d.mids.Next(), Token: j.token[:]}
	switch j.action {
	case scenario.Connect:
		f.finish(d, succeeded)
		return
	case scenario.Stall:
		d.alarm++ // Connections reports the end of this action
		j.state = acknowledged
		f.options.Connections.Stall(int(d.index), j.stream.ImageSize)
		return
	case scenario.Register:
		f.writeRegister(d, m)
	case scenario.Update:
		m.AddPath(d.location)
	case scenario.Deregister:
		m.Code = coap.DELETE
		m.AddPath(d.location)
	case scenario.Send:
		m.AddPath("dp")
		m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLCBOR))
		if d.group.EndDevices > 0 {
			m.Payload = f.endDevicePayload(d)
		} else {
			m.Payload = f.sendPayload(j.stream.Alarm)
		}
	case scenario.Notify:
		o := d.observationOf(d.group.sensor())
		if o == nil {
			f.finish(d, notObserved)
			return
		}
		d.managed.notified = true
		m = f.notification(d, o)
		if d.group.NonConfirm {
			f.send(d, encode(m))
			f.finish(d, succeeded)
			return
		}
		m.Type = coap.Confirmable
	}
	j.request = encode(m)
	j.id = m.MessageID
	j.state, j.timeout, j.retransmits = asking, f.spread(exchange.DefaultAckTimeout), exchange.DefaultMaxRetransmit
	if d.group.TCP {
		j.timeout = exchange.MaxTransmitWait
		j.retransmits = 0
	}
	f.transmit(d)
}

func (f *Fleet) writeRegister(d *device, m *coap.Message) {
	g := d.group
	m.AddPath("rd")
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
	m.AddString(coap.OptUriQuery, "ep="+f.endpoint(d))
	m.AddString(coap.OptUriQuery, "lt="+strconv.Itoa(int(g.Lifetime.Seconds())))
	m.AddString(coap.OptUriQuery, "lwm2m="+g.Version.String())
	m.AddString(coap.OptUriQuery, "b="+g.binding())
	if g.Awake > 0 && g.Version != lwm2m.V1_0 {
		m.AddString(coap.OptUriQuery, "Q")
	}
	m.Payload = objectLinks
	if g.Cells > 0 {
		m.Payload = cellularLinks
	} else if g.Meter {
		m.Payload = meterLinks
	} else if g.EndDevices > 0 {
		g.writeLinks(m, d.job.block)
	}
}

func (g *group) binding() string {
	if g.TCP {
		return "T"
	}
	if g.Awake > 0 && g.Version == lwm2m.V1_0 {
		return "UQ"
	}
	return "U"
}

// receiveEmpty takes an empty ACK or a Reset.
func (f *Fleet) receiveEmpty(d *device, m *coap.Message) {
	if m.Type == coap.Reset {
		d.cancel(func(o *observation) bool { return o.lastID == m.MessageID })
	}
	switch j := d.job; {
	case j == nil || j.state != asking || j.id != m.MessageID:
	case m.Type == coap.Reset:
		f.finish(d, reset)
	case j.action == scenario.Notify:
		f.finish(d, succeeded)
	default:
		j.state = acknowledged
		j.retransmits = 0
		f.arm(d, exchange.MaxTransmitWait)
	}
}

func (f *Fleet) receiveResponse(d *device, m *coap.Message) {
	if m.Type == coap.Confirmable {
		f.send(d, encode(exchange.Ack(m)))
	}
	switch j := d.job; {
	case j == nil || j.state < asking || !m.Is(j.token[:]):
	case m.Code == coap.Continue && j.action == scenario.Register:
		j.block++
		f.ask(d)
	case m.Code.IsSuccess():
		f.finish(d, f.accept(d, m))
	case m.Code == coap.ServiceUnavailable:
		seconds, given := m.Uint(coap.OptMaxAge)
		if !given {
			seconds = defaultMaxAge
		}
		j.counter.Busy()
		f.retry(d, time.Duration(seconds)*time.Second, m.Code.String())
	case j.action == scenario.Update && m.Code.Class() == 4:
		f.failAndRegister(d, m.Code.String())
	default:
		f.finish(d, m.Code.String())
	}
}

// accept applies a successful response to the device.
func (f *Fleet) accept(d *device, m *coap.Message) (failure string) {
	switch d.job.action {
	case scenario.Register:
		d.location = m.LocationPath()
		d.refreshed = f.now
		if d.location == "" {
			return noLocation
		}
		if d.managed != nil && d.managed.installed {
			d.managed.installed = false
			f.settle(d, scenario.Firmware, succeeded)
		}
	case scenario.Update:
		d.refreshed = f.now
	case scenario.Send:
		if d.group.EndDevices > 0 {
			d.group.sends[d.number()]++
		}
	case scenario.Deregister:
		d.powerOff()
		f.hangUp(d)
	}
	return succeeded
}
