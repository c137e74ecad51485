package endpoint

import (
	"encoding/binary"

	"dormouse/actors/internal/work/gatewaywork"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// This file contains the behaviour that is specific to an end device behind a gateway. An end device is registered
// while its gateway lists it, and its last contact is the arrival of its last value.

// EndDeviceFragment is the fragment of an end device's managed object that names its gateway.
const EndDeviceFragment = "dormouse_EndDevice"

// EndDevice holds what a gateway reports about a device behind it. It is zero for all other devices.
type EndDevice struct {
	DeviceID string
	Prefix   string // the most recent prefix, if the device has left the gateway
	place    uint16 // the device's position in the gateway's directory
}

// EndDevice returns the part of the registration that describes an end device.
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

// root returns the URI path under which the device exposes its LwM2M objects. For an end device, the path includes the
// prefix that its gateway has assigned to it.
func (r *Registration) root() string {
	if prefix := r.EndDevice().Prefix; prefix != "" {
		return r.Objects.Root + "/" + prefix
	}
	return r.Objects.Root
}

// gatewayOf returns the endpoint of the gateway that the end device e is behind. It must be called only for an end
// device that its gateway has loaded.
func gatewayOf(e *Endpoint) *Endpoint { return gatewayHost{hostBase{e}}.loadedBy() }

// uplink returns the handle through which an end device calls its gateway, for example to learn whether it may send a
// request. It must be called only for an end device.
func (e *Endpoint) uplink() gatewaywork.Uplink {
	return gatewayOf(e).gateway().Uplink(e.id, endDeviceHost{e})
}

// connOwner returns the endpoint that has the connection: the gateway for an end device, and otherwise e itself.
func (e *Endpoint) connOwner() *Endpoint {
	if e.at.Gateway != 0 {
		return gatewayOf(e)
	}
	return e
}

// randomToken returns a new CoAP token. The token routes a response to the endpoint that owns the connection, and from
// a gateway on to its end device.
func (e *Endpoint) randomToken() ids.Token {
	random := e.shard.Env.Random()
	if e.at.Gateway != 0 {
		random = e.uplink().TokenFor(random)
	}
	return ids.NewToken(e.connOwner().id, random)
}

// askAgain marks an end device as awake, so that the requests to which it has not responded are sent again.
func (e *Endpoint) askAgain() {
	e.wakesUp()
	e.at.Asleep = false
	e.silent = false
	e.saveContact = true
}
