package endpoint

import (
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/dropped"
	"dormouse/actors/gateway"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/actors/lifecycle"
	"dormouse/codec/jsontext"
	"dormouse/codec/link"
	"dormouse/codec/platform"
	"dormouse/codec/query"
	"dormouse/codec/wire"
	"dormouse/internal/domain/diary"
	"dormouse/internal/domain/records"
)

// This file implements gatewaywork.Lifecycle.

func (h endDeviceHost) Tenant() string { return h.e.common().Tenant }

func (h endDeviceHost) Membership() gatewaywork.Membership {
	r := h.e.reg()
	d := r.EndDevice()
	return gatewaywork.Membership{Registered: r.Registered, DeviceID: d.DeviceID, Prefix: d.Prefix, Place: d.place}
}

func (h endDeviceHost) Create(now time.Time, deviceID string, fx *Effects) {
	e := h.e
	g := gatewayOf(h.e)
	e.create(now, g.reg().Name+"/"+deviceID, g.reg().Tenant, fx)
	e.at.Gateway = g.id
	e.at.Traced = 0
	name := platform.Fragments{{Name: "name", Raw: jsontext.AppendString(nil, deviceID)}}
	e.reg().Settings.Fragments = string(name.Append(nil))
}

// inheritRegistration builds the registration of a device behind the gateway g. It combines the given objects with the
// gateway's own parameters, such as lifetime and binding.
func inheritRegistration(g *Endpoint, objects []link.Object) (query.Registration, link.ObjectList) {
	r := g.reg()
	parameters := query.Registration{
		Version: r.Version, Lifetime: r.Lifetime, HasLifetime: true, Binding: r.Binding, HasBinding: true, Queue: r.Queue,
		AwakeTime: g.at.Window, HasAwakeTime: g.at.HasWindow,
	}
	return parameters, link.ObjectList{Root: r.Objects.Root, Formats: r.Objects.Formats, Objects: objects}
}

func (h endDeviceHost) Register(now time.Time, x *gateway.Instance, place uint16, joins bool, fx *Effects) {
	e := h.e
	g := gatewayOf(h.e)
	parameters, list := inheritRegistration(g, x.Objects)
	if e.at.LastContact.IsZero() { // the silence of a new end device counts from now
		e.noteContact(now)
	}
	e.interrupt(now, fx)
	e.reg().learn().endDevice = EndDevice{x.DeviceID, x.Prefix, place}
	e.reg().Released = false
	e.begin(now, &parameters, list, fx)
	e.askAgain()
	if joins {
		text := "behind " + g.reg().Name + ", with the prefix " + x.Prefix
		e.tell(now, lifecycle.Registration, text, fx)
		e.CountInDiary(now, diary.Register, fx)
		e.objectChanged()
		e.logStep(now, changelog.Registered, text, fx)
	}
}

func (h endDeviceHost) Update(now time.Time, objects []link.Object, fx *Effects) {
	parameters, list := inheritRegistration(gatewayOf(h.e), objects)
	h.e.merge(&parameters)
	h.e.setObjects(now, list, fx)
}

// Deregister ends the registration of a device behind a gateway. It does nothing if the device is not registered.
func (h endDeviceHost) Deregister(now time.Time, why string, fx *Effects) {
	e := h.e
	if !e.reg().Registered {
		return
	}
	e.unregister(now, changelog.Deregistered, why, fx)
	e.tell(now, lifecycle.DeRegistration, why, fx)
	// The observations get new tokens, because a later notification with an old token may carry the values of a
	// different end device.
	for i := range e.reg().Observations {
		o := &e.reg().Observations[i]
		o.Token = e.randomToken()
		o.Pending = true
	}
}

func (h endDeviceHost) Release(now time.Time, fx *Effects) {
	h.e.rules().KeepOnly(now, nil, fx)
	fx.Fail(h.e.dropRecords(records.Release, &fx.Batch))
	h.e.reg().Released = true
	h.e.saveRegistration = true
}

func (h endDeviceHost) Delete(now time.Time, fx *Effects) {
	fx.Fail(h.e.archiveLifecycle(now, fx))
	fx.Fail(h.e.wipe(now, dropped.NameTaken, &wire.Batch{}, fx))
}
