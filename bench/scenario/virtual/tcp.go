package virtual

import (
	"time"

	"dormouse/bench/crowd"
	"dormouse/bench/scenario"
)

// Connections makes the TCP connections of a fleet. Devices are numbered from 0 across all groups. The methods must not
// block or call the fleet. What happens on a device's current connection is reported later, through the fleet's methods
// Connected, ReceiveOverTCP, Stalled and Disconnected.
type Connections interface {
	// Open begins to connect a device that has no connection. The server is one of Options.TCP or Options.TLS.
	Open(device int, server crowd.Server, endpoint string)
	// Send sends a message, which has the form of a datagram.
	Send(device int, message []byte)
	// Stall stops reading, and makes the server write about so many bytes.
	Stall(device, unread int)
	// Close closes the device's connection, if it has one.
	Close(device int)
}

// reconnectPause is how long a device waits before it repeats an action whose connection was lost.
const reconnectPause = time.Second

// Connections returns the number of devices that have a TCP connection.
func (f *Fleet) Connections() int { return f.connections }

// connect begins the connection for the device's first job. Connections reports a timeout, so the job needs no alarm.
func (f *Fleet) connect(d *device) {
	d.alarm++
	d.job.state = connecting
	d.job.shakeFrom = f.now
	f.options.Connections.Open(int(d.index), f.serverOf(d), f.endpoint(d))
}

// hangUp gives up the device's DTLS session or TCP connection, without telling the server more than TCP does.
func (f *Fleet) hangUp(d *device) {
	d.session = nil
	if !d.group.TCP {
		return
	}
	f.options.Connections.Close(int(d.index))
	if d.isConnected {
		d.isConnected = false
		f.connections--
		d.cancel(func(*observation) bool { return true }) // RFC 8323 section 7
	}
}

// deviceAt sets the fleet's clock, and returns the device that an event is about.
func (f *Fleet) deviceAt(now time.Time, device int) *device {
	f.now = now.Sub(f.epoch)
	return &f.devices[device]
}

// Connected continues the job for which a device has opened its connection.
func (f *Fleet) Connected(now time.Time, device int) {
	d := f.deviceAt(now, device)
	d.isConnected = true
	d.active = f.now
	f.connections++
	j := d.job
	switch {
	case j == nil:
	case d.group.Security != scenario.Plain:
		f.recordHandshake(d, false)
		f.ask(d)
	case j.action != scenario.Register && j.action != scenario.Update && j.action != scenario.Deregister:
		// Without TLS, the server learns only from a Register or an Update whose connection this is.
		d.job = f.newJob(d, scenario.Update)
		d.job.next = j
		f.attempt(d)
	default:
		f.ask(d)
	}
}

// ReceiveOverTCP takes a message from a device's connection, in the form of a datagram.
func (f *Fleet) ReceiveOverTCP(now time.Time, device int, message []byte) {
	if d := f.deviceAt(now, device); f.hears(d) {
		d.active = f.now
		f.receiveMessage(d, message)
	}
}

// Stalled ends the action scenario.Stall of a device.
func (f *Fleet) Stalled(now time.Time, device int) {
	if d := f.deviceAt(now, device); d.job != nil && d.job.action == scenario.Stall {
		f.finish(d, succeeded)
	}
}

// Disconnected takes the reason why a device's connection has ended or could not be made. An action that was waiting for
// a response is repeated. An idle device reconnects for its next action.
func (f *Fleet) Disconnected(now time.Time, device int, why string) {
	d := f.deviceAt(now, device)
	if d.isConnected && d.location != "" {
		f.recorder.Disconnect()
	}
	f.hangUp(d)
	j := d.job
	failure := "TCP: " + why
	switch {
	case j == nil || j.state == pausing:
	case j.action == scenario.Stall:
		f.finish(d, failure)
	default:
		if j.state == connecting && d.group.Security != scenario.Plain {
			f.recorder.Counter(d.group.Name, scenario.Handshake).Fail(failure)
		}
		f.retry(d, f.spread(reconnectPause), failure)
	}
}
