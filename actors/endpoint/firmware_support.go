package endpoint

import (
	"slices"

	"dormouse/actors/firmware"
	"dormouse/codec/link"
)

// TakesNoFirmware reports whether the device cannot receive firmware updates. That is the case if updates are disabled
// for it, or if it registered without a firmware object (5 or 33629). d holds the tenant's default settings and may be
// nil.
func (r *Registration) TakesNoFirmware(d *Defaults) bool {
	const off = "disableFirmwareStateMachine"
	objects := r.Objects.Objects
	lacksObject := len(objects) > 0 && !slices.ContainsFunc(objects, func(o link.Object) bool {
		return o.Path.Object() == firmwareObject || o.Path.Object() == firmware.ComponentObject
	})
	return lacksObject || r.Settings.flag(off) || d != nil && d.on[off] && !r.Settings.has(off)
}

// TakesSoftware reports whether the device has announced support for installing software packages or individual
// firmware components.
func (r *Registration) TakesSoftware() bool {
	return slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return firmware.IsSoftware(o.Path) })
}
