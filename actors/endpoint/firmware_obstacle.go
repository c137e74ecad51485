package endpoint

import (
	"errors"

	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// pathFirstProtocol is the first instance of the resource Firmware Update Protocol Support.
var pathFirstProtocol = lwm2m.NewPath(firmware.FirmwareObject, 0, 8, 0)

// FirmwareObstacles says why the next firmware update of a device would probably fail.
type FirmwareObstacles struct {
	Endpoint           string
	NeedsPlainDownload bool // see firmware.Device.NeedsPlainDownload
	FailsVersionCheck  bool // see firmware.Job.FailsVersionCheck
}

// FindFirmwareObstacles examines the stored records of the device with the contact record c, without loading the device.
// It finds nothing if the server has never read the device's object 5.
func (e *Env) FindFirmwareObstacles(id ids.Endpoint, c *Contact) (found FirmwareObstacles, err error) {
	values, err := e.readSiblingValues(id, lwm2m.NewPath(firmware.FirmwareObject, 0, 0))
	if err != nil || len(values) == 0 {
		return found, err
	}
	protocols, err := e.readSiblingValues(id, pathFirstProtocol)
	if err != nil {
		return found, err
	}
	record, isKnown, err := e.State.Get(e.Shards.Of(id), wire.ClassRegistration, wire.EndpointKey(id), nil)
	if !isKnown {
		return found, err
	}
	r, err := ParseRegistration(record)
	if err != nil || r.Released {
		return found, err
	}
	var defaults *Defaults
	if e.Defaults != nil {
		defaults = e.Defaults(r.Tenant)
	}
	device := &firmware.Device{
		Settings: firmware.ReadSettings(defaults.fill(&r.Settings)),
		URL:      func(scheme string, t firmware.Token) string { return e.downloadURL(c, scheme, "", t) },

		IsEncrypted: c.Secured, HasDownloadCertificate: e.HasDownloadCertificate,
	}
	job, err := firmware.Load(e.State, e.Shards, id)
	return FirmwareObstacles{
		Endpoint:           r.Name,
		NeedsPlainDownload: device.NeedsPlainDownload(append(values, protocols...)),
		FailsVersionCheck:  job != nil && job.FailsVersionCheck(device),
	}, err
}

// readSiblingValues returns a device's last known values of all paths that differ from p at most in their last ID.
func (e *Env) readSiblingValues(id ids.Endpoint, p lwm2m.Path) (values []lwm2m.Node, err error) {
	const idSize = 2
	prefix := wire.ValueKey(id, p)
	prefix = prefix[:len(prefix)-idSize]
	err = wire.EachRecord(e.State, e.Shards.Of(id), wire.ClassValue, prefix, func(key, record []byte) error {
		path, _, keyErr := lwm2m.ParseStoredPath(key[len(wire.EndpointKey(id)):])
		last, valueErr := ParseLastValue(record)
		values = append(values, lwm2m.Node{Path: path, Value: last.Value})
		return errors.Join(keyErr, valueErr)
	})
	return values, err
}
