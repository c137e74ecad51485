package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/node/backend"
)

// detailsStore is implemented by a backend that stores the attributes and the position of a new device.
type detailsStore interface {
	MergeDetails(ctx context.Context, endpoint string, details provision.Details) error
}

// newDevice is a parsed request to add a device.
type newDevice struct {
	provision.Device
	details provision.Details
	unknown []string // the ignored fields of the request
}

// parseNewDevice reads the configuration, the attributes and the position of a new device. If the error is
// provision.Faults, the result has the valid fields.
func parseNewDevice(b backend.Backend, body []byte) (d newDevice, err error) {
	d.Device, d.unknown, err = provision.Draft(body, b.Rules())
	var faults, ofDetails provision.Faults
	if _, stores := b.(detailsStore); !stores || !b.Rules().Details || err != nil && !errors.As(err, &faults) {
		return d, err
	}
	d.details, ofDetails = provision.ParseDetails(body)
	d.unknown = slices.DeleteFunc(d.unknown, provision.IsDetailField)
	return d, append(faults, ofDetails...).AsError()
}

// parseLeniently is like parseNewDevice, but ignores invalid attributes or an invalid position with a warning, because
// releases before 0.5.0 ignored these fields.
func parseLeniently(b backend.Backend, body []byte) (d newDevice, warnings []string, err error) {
	fields, err := platform.ParseFragments(body)
	var ignored []string
	for _, names := range [][]string{{"attributes"}, {"latitude", "longitude"}} {
		own := slices.DeleteFunc(slices.Clone(fields), func(f platform.Fragment) bool { return !slices.Contains(names, f.Name) })
		_, faults := provision.ParseDetails(own.Append(nil))
		if len(faults) == 0 {
			continue
		}
		warnings = append(warnings, fmt.Sprintf("The device was added without its %s. %s: %s.", strings.Join(names, " and "), faults[0].Name, faults[0].Reason))
		for _, f := range own {
			ignored = append(ignored, f.Name)
		}
	}
	if err == nil && len(ignored) > 0 {
		body = fields.Without(ignored...).Append(nil)
	}
	d, err = parseNewDevice(b, body)
	d.unknown = append(d.unknown, ignored...)
	return d, warnings, err
}

// withWarnings adds the field "warnings" to a JSON object, unless there are none.
func withWarnings(object []byte, warnings []string) []byte {
	if len(warnings) == 0 {
		return object
	}
	list, _ := json.Marshal(warnings) // strings always encode
	return slices.Concat(jsontext.AppendMember(object[:len(object)-1], "warnings"), list, []byte("}"))
}

// storeDetails stores the attributes and the position of a device that has just been added.
func (d *newDevice) storeDetails(ctx context.Context, b backend.Backend) error {
	if store, stores := b.(detailsStore); stores && !d.details.IsEmpty() {
		return store.MergeDetails(ctx, d.Endpoint, d.details)
	}
	return nil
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
