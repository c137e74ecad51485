package admin

import (
	"context"
	"errors"
	"maps"
	"slices"

	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// newDevice is a parsed request to add a device.
type newDevice struct {
	provision.Device
	details provision.Details
	unknown []string // the ignored fields of the request
}

// parseNewDevice reads the configuration, the attributes and the position of a new device. If the error is
// provision.Faults, the result has the valid fields.
func parseNewDevice(b api.Backend, body []byte) (d newDevice, err error) {
	d.Device, d.unknown, err = provision.Draft(body, b.Rules())
	var faults, ofDetails provision.Faults
	if err != nil && !errors.As(err, &faults) {
		return d, err
	}
	d.details, ofDetails = provision.ParseDetails(body)
	d.unknown = slices.DeleteFunc(d.unknown, provision.IsDetailField)
	return d, append(faults, ofDetails...).AsError()
}

// storeDetails stores the attributes and the position of a device that has just been added.
func (d *newDevice) storeDetails(ctx context.Context, b api.Backend) error {
	if d.details.IsEmpty() {
		return nil
	}
	return b.MergeDetails(ctx, d.Endpoint, d.details)
}

// withDetailFields returns the schemas of the given fields, and of the fields that only a new device has.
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
