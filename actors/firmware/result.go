package firmware

import "fmt"

// Values of /5/0/5.
const (
	resultNone = iota
	resultInstalled
	resultNoRoom
	resultNoMemory
	resultConnectionLost
	resultDamaged
	resultBadType
	resultBadURI
	resultNotInstalled
	resultBadProtocol
	resultCancelled
	resultDeferred
)

// results say what a failure means, and what an operator can do.
var results = map[int]struct{ meaning, advice string }{
	resultNoRoom: {"The device has no room for the package",
		"Use a smaller or a delta package, or free space on the device."},
	resultNoMemory: {"The device ran out of memory while it downloaded",
		"Try a smaller fwUpdateBlockSize, or reboot the device first."},
	resultConnectionLost: {"The connection broke during the download",
		"Check the signal, and that the device can reach the download port."},
	resultDamaged: {"The package arrived damaged, or its signature is not accepted",
		"Compare the SHA-256 with that of your build, and check the signing key."},
	resultBadType: {"The device does not know this kind of package",
		"Check that it is the right file for this model."},
	resultBadURI: {"The device cannot use the download address",
		"Check the host name, the port and the length of the address."},
	resultNotInstalled: {"The device could not install it and keeps the old firmware",
		"Read the device's log, and try the package on another device."},
	resultBadProtocol: {"The device does not know this protocol",
		"Set fwUpdateSupportedDeviceProtocol to one that it knows."},
	resultCancelled: {"The update was cancelled on the device",
		"Start it again when the device is ready."},
	resultDeferred: {"The device puts the installation off",
		"Find out what the device or its user waits for."},
}

func resultText(code int) string {
	if r, known := results[code]; known {
		return fmt.Sprintf("%s (result %d).", r.meaning, code)
	}
	return fmt.Sprintf("The device reports result %d, which object 5 does not have.", code)
}
