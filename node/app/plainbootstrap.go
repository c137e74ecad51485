package app

import (
	"dormouse/actors/client"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/doctor"
)

// maxBootstrapsReported limits the endpoint names that a node adds to its report.
const maxBootstrapsReported = 1000

// findRepeatedPlainBootstraps returns the devices of this node's shards that seem to depend on a closed plain bootstrap.
func (a *App) findRepeatedPlainBootstraps() (found doctor.PlainBootstraps) {
	if a.env.Settings().PlainBootstrapAlways {
		return found
	}
	left := maxDevicesDiagnosed
	hasRoom := func() bool { return left > 0 && len(found.Endpoints) < maxBootstrapsReported }
	for _, shard := range a.env.Shards.All() {
		if !hasRoom() || !a.shell.Leads(shard) {
			continue
		}
		err := a.env.State.Scan(shard, wire.ClassBootstrap, nil, nil, false, func(key, record []byte) bool {
			id, _ := ids.ParseEndpoint(key) // every key of this class is an ID
			name := client.RepeatsPlainBootstrap(a.env, id, record)
			if name != "" {
				found.Endpoints = append(found.Endpoints, name)
			}
			left--
			return hasRoom()
		})
		found.Partial = found.Partial || err != nil || !hasRoom()
	}
	return found
}
