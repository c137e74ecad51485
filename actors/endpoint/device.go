package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// device is what commands must know of the client.
func (e *Endpoint) device(now time.Time) *command.Device {
	r := e.reg()
	return &command.Device{
		Version: r.Version, Root: r.root(), Prefix: r.EndDevice().Prefix, Formats: r.Objects.Formats, Dialect: r.Dialect,
		Preferred: e.preferredFormat(), Binaries: e.settingsFor("binaryDeliveryEncoding").binaries(),
		Refused: func(f lwm2m.Format) bool { return slices.Contains(r.Refused, f) },
		Types:   e.types(), Model: e.shard.Env.ModelOf(r.Tenant), Listed: r.Objects.Objects, BlankSecrets: true,
		Received: now,
	}
}

// reader is what of device must be known to read what the client says of itself; asked
// is the format that it was asked for, if any. It is valid until the next call in the shard.
func (e *Endpoint) reader(asked lwm2m.Format) *command.Device {
	r := e.common()
	registry, d := e.shard.Env.ModelOf(r.Tenant), &e.shard.reader
	d.e = e
	if d.types == nil || d.Model != registry {
		d.types = registry.Types(func(object uint16) lwm2m.Version { return d.e.versionOf(object) })
	}
	d.Device = command.Device{Version: r.Version, Root: r.root(), Prefix: r.EndDevice().Prefix, Types: d.types, Model: registry, BlankSecrets: true, Accepted: asked}
	return &d.Device
}

// reader is the memory of Endpoint.reader.
type reader struct {
	command.Device
	e     *Endpoint
	types lwm2m.Types // of Model, for the object versions of e
}

// types are those of the object versions that the client listed.
func (e *Endpoint) types() lwm2m.Types {
	return e.shard.Env.ModelOf(e.common().Tenant).Types(e.versionOf)
}

// lists reports whether the client registered the object.
func (e *Endpoint) lists(object uint16) bool {
	return slices.ContainsFunc(e.common().Objects.Objects, func(o link.Object) bool { return o.Path.Object() == object })
}
