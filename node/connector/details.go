package connector

import (
	"context"
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/provision"
)

// DeviceDetails is implemented by [Devices] that can import attributes and positions. The method Rules of such
// Devices sets provision.Rules.Details.
type DeviceDetails interface {
	// CompareDetails compares a line's details with those of the device that has the endpoint name. It returns
	// backend.ErrNotFound if there is no such device.
	CompareDetails(endpoint string, line provision.Details) (provision.DetailsChange, error)
	// MergeDetails stores a line's details in the device that has the endpoint name. Repeating it is harmless.
	MergeDetails(ctx context.Context, endpoint string, line provision.Details) error
}

var errNoDetails = errors.New("connector: the inventory cannot store attributes and positions")

// compareDetails returns what the attributes and the position in a line would change in the line's device.
func (w *worker) compareDetails(line *provision.Line) (c provision.DetailsChange, err error) {
	if line.Details.IsEmpty() {
		return c, nil
	}
	if devices, ok := w.devices.(DeviceDetails); ok {
		return devices.CompareDetails(line.Device.Endpoint, line.Details)
	}
	return c, errNoDetails
}

// mergeDetails stores the attributes and the position in a line, if it has any, in the line's device.
func (w *worker) mergeDetails(ctx context.Context, line *provision.Line) error {
	if line.Details.IsEmpty() {
		return nil
	}
	if devices, ok := w.devices.(DeviceDetails); ok {
		return devices.MergeDetails(ctx, line.Device.Endpoint, line.Details)
	}
	return errNoDetails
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

// suspend keeps a device that was exported as suspended or replaced out of service.
func (w *worker) suspend(ctx context.Context, id ids.Object) error {
	devices, ok := w.devices.(interface {
		Suspend(context.Context, ids.Object, bool) error
	})
	if !ok {
		return errors.New("connector: the inventory cannot suspend devices")
	}
	return devices.Suspend(ctx, id, true)
}
