package firmware

import "dormouse/codec/lwm2m"

// These functions predict from stored records why a device's next update would fail.

// NeedsPlainDownload reports whether the device can get an image from this server only by an unencrypted download, which
// its settings do not allow. The argument values holds the device's last known values of /5/0.
func (d *Device) NeedsPlainDownload(values []lwm2m.Node) bool {
	if !d.IsEncrypted || d.disabled || len(values) == 0 {
		return false
	}
	m := machine{Job: new(Job), device: d}
	r, _ := parseReading(firmwareKind, values) // the state of the update does not matter
	method, _ := m.chooseDelivery(r)
	return method == noDelivery && m.plainRemark(r) != ""
}

// FailsVersionCheck reports whether the job has succeeded although the version check, with the settings of d, rejects the
// version that the device reported. Such jobs ended before release 0.7.0, or while the check was turned off.
func (j *Job) FailsVersionCheck(d *Device) bool {
	return j.Stage == Done && j.kind == firmwareKind && machine{Job: j, device: d}.showsOtherVersion()
}
