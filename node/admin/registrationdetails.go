package admin

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/usertext"
	"dormouse/node/api"
)

// newDevice is a parsed request to add a device.
type newDevice struct {
	provision.Device
	details provision.Details
}

// parseNewDevice reads the configuration, the attributes and the position of a new device. If the error is
// provision.Faults, the result has the valid fields.
func parseNewDevice(b api.Backend, body []byte) (d newDevice, err error) {
	var unknown []string
	d.Device, unknown, err = provision.Draft(body, b.Rules())
	var faults, ofDetails provision.Faults
	if err != nil && !errors.As(err, &faults) {
		return d, err
	}
	d.details, ofDetails = provision.ParseDetails(body)
	return d, slices.Concat(lostFields(body, unknown, false), faults, ofDetails).AsError()
}

// parseDeviceChange checks the fields of a change that are not part of the configuration itself. It returns the
// fragments that store the change of the attributes and the position.
func parseDeviceChange(ctx context.Context, b api.Backend, current *api.Registration, body []byte) (platform.Fragments, error) {
	unknown := provision.Unknown(body)
	faults := lostFields(body, unknown, current.Suspended)
	if !slices.ContainsFunc(unknown, provision.IsDetailField) {
		return nil, faults.AsError()
	}
	device, err := b.Object(ctx, current.ID)
	if err != nil {
		return nil, err
	}
	fragments, ofDetails := provision.ChangeDetails(device.Fragments, body)
	return fragments, append(faults, ofDetails...).AsError()
}

// lostFields returns a fault for each field of a request that would have no effect. The argument unknown lists the
// fields that are not part of a device configuration.
func lostFields(body []byte, unknown []string, isSuspended bool) (faults provision.Faults) {
	fields, _ := platform.ParseFragments(body) // a malformed body has no unknown fields
	for _, name := range unknown {
		switch {
		case provision.IsDetailField(name), name == "id", name == "lastUpdated": // a client may send back what it has read
		case name != "suspended":
			faults = append(faults, provision.Fault{Name: name, Reason: describeUnknownField(name)})
		case string(fields.Get(name)) != strconv.FormatBool(isSuspended):
			faults = append(faults, provision.Fault{Name: name,
				Reason: "cannot be changed with the configuration: send it to " + platform.DevicesPath + "/{id}/suspension"})
		}
	}
	return faults
}

// describeUnknownField returns the reason for rejecting an unknown field, with the name that was probably meant.
func describeUnknownField(name string) string {
	const reason = "is not a field of a device configuration"
	meant := usertext.Nearest(name, deviceFieldNames())
	if meant == "" {
		return reason
	}
	return reason + " (did you mean " + meant + "?)"
}

var deviceFieldNames = sync.OnceValue(func() []string {
	return slices.Sorted(maps.Keys(withDetailFields(registrationFields())))
})

// withDetailFields returns the schemas of the given fields, and of the fields that are stored in the managed object.
func withDetailFields(fields tree) tree {
	all := tree{
		"attributes": tree{"type": "object", "additionalProperties": tree{"type": "string"},
			"description": "Up to 16 attributes of the device by name, such as its address."},
		"latitude":  tree{"type": "number", "format": "double", "description": "The fixed position in degrees north. Requires longitude."},
		"longitude": tree{"type": "number", "format": "double", "description": "The fixed position in degrees east. Requires latitude."},
	}
	maps.Copy(all, fields)
	return all
}
