package api

import (
	"strings"

	"dormouse/codec/platform"
)

// WakeDevices is the code of the effect that a bulk operation calls the tenant's webhook to wake devices.
const WakeDevices = "wake-devices"

// RefuseWake returns the error for a request to wake a device that cannot be accepted. The reason is the rest of a sentence.
func RefuseWake(reason string) error {
	return RefuseField(ErrUnprocessable, platform.WakeFragment, "%s.", reason)
}

// CheckWake rejects a request to wake a device that the server would ignore, because it is malformed.
func CheckWake(n *platform.NewOperation) error {
	inCommand, _ := platform.ParseFragments(n.Fragments.Get("c8y_Command")) // a missing fragment has no fields
	if inCommand.Get(platform.WakeFragment) != nil {
		return RefuseWake("the field belongs beside c8y_Command, not inside it")
	}
	for _, f := range n.Fragments {
		switch {
		case !strings.EqualFold(f.Name, platform.WakeFragment):
		case f.Name != platform.WakeFragment:
			return RefuseWake("the field is misspelled as " + f.Name)
		case !n.Fragments.Wakes() && string(f.Raw) != "false":
			return RefuseWake("must be true or false")
		}
	}
	return nil
}
