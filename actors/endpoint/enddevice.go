package endpoint

import (
	"encoding/binary"

	"dormouse/actors/gateway/gatewaywork"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// This file contains the behaviour that is specific to an end device behind a gateway. An end device is registered
// while its gateway lists it, and its last contact is the arrival of its last value.

// EndDeviceFragment is the name of the JSON field in a device's inventory entry that says which gateway the device is
// behind.
const EndDeviceFragment = "dormouse_EndDevice"

// EndDevice holds what a gateway reports about a device behind it. It is zero for all other devices.
type EndDevice struct {
	DeviceID string
	Prefix   string // the most recent prefix, if the device has left the gateway
	place    uint16 // the device's position in the gateway's directory
}

// EndDevice returns the ID and path prefix under which a gateway exposes this device. It returns the zero value for a
// directly connected device.
func (r *Registration) EndDevice() (d EndDevice) {
	if r.learned != nil {
		d = r.learned.endDevice
	}
	return d
}

func (d *EndDevice) append(b []byte) []byte {
	if d.DeviceID == "" {
		return b
	}
	return binary.BigEndian.AppendUint16(wire.AppendText(wire.AppendText(b, d.DeviceID), d.Prefix), d.place)
}

// root returns the URI path under which the device exposes its LwM2M objects. For a device behind a gateway, the path
// ends with the prefix that the gateway has assigned to it.
func (r *Registration) root() string {
	if prefix := r.EndDevice().Prefix; prefix != "" {
		return r.Objects.Root + "/" + prefix
	}
	return r.Objects.Root
}

// gatewayOf returns the gateway through which the device e communicates. The device must be behind a gateway, and must
// have been loaded through that gateway.
func gatewayOf(e *Endpoint) *Endpoint { return gatewayHost{hostBase{e}}.loadedBy() }

// uplink returns a handle to the device's gateway, used for example to ask whether a request may be sent. It must be
// called only for a device behind a gateway.
func (e *Endpoint) uplink() gatewaywork.Uplink {
	return gatewayOf(e).gateway().Uplink(e.id, endDeviceHost{e})
}

// connOwner returns the endpoint whose network connection carries this device's messages. That is the device's gateway
// if it has one, and otherwise e itself.
func (e *Endpoint) connOwner() *Endpoint {
	if e.at.Gateway != 0 {
		return gatewayOf(e)
	}
	return e
}

// randomToken returns a new CoAP token for a request to the device. The token encodes enough to route the response back
// to this endpoint, even if the device is behind a gateway.
func (e *Endpoint) randomToken() ids.Token {
	random := e.shard.Env.Random()
	if e.at.Gateway != 0 {
		random = e.uplink().TokenFor(random)
	}
	return ids.NewToken(e.connOwner().id, random)
}

// askAgain marks a device behind a gateway as awake, so that its unanswered requests are sent again.
func (e *Endpoint) askAgain() {
	e.wakesUp()
	e.at.Asleep = false
	e.silent = false
	e.saveContact = true
}
