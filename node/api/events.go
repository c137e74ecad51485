package api

import (
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Events reads the events that the server has recorded for devices.
type Events interface {
	// Events lists the events of one device or of all devices. It returns ErrNotFound if the filter
	// names a device that does not exist.
	Events(ctx context.Context, f EventFilter, p Page) (List[platform.Event], error)
	// Event returns the event with the given ID.
	Event(ctx context.Context, id string) (platform.Event, error)
	// ServerInstance returns the ID of the instance of the device's LwM2M Server object that represents
	// this server, so that the caller can execute its resources. It returns ErrUnprocessable if the
	// instance cannot be determined.
	ServerInstance(ctx context.Context, device ids.Object) (uint16, error)
}

// EventFilter selects events. By default, the newest event is listed first.
type EventFilter struct {
	Source   ids.Object // the device; 0 selects all devices
	Type     string
	From, To time.Time // From ≤ t < To; a zero time means no limit
	Revert   bool      // oldest first
}
