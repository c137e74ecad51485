package endpoint

import (
	"fmt"

	"dormouse/actors/internal/work/gatewaywork"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/gateway"
)

// End devices are moved and deleted with their gateway. Each of them has a history that other services manage, so the
// node moves or deletes them one by one. The gateway rejects its own move or deletion until that is done.

// errEndDevices is the result of a Move or a Remove that would leave an end device behind.
var errEndDevices = fmt.Errorf(
	"%w: The gateway gained another end device while the request was running. Try again", ErrBusy)

// checkEndDevicesMoved returns an error unless all of the device's end devices already belong to the tenant.
func checkEndDevicesMoved(e *Endpoint, tenant string) error {
	if e.gateway().HasEndDevicesOutside(tenant) {
		return errEndDevices
	}
	return nil
}

// checkEndDevicesRemoved returns an error if the device still has an end device.
func checkEndDevicesRemoved(e *Endpoint) error {
	if e.gateway().HasEndDevices() {
		return errEndDevices
	}
	return nil
}

// RestoreGateway marks the directory of a gateway as outdated when the gateway is restored from a backup, because it
// may have reported changes since. It does nothing for any other device. The caller must write the contact record.
func RestoreGateway(s State, shard ids.Shard, id ids.Endpoint, c *Contact, b *wire.Batch) error {
	if c.AsGateway == NoGateway {
		return nil
	}
	due, err := gatewaywork.Restore(gateway.Records{Store: s, Shard: shard, Gateway: id}, b)
	c.AsGateway = gatewayRole(due)
	return err
}
