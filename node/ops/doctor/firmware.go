package doctor

// FirmwareObstacles lists the devices whose next firmware update would probably fail because of a default.
type FirmwareObstacles struct {
	PlainDownload []string `json:"plainDownload,omitempty"` // encrypted devices that can download only without encryption
	OtherVersion  []string `json:"otherVersion,omitempty"`  // devices whose last update succeeded without the package's version
	Partial       bool     `json:"partial,omitempty"`       // there may be more
}

// checkFirmware adds findings about the devices that need a setting before their next firmware update.
func (e *exam) checkFirmware() string {
	devices := e.nameDevices(func(r *Report) ([]string, bool) {
		return r.FirmwareObstacles.PlainDownload, r.FirmwareObstacles.Partial
	})
	if devices != "" {
		e.add(warning, "firmware_needs_plain_download",
			"Firmware updates will fail for "+devices+". "+
				"Each of them uses DTLS or TLS, but supports no encrypted delivery that this server offers.",
			"To allow unencrypted downloads, set fwUpdateSupportedDeviceProtocol to HTTP or COAP, either for these devices or "+
				"as a default of their tenant on the page Settings.")
	}
	devices = e.nameDevices(func(r *Report) ([]string, bool) {
		return r.FirmwareObstacles.OtherVersion, r.FirmwareObstacles.Partial
	})
	if devices == "" {
		return ""
	}
	cure := "Check what these devices run, and give each package the version that its devices report, or a --version-resource. " +
		"If that is impossible, set fwUpdateVerifyVersion to false, either for these devices or as a default of their tenant with " +
		"PUT /service/lwm2m-agent/deviceDefaults."
	e.add(warning, "firmware_version_differs",
		"The last firmware update counted as successful, although the reported version differs from the package's, for "+devices+". "+
			"Another update that ends in this way will fail.", cure)
	return ""
}
