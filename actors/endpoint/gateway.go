package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// Package gatewaywork runs the end devices of a gateway. This file connects it to the gateway's endpoint, and
// enddevice_host.go connects it to the endpoints of the end devices.

// GatewayRole says whether a device is a gateway and, if so, how urgent its pending work is. It is stored with every
// device, so that loading an ordinary device needs no lookup of gateway records. The numeric values must not change.
type GatewayRole uint8

// NoGateway is the role of a device that is not a gateway. All other values denote a gateway, and equal the urgency of
// its pending work (agenda.Due) plus 1.
const NoGateway GatewayRole = 0

func gatewayRole(due agenda.Due) GatewayRole { return GatewayRole(due) + 1 }

func (e *Endpoint) isGateway() bool { return e.at.AsGateway != NoGateway }

func (e *Endpoint) gateway() gatewaywork.Work { return gatewayHost{hostBase{e}}.work() }

// hasBusyEndDevice reports whether any device behind the gateway e has state that would be lost if it were unloaded
// from memory.
func hasBusyEndDevice(e *Endpoint) (isBusy bool) {
	e.gateway().EachLoaded(func(d gatewaywork.EndDevice) { isBusy = isBusy || endpointOf(d).Busy() })
	return isBusy
}

// directoryHost provides the work that reads a gateway's list of attached devices (LwM2M object 25).
type directoryHost struct{ e *Endpoint }

func (h directoryHost) work() gatewaywork.DirectoryWork { return h.e.gateway().Directory() }

// gatewayHost exposes a gateway's state and connection to the code that manages the devices behind it. It implements
// gatewaywork.Host.
type gatewayHost struct{ hostBase }

func (h gatewayHost) work() gatewaywork.Work { return gatewaywork.New(h, &h.e.own.gateway) }

func (h gatewayHost) ListsGatewayObject() bool                    { return h.e.lists(gateway.Object) }
func (h gatewayHost) Random() uint32                              { return h.e.shard.Env.Random() }
func (h gatewayHost) PlanObservations(now time.Time, fx *Effects) { h.e.replan(now, fx) }
func (h gatewayHost) AwaitsRestart(now time.Time) bool            { return h.e.firmware().AwaitsRestart(now) }
func (h gatewayHost) DropUpload()                                 { h.e.dropUploads() }

func (h gatewayHost) Role() gatewaywork.Role {
	return gatewaywork.Role{IsGateway: h.e.isGateway(), Due: agenda.Due(max(h.e.at.AsGateway, 1) - 1)}
}

func (h gatewayHost) SetDue(due agenda.Due) {
	h.e.at.AsGateway = gatewayRole(due)
	h.e.saveContact = true
}

func (h gatewayHost) Facts() gatewaywork.Facts {
	c := &h.e.at
	env := h.e.shard.Env
	return gatewaywork.Facts{
		CanBeGateway: c.Gateway == 0,
		Registered:   c.Registered,
		Suspended:    c.Suspended,
		Disconnected: c.Path.IsStream() && !c.hasWayBack(),
		MayHaveSlept: c.Asleep || !c.online(env.Settings()),
		HasRequest:   h.e.task != nil,
		HasWritten:   h.e.wrote,
		Missing:      c.Missing,
		LastContact:  c.LastContact,
		UsualSilence: time.Duration(silentMinutes(c.Lifetime)) * time.Minute,
	}
}

func (h gatewayHost) Registration() gatewaywork.Registration {
	r := h.e.reg()
	return gatewaywork.Registration{Registered: r.Registered, Objects: r.Objects.Objects}
}

func (h gatewayHost) Records() gateway.Records {
	return gateway.Records{Store: h.e.shard.state(), Shard: h.e.shard.ID, Gateway: h.e.id}
}

func (h gatewayHost) EndDeviceID(deviceID string) ids.Endpoint {
	return h.e.shard.Env.Key.EndDevice(h.e.shard.Env.Shards, h.e.id, deviceID)
}

func (h gatewayHost) LoadEndDevice(id ids.Endpoint, state gatewaywork.State) (gatewaywork.EndDevice, error) {
	device, err := LoadFrom(h.e.shard, id)
	if err != nil {
		return nil, err
	}
	device.own.gateway = state
	return endDeviceHost{device}, nil
}

// loadedBy returns the gateway that this device is behind. The device must have been loaded with LoadEndDevice.
func (h gatewayHost) loadedBy() *Endpoint { return h.e.own.gateway.Gateway().(gatewayHost).e }

func (h gatewayHost) CheckNewDevice(id ids.Endpoint) (obstacle string, err error) {
	_, taken, err := h.e.shard.Contact(id)
	if err != nil {
		return "", err
	}
	if taken {
		return "its Device ID has the same hash as the ID of another device", nil // the probability is 1 in 2^56
	}
	switch h.e.room(h.e.reg().Tenant) {
	case nil:
		return "", nil
	case ErrQuota:
		return "the tenant has reached its device quota", nil
	}
	return "the disk is full", nil
}

func (h gatewayHost) DecodeSend(m *coap.Message, types lwm2m.Types) {
	reader := h.e.reader(lwm2m.FormatNone)
	reader.Types = types
	_, _, _ = reader.Decode([]lwm2m.Path{{}}, m) // the payload was checked when it arrived
}

func (h gatewayHost) Record(now time.Time, r *devicetype.MappingResult, fx *Effects) error {
	return h.e.record(now, r, fx)
}

func (h gatewayHost) MayHaveAlarm(alarmType string) bool {
	return h.e.hasAlarms() || heldAlarm(h.e, alarmType) != nil
}

func (h gatewayHost) ReportLoss(now time.Time, alarmType, text string, fx *Effects) error {
	fx.AddNotice(ReportFailed, h.e.name(), text)
	return h.e.raiseBoundAlarm(now, now, alarmType, 1, text, fx)
}

// showValuesToGateway updates a gateway's list of attached devices from values that the gateway has sent. It returns
// true if the values served only that purpose, in which case the caller must not store them.
func showValuesToGateway(e *Endpoint, now time.Time, values []lwm2m.Node, from *origin, fx *Effects) bool {
	isSend := from.source == (origin{}).source // its values were compared when it was admitted
	if !isSend && !from.overtaken {
		e.gateway().ValuesReceived(now, values, gatewaywork.Origin{
			Paths: from.paths, Delivery: from.via, Unprompted: from.unprompted, HasUnreadable: len(from.unreadable) > 0,
		}, fx)
	}
	// Values from the automatic observation of object /25 are stored only if a device type or an alarm rule needs them.
	if from.cause != devicetype.AutoObserved || from.paths[0] != gateway.Path {
		return false
	}
	isGatewayObject := func(m devicetype.Marked) bool { return m.Object == gateway.Object }
	return !slices.ContainsFunc(markedResources(e, now, fx), isGatewayObject)
}
