package campaign

import (
	"strconv"
	"strings"
)

// Cause is a code for the reason why a device in a campaign is silent, has failed or was removed from
// the campaign. Devices are grouped and counted by cause, so a Cause never contains a time, a version
// or other device-specific text.
type Cause string

// The causes for which a device is silent or has failed. OfResult and OfCode return further causes.
const (
	Silence Cause = "silent"   // corrected if the device returns
	Stuck   Cause = "stuck"    // the device communicates, but the installation takes too long; corrected by its outcome
	Network Cause = "result-4" // the connection broke during the download
	Refused Cause = "refused"  // the server could not create the operation for this device

	NoImage       Cause = "no-image"
	BadSetting    Cause = "bad-setting"
	NotReady      Cause = "not-ready"
	NotDelivered  Cause = "not-delivered"
	NotInstalled  Cause = "not-installed"
	UnknownResult Cause = "result-unknown"
	OldVersion    Cause = "old-version"
	Rollback      Cause = "rollback"
	BootLoop      Cause = "boot-loop"
	Alarm         Cause = "alarm"
	Unverified    Cause = "unverified"
	CommandFailed Cause = "command-failed"
	NotKept       Cause = "not-kept"
	Conflict      Cause = "conflict"   // result 12 of object 33629
	Dependency    Cause = "dependency" // result 13 of object 33629
	NotRemoved    Cause = "not-removed"
	WrongVersion  Cause = "wrong-version"
)

// The causes for which a device is removed from a campaign.
const (
	Unfit     Cause = "unfit"
	Excluded  Cause = "excluded"
	Taken     Cause = "taken" // a newer campaign or a single-device update took over
	Stopped   Cause = "stopped"
	Withdrawn Cause = "withdrawn" // a user cancelled or deleted the device's operation
	Deleted   Cause = "deleted"
	Moved     Cause = "moved"
	Replaced  Cause = "replaced"
	Left      Cause = "left" // the device left the campaign's dynamic set of targets
)

const readReason = "Look at the failure reason of one of the affected devices."

var causeTexts = map[Cause]struct{ text, advice string }{
	Silence: {"The device has been silent since the change", "Check a device on site, or power-cycle it. " +
		"The outcome for a device is determined when it reconnects."},
	Stuck: {"The device is online, but does not finish the installation", "Read the device's log, or reboot the device. " +
		"The outcome is updated when the device finishes. " +
		"If installations normally take this long, increase silentAfter."},
	Refused: {"The operation could not be created", readReason},

	// The values of the Update Result resource, /5/0/5 (OMA Core E.6).
	"result-2": {"The device does not have enough storage for the package", "Use a smaller package or a delta package, " +
		"or free up space on the device."},
	"result-3": {"The device ran out of memory during the download", "Try a smaller fwUpdateBlockSize, or reboot the device first."},
	Network: {"The connection was lost during the download", "Check the signal, and check that the device can reach the download port. " +
		"With HTTPS, a device also reports this result if it does not trust the server's certificate."},
	"result-5": {"The package arrived damaged, or its signature is not accepted", "Compare the package's SHA-256 checksum with that " +
		"of your build, and check the signing key."},
	"result-6":  {"The device does not support this type of package", "Check that the package is the right file for this model."},
	"result-7":  {"The device cannot use the download URI", "Check the host name, the port and the length of the URI."},
	"result-8":  {"The device reports that the installation failed", "Read the device's log, and try the package on another device."},
	"result-9":  {"The device does not support the download protocol", "Set fwUpdateSupportedDeviceProtocol to a protocol that the device supports."},
	"result-10": {"The update was cancelled on the device", "Start the update again when the device is ready."},
	"result-11": {"The device deferred the installation", "Find out what the device or its user is waiting for."},

	NoImage:      {"The server could not fetch the package", "Check the file or the URL of this version."},
	BadSetting:   {"One of the device's firmware settings is not valid", "The failure reason names the setting. Correct the setting, and retry."},
	NotReady:     {"The device was not ready to receive a package", readReason},
	NotDelivered: {"The package did not reach the device", "Check the signal. Try another fwUpdateDeliveryMethod, or a smaller fwUpdateBlockSize."},
	NotInstalled: {"The device did not install the package", "Read the device's log, and try the package on another device."},
	UnknownResult: {"The device reports a result that is not defined for object 5", "The failure reason contains the result code. " +
		"Ask the manufacturer what it means."},
	OldVersion: {"The device still runs the old version after the installation", "Check the version inside the package, " +
		"and check that the bootloader accepts the package. " +
		"If the device always reports the same version string, set fwUpdateVerifyVersion to false."},
	Rollback: {"The device rolled back to the old version", "The new firmware may be failing its self-test after it starts. " +
		"Read the device's log."},
	BootLoop:      {"The device keeps restarting", "Read the device's log before more devices get this release."},
	Alarm:         {"A major or critical alarm was raised after the change", "Look at the alarms of one of the affected devices."},
	Unverified:    {"It is not known whether the change was made", "Check one of the affected devices before you retry."},
	CommandFailed: {"The command failed", readReason},
	NotKept: {"The device does not keep a value of the profile", "The failure reason names the value. " +
		"Check that this model accepts the value, and does not round it."},
	Conflict: {"The package conflicts with the package of another component", "The failure reason names the component. " +
		"Update both components in the same software update."},
	Dependency: {"The package depends on another component that is missing or incompatible", "The failure reason names the " +
		"component. Update both components in the same software update."},
	NotRemoved: {"The device did not remove the package", readReason},
	WrongVersion: {"The device reports a version that differs from the package's version", "Compare the version inside the package " +
		"with the version specified in the update."},

	Unfit:     {"Does not meet the requirements", ""},
	Excluded:  {"Excluded", ""},
	Taken:     {"Taken over by a newer campaign or update", ""},
	Stopped:   {"The campaign was stopped", ""},
	Withdrawn: {"The device's operation was cancelled", ""},
	Deleted:   {"Deleted", ""},
	Moved:     {"Moved to another tenant", ""},
	Replaced:  {"Replaced by another device", ""},
	Left:      {"No longer one of the campaign's target devices", ""},
}

// OfResult returns the Cause for a failure code that a device reports in the Update Result resource
// (/5/0/5). It returns UnknownResult for an unknown code.
func OfResult(result int) Cause {
	c := Cause("result-" + strconv.Itoa(result))
	if _, known := causeTexts[c]; !known {
		return UnknownResult
	}
	return c
}

// OfCode returns the Cause for a command to which the device responded with an error code, such as
// "4.05". It returns CommandFailed if code is not a CoAP error code.
func OfCode(code string) Cause {
	if len(code) == len("4.05") && (strings.HasPrefix(code, "4.") || strings.HasPrefix(code, "5.")) {
		return Cause(code)
	}
	return CommandFailed
}

// Text returns a description of the cause for the user, without a final full stop. advice suggests a
// remedy in complete sentences, and may be empty.
func (c Cause) Text() (text, advice string) {
	if t, known := causeTexts[c]; known {
		return t.text, t.advice
	}
	if OfCode(string(c)) == c {
		return "The device responded to the command with " + string(c), "Try the command on one of these devices, " +
			"and check that this model has the resource."
	}
	return string(c), ""
}
