package endpoint

import (
	"time"

	"dormouse/actors/conn"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

// An event collects its traffic in Shard.meter, and the counts enter the contact record when that is written for another
// reason. An event that writes nothing, such as a duplicate, leaves its counts with the shard until the next write.

// trafficMeter holds the network traffic counts of a shard's devices until they are written to the store.
type trafficMeter struct {
	event   traffic.Counts                  // of the current event
	sends   int                             // how many of that event's Effects.Sends have been dealt with
	unsaved map[ids.Endpoint]traffic.Counts // of earlier events
}

// maxUnsaved is the maximum number of devices for which a shard keeps unsaved traffic counts in memory. At the limit,
// the unsaved counts of other devices are dropped.
const maxUnsaved = 4096

// begin resets the meter at the start of an event. Datagrams that are already in fx.Sends are not counted for this
// event.
func (m *trafficMeter) begin(fx *Effects) {
	m.event = traffic.Counts{}
	m.sends = len(fx.Sends)
}

func (m *trafficMeter) count(c traffic.Counter) { m.event[c]++ }

// lengthOnWire returns how many bytes a message takes between the device and the server. Over TCP, this includes the
// framing and any TLS overhead. It returns 0 for an internal message that never crosses the TCP connection.
func (e *Endpoint) lengthOnWire(path *wire.ReturnPath, datagram []byte) int {
	if !path.IsStream() {
		return len(datagram)
	}
	length := traffic.FrameLength(datagram)
	if length > 0 {
		length += e.recordOverhead(path)
	}
	return length
}

func (e *Endpoint) recordOverhead(stream *wire.ReturnPath) int {
	if !stream.Secure() {
		return 0
	}
	return int(e.at.Traffic.RecordOverhead)
}

// countReceived adds a datagram from the device to the traffic counts of the current event. For a CoAP ping that was
// answered before it reached the endpoint, it also counts the response.
func (e *Endpoint) countReceived(d *Datagram) {
	counts := &e.shard.meter.event
	length := e.lengthOnWire(&d.Path, d.Buffer)
	isPing := d.Message.Code == coap.Empty && d.Message.Type == coap.Confirmable
	if isPing && (!e.at.Secured || d.Path.IsStream()) {
		if d.Path.IsStream() {
			const pingFrame = 2
			length = pingFrame + e.recordOverhead(&d.Path)
		}
		counts.AddSent(length) // the router or the relay has answered it
	}
	if length > 0 {
		counts.AddReceived(length)
	}
}

// bookTraffic adds the traffic of the current event to the device's totals. Set isWriting if the device's Contact
// record is about to be written, so that the counts are saved with it. Otherwise they wait in memory, so that counting
// never causes an extra write.
func (e *Endpoint) bookTraffic(now time.Time, isWriting bool, fx *Effects) {
	hasRecord := e.known || e.at.Secured
	if !hasRecord || e.at.Gateway != 0 {
		return // the messages of an end device count for its gateway
	}
	m := &e.shard.meter
	isRelayCopy := e.at.Path.IsStream() && m.event[traffic.Retransmissions] > 0
	for i := m.sends; i < len(fx.Sends); i++ {
		s := &fx.Sends[i]
		if length := e.lengthOnWire(&s.Path, s.Payload); length > 0 {
			m.event.AddSent(length)
		} else if conn.RelayPostpones(s.Payload) {
			isRelayCopy = true
		}
	}
	if isRelayCopy {
		m.event = traffic.Counts{} // the relay of a connection repeats messages, but each crosses the connection only once
	}
	counts, isWaiting := m.unsaved[e.id]
	counts.Add(&m.event)
	switch {
	case counts == traffic.Counts{}:
	case isWriting:
		delete(m.unsaved, e.id)
		month := traffic.MonthOf(now)
		if e.at.Traffic.Month != month {
			month = e.shard.Env.TrafficMonth(now)
		}
		e.at.Traffic.Add(month, &counts)
	case m.unsaved == nil:
		m.unsaved = map[ids.Endpoint]traffic.Counts{e.id: counts}
	case isWaiting || len(m.unsaved) < maxUnsaved:
		m.unsaved[e.id] = counts
	}
}

// forgetTraffic resets the traffic counts of a device that leaves its tenant.
func (e *Endpoint) forgetTraffic() {
	delete(e.shard.meter.unsaved, e.id)
	e.at.Traffic.This = traffic.Counts{}
	e.at.Traffic.Last = traffic.Counts{}
}

// TrafficMonth returns the calendar month in which to count current traffic. If the wall clock has jumped far forward
// or back, it uses an estimate of the true time.
func (e *Env) TrafficMonth(now time.Time) traffic.Month {
	return traffic.MonthOf(e.ScheduleTime(e.RecordTime(now)))
}

// CountTraffic is the event that adds Counts to a device's traffic totals. It accounts for datagrams that were handled
// outside the endpoint. The counts stay in memory until the device's Contact record is next written.
type CountTraffic struct{ Counts traffic.Counts }

func (ev *CountTraffic) handle(e *Endpoint, _ time.Time, _ *Effects) {
	e.shard.meter.event.Add(&ev.Counts)
	e.skipConclude = true
}

func (*CountTraffic) refuse(error) {}
