package doctor

import (
	"fmt"
	"slices"

	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/listing"
)

// DeviceScan reads the stored records of the devices in the shards that one node leads, to find the problems that the
// node adds to its [Report]. Each scan stops at a limit, and then marks its result as partial.
type DeviceScan struct {
	Env   *endpoint.Env
	Leads func(ids.Shard) bool // reports whether this node leads a shard

	records *int64 // counts the scanned records, unless it is nil
}

// DeviceFindings are the results of all scans of a [DeviceScan].
type DeviceFindings struct {
	Observations      Observations
	PlainBootstraps   PlainBootstraps
	FirmwareObstacles FirmwareObstacles
}

// ScanCache keeps the latest findings about a large fleet for up to 30 seconds. The zero value is ready to use.
type ScanCache struct {
	kept listing.Counts[DeviceFindings] // by the shards that were scanned
}

// Findings runs all scans. If mayReuse is true, it returns the cached findings about the same shards instead, if there
// are any. The caller must not modify the result.
func (c *ScanCache) Findings(s DeviceScan, mayReuse bool) DeviceFindings {
	led := slices.DeleteFunc(slices.Clone(s.Env.Shards.All()), func(shard ids.Shard) bool { return !s.Leads(shard) })
	key := fmt.Sprint(led)
	found, isKept := c.kept.Get(key)
	if isKept && mayReuse {
		return found
	}
	s.records = new(int64)
	found = DeviceFindings{s.QuietObservations(), s.RepeatedPlainBootstraps(), s.FirmwareObstacles()}
	c.kept.Forget(key)
	c.kept.Put(key, found, *s.records)
	return found
}

// scanLedShards passes up to limit records of a class to visit, from the shards that this node leads. It stops early if
// visit returns false. The result is true if it has stopped for either reason, or if a read has failed.
func (s DeviceScan) scanLedShards(class wire.Class, limit int, visit func(key, record []byte) (more bool)) (isPartial bool) {
	more := true
	for _, shard := range s.Env.Shards.All() {
		if !more || !s.Leads(shard) {
			continue
		}
		err := s.Env.State.Scan(shard, class, nil, nil, false, func(key, record []byte) bool {
			limit--
			if s.records != nil {
				*s.records++
			}
			more = visit(key, record) && limit > 0
			return more
		})
		isPartial = isPartial || err != nil
	}
	return isPartial || !more
}

// maxDevicesDiagnosed is the maximum number of devices that a node examines for stalled observations during
// one health check.
const maxDevicesDiagnosed = 100_000

// QuietObservations counts the devices that have an observation whose notifications have stopped or whose
// renewal is postponed, in the shards that this node leads. The result is marked as partial if a read fails or
// maxDevicesDiagnosed is reached.
func (s DeviceScan) QuietObservations() (found Observations) {
	var contact endpoint.Contact
	isPartial := s.scanLedShards(wire.ClassContact, maxDevicesDiagnosed, func(key, record []byte) bool {
		switch id, err := ids.ParseEndpoint(key); {
		case err != nil || contact.Parse(record) != nil:
		case contact.MissesNotifications():
			found.Quiet++
			found.Example = id.Object().String()
		case contact.AwaitsRenewal():
			found.Postponed++
			found.PostponedExample = id.Object().String()
		}
		return true
	})
	found.Partial = isPartial
	return found
}

// maxBootstrapsReported limits the endpoint names that a node adds to its report.
const maxBootstrapsReported = 1000

// RepeatedPlainBootstraps returns the devices of this node's shards that seem to depend on a closed plain bootstrap.
func (s DeviceScan) RepeatedPlainBootstraps() (found PlainBootstraps) {
	if s.Env.Settings().PlainBootstrapAlways {
		return found
	}
	isPartial := s.scanLedShards(wire.ClassBootstrap, maxDevicesDiagnosed, func(key, record []byte) bool {
		id, _ := ids.ParseEndpoint(key) // every key of this class is an ID
		name := client.RepeatsPlainBootstrap(s.Env, id, record)
		if name != "" {
			found.Endpoints = append(found.Endpoints, name)
		}
		return len(found.Endpoints) < maxBootstrapsReported
	})
	found.Partial = isPartial
	return found
}

// maxFirmwareDiagnosed is lower than maxDevicesDiagnosed, because several records of each device are read.
const maxFirmwareDiagnosed = 10_000

// FirmwareObstacles returns the devices of this node's shards whose next firmware update would probably fail.
func (s DeviceScan) FirmwareObstacles() (found FirmwareObstacles) {
	var contact endpoint.Contact
	isPartial := s.scanLedShards(wire.ClassContact, maxFirmwareDiagnosed, func(key, record []byte) bool {
		id, _ := ids.ParseEndpoint(key) // every key of this class is an ID
		if contact.Parse(record) != nil {
			return true
		}
		device, err := s.Env.FindFirmwareObstacles(id, &contact)
		found.Partial = found.Partial || err != nil
		if device.NeedsPlainDownload {
			found.PlainDownload = append(found.PlainDownload, device.Endpoint)
		}
		if device.FailsVersionCheck {
			found.OtherVersion = append(found.OtherVersion, device.Endpoint)
		}
		return true
	})
	found.Partial = found.Partial || isPartial
	return found
}
