package app

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/doctor"
)

// maxFirmwareDiagnosed is lower than maxDevicesDiagnosed, because several records of each device are read.
const maxFirmwareDiagnosed = 10_000

// findFirmwareObstacles returns the devices of this node's shards whose next firmware update would probably fail.
func (a *App) findFirmwareObstacles() (found doctor.FirmwareObstacles) {
	left := maxFirmwareDiagnosed
	var contact endpoint.Contact
	for _, shard := range a.env.Shards.All() {
		if left <= 0 || !a.shell.Leads(shard) {
			continue
		}
		err := a.env.State.Scan(shard, wire.ClassContact, nil, nil, false, func(key, record []byte) bool {
			left--
			id, _ := ids.ParseEndpoint(key) // every key of this class is an ID
			if contact.Parse(record) != nil {
				return left > 0
			}
			device, err := a.env.FindFirmwareObstacles(id, &contact)
			found.Partial = found.Partial || err != nil
			if device.NeedsPlainDownload {
				found.PlainDownload = append(found.PlainDownload, device.Endpoint)
			}
			if device.FailsVersionCheck {
				found.OtherVersion = append(found.OtherVersion, device.Endpoint)
			}
			return left > 0
		})
		found.Partial = found.Partial || err != nil || left <= 0
	}
	return found
}
