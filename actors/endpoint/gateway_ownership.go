package endpoint

import (
	"fmt"

	"dormouse/actors/gateway"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// End devices are moved and deleted with their gateway. Each of them has a history that other services manage, so the
// node moves or deletes them one by one. The gateway rejects its own move or deletion until that is done.

// errEndDevices means that a gateway cannot be moved or deleted, because a device attached to it would be left behind.
var errEndDevices = fmt.Errorf(
	"%w: The gateway gained another end device while the request was running. Try again", ErrBusy)

// checkEndDevicesMoved returns an error unless all devices behind the gateway e already belong to the given tenant.
func checkEndDevicesMoved(e *Endpoint, tenant string) error {
	if e.gateway().HasEndDevicesOutside(tenant) {
		return errEndDevices
	}
	return nil
}

// checkEndDevicesRemoved returns an error if any device is still attached to the gateway e.
func checkEndDevicesRemoved(e *Endpoint) error {
	if e.gateway().HasEndDevices() {
		return errEndDevices
	}
	return nil
}

// RestoreGateway marks a gateway's list of attached devices as outdated after a restore, because the list may have
// changed since the backup. It does nothing for other devices. It modifies c, which the caller must store.
func RestoreGateway(s wire.Reader, shard ids.Shard, id ids.Endpoint, c *Contact, b *wire.Batch) error {
	if c.AsGateway == NoGateway {
		return nil
	}
	due, err := gatewaywork.Restore(gateway.Records{Store: s, Shard: shard, Gateway: id}, b)
	c.AsGateway = gatewayRole(due)
	return err
}
