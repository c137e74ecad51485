package endpoint

import (
	"slices"

	"dormouse/actors/firmware"
	"dormouse/codec/link"
)

// TakesNoFirmware reports whether a firmware update of the device is impossible, because the device has registered
// with neither object 5 nor object 33629, or because its updates are disabled. d holds the defaults of the device's
// tenant, and may be nil.
func (r *Registration) TakesNoFirmware(d *Defaults) bool {
	const off = "disableFirmwareStateMachine"
	objects := r.Objects.Objects
	lacksObject := len(objects) > 0 && !slices.ContainsFunc(objects, func(o link.Object) bool {
		return o.Path.Object() == firmwareObject || o.Path.Object() == firmware.ComponentObject
	})
	return lacksObject || r.Settings.flag(off) || d != nil && d.on[off] && !r.Settings.has(off)
}

// TakesSoftware reports whether the device lists the object for software packages or the object for components.
func (r *Registration) TakesSoftware() bool {
	return slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return firmware.IsSoftware(o.Path) })
}
