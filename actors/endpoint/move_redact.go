package endpoint

import (
	"dormouse/actors/changelog"
	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// The records that follow a device to another tenant must not tell that tenant the users or the secrets of the old one.

// redactMovedOperation removes the user who has created an operation, and the credentials in its URLs. It reports
// whether the operation has changed.
func redactMovedOperation(op *operations.Operation) bool {
	was := *op
	op.Creator = ""
	op.BlankURLs()
	return *op != was
}

// redactMovedValue returns a last value without the secrets that the old tenant's model declares, and without the
// credentials in its URLs.
func redactMovedValue(p lwm2m.Path, v lwm2m.Value, oldModel *model.Registry) lwm2m.Value {
	if v.Kind() == lwm2m.KindString {
		v = lwm2m.String(changelog.BlankURLs(v.Text()))
	}
	return oldModel.Blank(p, v)
}

// redactMovedSettings removes the owner and the firmware URL from the device's managed object and from its
// configuration, which may be nil. It also redacts the credentials in the URLs of the other fragments.
//
// The firmware URL is removed as a whole, because any part of it may grant access to the old tenant's files.
func (e *Endpoint) redactMovedSettings(said *Provision, fx *Effects) *Provision {
	s := &e.reg().Settings
	if s.Fragments != "" {
		s.Fragments = changelog.BlankURLs(string(storedFragments(s.Fragments).Without(firmwareURLSetting, "owner").Append(nil)))
	}
	if said == nil || said.Device.FirmwareURL == "" {
		return said
	}
	redacted := new(*said)
	redacted.Device.FirmwareURL = ""
	e.storeProvision(redacted, fx)
	return redacted
}
