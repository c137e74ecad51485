package app

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/doctor"
)

// maxDevicesDiagnosed is the maximum number of devices that a node examines for stalled observations during
// one health check.
const maxDevicesDiagnosed = 100_000

// findQuietObservations counts the devices that have an observation whose notifications have stopped or whose
// renewal is postponed, in the shards that this node leads. The result is marked as partial if a read fails or
// maxDevicesDiagnosed is reached.
func (a *App) findQuietObservations() (found doctor.Observations) {
	left := maxDevicesDiagnosed
	var contact endpoint.Contact
	for _, shard := range a.env.Shards.All() {
		if left <= 0 || !a.shell.Leads(shard) {
			continue
		}
		err := a.env.State.Scan(shard, wire.ClassContact, nil, nil, false, func(key, record []byte) bool {
			switch id, err := ids.ParseEndpoint(key); {
			case err != nil || contact.Parse(record) != nil:
			case contact.MissesNotifications():
				found.Quiet++
				found.Example = id.Object().String()
			case contact.AwaitsRenewal():
				found.Postponed++
				found.PostponedExample = id.Object().String()
			}
			left--
			return left > 0
		})
		found.Partial = found.Partial || err != nil || left <= 0
	}
	return found
}
