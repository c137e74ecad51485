package endpoint

import (
	"slices"

	"dormouse/codec/link"
)

// TakesNoFirmware reports that a firmware update of the device cannot work: it has registered
// without object 5, or its updates are switched off. d are its tenant's defaults, or nil.
func (r *Registration) TakesNoFirmware(d *Defaults) bool {
	const off = "disableFirmwareStateMachine"
	objects := r.Objects.Objects
	lacksObject := len(objects) > 0 && !slices.ContainsFunc(objects, func(o link.Object) bool { return o.Path.Object() == firmwareObject })
	return lacksObject || r.Settings.flag(off) || d != nil && d.on[off] && !r.Settings.has(off)
}
