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
		Version: r.Version, Root: r.Objects.Root, Formats: r.Objects.Formats, Dialect: r.Dialect,
		Preferred: e.preferredFormat(), Binaries: e.settingsFor("binaryDeliveryEncoding").binaries(),
		Refused: func(f lwm2m.Format) bool { return slices.Contains(r.Refused, f) },
		Types:   e.types(), Model: e.shard.Env.ModelOf(r.Tenant), Listed: r.Objects.Objects, BlankSecrets: true,
		Received: now,
	}
}

// reader is what of device must be known to read what the client says of itself; asked
// is the format that it was asked for, if any.
func (e *Endpoint) reader(asked lwm2m.Format) *command.Device {
	r := e.common()
	registry := e.shard.Env.ModelOf(r.Tenant)
	return &command.Device{Version: r.Version, Root: r.Objects.Root, Types: registry.Types(e.versionOf), Model: registry, BlankSecrets: true, Accepted: asked}
}

// types are those of the object versions that the client listed.
func (e *Endpoint) types() lwm2m.Types {
	return e.shard.Env.ModelOf(e.reg().Tenant).Types(e.versionOf)
}

// lists reports whether the client registered the object.
func (e *Endpoint) lists(object uint16) bool {
	return slices.ContainsFunc(e.common().Objects.Objects, func(o link.Object) bool { return o.Path.Object() == object })
}
