package connector

import (
	"context"
	"reflect"

	"dormouse/internal/domain/provision"
)

// compareDetails returns what the attributes and the position in a line would change in the line's device.
func (w *worker) compareDetails(line *provision.Line) (c provision.DetailsChange, err error) {
	if line.Details.IsEmpty() {
		return c, nil
	}
	return w.devices.CompareDetails(line.Device.Endpoint, line.Details)
}

// mergeDetails stores the attributes and the position in a line, if it has any, in the line's device.
func (w *worker) mergeDetails(ctx context.Context, line *provision.Line) error {
	if line.Details.IsEmpty() {
		return nil
	}
	return w.devices.MergeDetails(ctx, line.Device.Endpoint, line.Details)
}

// hasOnlyDetails reports whether a line has attributes or a position, but no field of the device configuration
// other than the endpoint name. Such a line also applies to a device that has no configuration, such as an end
// device behind a gateway.
func hasOnlyDetails(line *provision.Line) bool {
	if line.Details.IsEmpty() {
		return false
	}
	unconfigured := provision.Device{Endpoint: line.Device.Endpoint}
	columns, _ := unconfigured.Difference(&line.Device)
	return len(columns) == 0
}

// setsNoConfiguration is like hasOnlyDetails, but is false even for a field with its default value. Such a line cannot differ from
// any configuration.
func setsNoConfiguration(line *provision.Line) bool {
	return !line.Details.IsEmpty() && reflect.DeepEqual(&line.Device, &provision.Device{Endpoint: line.Device.Endpoint})
}
