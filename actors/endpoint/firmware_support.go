package endpoint

import (
	"slices"

	"dormouse/actors/firmware"
	"dormouse/codec/link"
)

// TakesNoFirmware reports that a firmware update of the device cannot work: it has registered
// without the objects 5 and 33629, or its updates are switched off. d are its tenant's defaults, or nil.
func (r *Registration) TakesNoFirmware(d *Defaults) bool {
	const off = "disableFirmwareStateMachine"
	objects := r.Objects.Objects
	lacksObject := len(objects) > 0 && !slices.ContainsFunc(objects, func(o link.Object) bool {
		return o.Path.Object() == firmwareObject || o.Path.Object() == firmware.ComponentObject
	})
	return lacksObject || r.Settings.flag(off) || d != nil && d.on[off] && !r.Settings.has(off)
}

// TakesSoftware reports that the device lists the object for packages, or that for components.
func (r *Registration) TakesSoftware() bool {
	return slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return firmware.IsSoftware(o.Path) })
}
