package endpoint

import (
	"encoding/json"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/jsontext"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
)

// The version in c8y_Firmware is the device's newest word about what it runs. Pages, search
// and counts show it, or c8y_Hardware.revision where the device has no such fragment.

var firmwareVersionPath = lwm2m.NewPath(3, 0, 3)

// noteInstalled sets c8y_Firmware, unless /3/0/3 tells of another package. A device whose version
// followed an update is expected to show the next one, too, unless its operator has said otherwise.
func (e firmwareWork) noteInstalled(now time.Time, j *firmware.Job) {
	version, isFirmware := j.RunningVersion(e.firmwareDevice())
	if !isFirmware {
		return
	}
	settings := &e.reg().Settings
	url, _, _ := platform.CutPin(j.Package.URL)
	runs := platform.FirmwareUpdate{Name: j.Package.Name, Version: version, URL: url}
	changes := []mapping.Change{{Fragment: platform.FirmwareFragment, Raw: runs.JSON()}}
	if j.ChangedVersion() && storedFragments(settings.Fragments).Get(firmware.VerifyVersionSetting) == nil {
		changes = append(changes, mapping.Change{Fragment: firmware.VerifyVersionSetting, Raw: []byte("true")})
	}
	e.changeFragments(changes)
	settings.Changed, e.saveRegistration = now.Truncate(time.Millisecond), true
}

// justUpdated reports a device that may have had an update within the hour. New firmware that
// does not work falls back soon, and the device then registers.
func (e firmwareWork) justUpdated(now time.Time) bool {
	s := &e.reg().Settings
	return now.Sub(s.Changed) < basicsFor && storedFragments(s.Fragments).Get(platform.FirmwareFragment) != nil
}

// noteRunningVersion brings c8y_Firmware into line with a value of /3/0/3. The URL goes, because it
// is that of another version.
func (e firmwareWork) noteRunningVersion(v lwm2m.Value) {
	version := firmware.VersionText(v)
	members, err := platform.ParseFragments(storedFragments(e.reg().Settings.Fragments).Get(platform.FirmwareFragment))
	if shown, _ := members.Text("version"); err != nil || version == "" || version == shown {
		return
	}
	members = members.Without("url").With("version", json.RawMessage(jsontext.AppendString(nil, version)))
	e.changeFragments([]mapping.Change{{Fragment: platform.FirmwareFragment, Raw: members.Append(nil)}})
}
