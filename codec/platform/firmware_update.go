package platform

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"unicode"

	"dormouse/codec/lwm2m"
)

// FirmwareFragment is the name of the fragment that requests a firmware update in an operation. In a
// device's managed object, it describes the installed firmware.
const FirmwareFragment = "c8y_Firmware"

// FirmwareUpdate identifies the firmware to install on a device. It is the JSON value of
// FirmwareFragment.
type FirmwareUpdate struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	URL     string `json:"url"`             // empty to look up the URL in the firmware repository
	Force   bool   `json:"force,omitempty"` // install even if the device already runs this version
	// VersionResource is the path of the resource in which the device reports its firmware version.
	// Empty means /3/0/3. The text returned by Command does not include this field.
	VersionResource string `json:"versionResource,omitempty"`
}

// VersionResourceOf returns the field VersionResource of the [FirmwareUpdate] that an operation's fragments
// request, or "" if it is not set.
func VersionResourceOf(f Fragments) string {
	var u FirmwareUpdate
	_ = json.Unmarshal(f.Get(FirmwareFragment), &u) // a malformed fragment is rejected elsewhere
	return u.VersionResource
}

// The maximum lengths in bytes of a FirmwareUpdate's name or version, and of its URL.
const (
	maxFirmwareName = 255
	maxFirmwareURL  = 2048
)

// Check validates the firmware update, and returns an error that says what was expected for the first
// invalid field.
func (u FirmwareUpdate) Check() error {
	switch path, err := lwm2m.ParsePath(u.VersionResource); {
	case u.VersionResource != "" && (err != nil || path.Len() < 3):
		return fmt.Errorf("expected a versionResource such as /3/0/19, found %.60q", u.VersionResource)
	case len(u.Name) > maxFirmwareName || len(u.Version) > maxFirmwareName:
		return fmt.Errorf("expected a name and a version of at most %d bytes", maxFirmwareName)
	case strings.ContainsFunc(u.Name+u.Version+u.URL, unicode.IsControl):
		return errors.New("expected a name, a version and a url without control characters")
	case len(u.URL) > maxFirmwareURL:
		return fmt.Errorf("expected a url of at most %d bytes", maxFirmwareURL)
	case u.URL == "" && (u.Name == "" || u.Version == ""):
		return errors.New("expected a url, or the name and the version of a package in the repository")
	case strings.Contains(u.Version, "://"):
		return errors.New("expected a version, found a url")
	case u.URL == "" || strings.HasPrefix(u.URL, "/inventory/binaries/"):
		return nil
	}
	if parsed, err := url.Parse(u.URL); err != nil || parsed.Scheme == "" || parsed.Host == "" || strings.Contains(u.URL, " ") {
		return fmt.Errorf("expected a url such as https://host/file or /inventory/binaries/ID, found %.60q", MaskURL(u.URL))
	}
	return nil
}

// JSON encodes the update as the value of FirmwareFragment.
func (u FirmwareUpdate) JSON() json.RawMessage {
	raw, _ := json.Marshal(u) // encoding strings and a Boolean cannot fail
	return raw
}

// Command returns the "fwupdate" device command that requests this update.
func (u FirmwareUpdate) Command() string {
	verb := "fwupdate "
	if u.Force {
		verb += "-f "
	}
	return verb + commandField(u.Name) + ";" + commandField(u.Version) + ";" + u.URL
}

// commandField returns s as an argument of the "fwupdate" command. It quotes s if it contains a
// semicolon or a quotation mark, starts with a hyphen, or has surrounding spaces.
func commandField(s string) string {
	if !strings.ContainsAny(s, `;"`) && !strings.HasPrefix(s, "-") && s == strings.TrimSpace(s) {
		return s
	}
	quoted, _ := json.Marshal(s)
	return string(quoted)
}

// firmwareCommand validates the JSON value of a FirmwareFragment and converts it to the equivalent
// "fwupdate" command. Errors wrap ErrShape.
func firmwareCommand(raw json.RawMessage) (string, error) {
	var u FirmwareUpdate
	if json.Unmarshal(raw, &u) != nil {
		return "", wrongShape("%s: expected an object with the string fields name, version and url", Field(FirmwareFragment))
	}
	u.Name, u.Version, u.URL = strings.TrimSpace(u.Name), strings.TrimSpace(u.Version), strings.TrimSpace(u.URL)
	if err := u.Check(); err != nil {
		return "", wrongShape("%s: %w", Field(FirmwareFragment), err)
	}
	return u.Command(), nil
}
