package installed

import (
	"encoding/json"
	"strconv"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/firmware"
	"dormouse/codec/jsontext"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

// The version in c8y_Firmware is the one that the device has reported most recently. Pages, searches and counts show
// that version, or c8y_Hardware.revision if the device has no c8y_Firmware.

// FirmwareVersionPath is the resource in which a device reports the version of its firmware.
var FirmwareVersionPath = lwm2m.NewPath(3, 0, 3)

// FirmwareVersion returns the version in c8y_Firmware, given the fragments of a managed object. It returns "" if there
// is no version.
func FirmwareVersion(fragments string) string {
	var runs struct{ Version string }
	_ = json.Unmarshal(fragment(fragments, platform.FirmwareFragment), &runs) // the fragment may be missing
	return runs.Version
}

// NoteFirmwareUpdate sets c8y_Firmware after a job has installed firmware that reports the given version.
func (t Tracker) NoteFirmwareUpdate(now time.Time, j *firmware.Job, version string) {
	url, _, _ := platform.CutPin(j.Package.URL)
	runs := platform.FirmwareUpdate{Name: j.Package.Name, Version: version, URL: changelog.BlankURLs(url)}
	t.host.ChangeFragments([]devicetype.MappedChange{{Fragment: platform.FirmwareFragment, Raw: runs.JSON()}})
	t.host.MarkChanged(now)
}

// MayBeUpdatedWithin reports whether the device may have had a firmware update during the given period before now. New
// firmware that does not work is soon rolled back, and the device then registers.
func (t Tracker) MayBeUpdatedWithin(now time.Time, period time.Duration) bool {
	d := t.host.Device()
	return now.Sub(d.Changed) < period && fragment(d.Fragments, platform.FirmwareFragment) != nil
}

// FollowFirmwareVersion updates c8y_Firmware from a value of FirmwareVersionPath. If the version has changed, it removes
// the URL, which belongs to the previous version.
func (t Tracker) FollowFirmwareVersion(v lwm2m.Value) {
	version := firmware.VersionText(v)
	fields, err := platform.ParseFragments(fragment(t.host.Device().Fragments, platform.FirmwareFragment))
	shown, _ := fields.Text("version")
	if err != nil || version == "" || version == shown {
		return
	}
	fields = fields.Without("url").With("version", json.RawMessage(jsontext.AppendString(nil, version)))
	t.host.ChangeFragments([]devicetype.MappedChange{{Fragment: platform.FirmwareFragment, Raw: fields.Append(nil)}})
}

// NoteDeviceProfile sets c8y_Profile if the given fragments are those of an operation that applies a device profile. As
// in Cumulocity IoT, c8y_Profile names the profile from the start, and isExecuted becomes true only after a success.
func (t Tracker) NoteDeviceProfile(now time.Time, operation platform.Fragments, isExecuted bool) {
	if operation.Get(platform.DeviceProfileFragment) == nil {
		return
	}
	profile := platform.Fragments{}
	for _, name := range []string{"profileName", "profileId"} {
		if raw := operation.Get(name); raw != nil {
			profile = profile.With(name, raw)
		}
	}
	profile = profile.With("profileExecuted", strconv.AppendBool(nil, isExecuted))
	t.host.ChangeFragments([]devicetype.MappedChange{{Fragment: "c8y_Profile", Raw: profile.Append(nil)}})
	t.host.MarkChanged(now)
}
