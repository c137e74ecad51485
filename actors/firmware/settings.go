package firmware

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
)

// VerifyVersionSetting is the name of the device setting that says whether a firmware update succeeds only if
// the device reports the package's version in /3/0/3.
const VerifyVersionSetting = "fwUpdateVerifyVersion"

// Settings holds the firmware update options that are configured in a device's inventory entry. They are described in
// docs/firmware.md.
type Settings struct {
	disabled     bool
	method       string // PUSH, PULL or BOTH; if "", /5/0/9 decides
	protocol     string // COAP, COAPS, HTTP or HTTPS; if "", /5/0/8 decides
	resetBy      string // PACKAGE or PACKAGE_URI; if "", the delivery method decides
	keepOlder    bool
	url          string
	blockSize    int
	minBattery   int // per cent
	noReboot     bool
	fixedVersion bool   // the operator has declared that /3/0/3 does not show the versions of packages
	firmwareName string // name of the package whose version /3/0/3 shows; "" if unknown

	skipSourceCheck bool // the node does not request an external file before an update

	fault string // error message about a malformed setting, or ""
}

const defaultBlockSize = 512

// ReadSettings parses the firmware update settings from the JSON fields of a device's inventory entry. A malformed
// setting is not reported here. It makes an update fail before the transfer, with a message that names the setting.
func ReadSettings(f platform.Fragments) Settings {
	r := settingsReader{fragments: f}
	s := Settings{
		disabled:     r.choice("disableFirmwareStateMachine", "true", "false") == "true",
		method:       r.choice("fwUpdateDeliveryMethod", "PUSH", "PULL", "BOTH"),
		protocol:     r.choice("fwUpdateSupportedDeviceProtocol", "COAP", "COAPS", "HTTP", "HTTPS"),
		resetBy:      r.choice("fwUpdateResetMechanism", "PACKAGE", "PACKAGE_URI"),
		keepOlder:    r.choice("fwResetStateMachineOnStart", "true", "false") == "false",
		noReboot:     r.choice("fwUpdateAllowReboot", "true", "false") == "false",
		fixedVersion: r.choice(VerifyVersionSetting, "true", "false") == "false",
		url:          r.url("fwUpdateURL"),
		minBattery:   r.percent("fwUpdateMinBattery"),
		blockSize:    defaultBlockSize,
	}
	s.skipSourceCheck = r.choice("fwUpdateCheckSource", "true", "false") == "false"
	size := r.choice("fwUpdateBlockSize", "16", "32", "64", "128", "256", "512", "1024")
	if n, err := strconv.Atoi(size); err == nil {
		s.blockSize = n
	}
	running, _ := platform.ParseFragments(f.Get(platform.FirmwareFragment))
	s.firmwareName, _ = running.Text("name")
	s.fault = r.fault
	return s
}

type settingsReader struct {
	fragments platform.Fragments
	fault     string
}

// text returns the named setting without surrounding white space, or "" if it is missing. A value that is not a JSON
// string is returned as raw JSON.
func (r *settingsReader) text(name string) (s string) {
	raw := r.fragments.Get(name)
	if json.Unmarshal(raw, &s) != nil {
		s = string(raw)
	}
	return strings.TrimSpace(s)
}

func (r *settingsReader) refuse(name, expected string) {
	if given := r.text(name); given != "" {
		r.fault = fmt.Sprintf("The device setting %s has the invalid value %.60q. It must be %s.", name, given, expected)
	}
}

func (r *settingsReader) choice(name string, values ...string) string {
	given := r.text(name)
	if i := slices.IndexFunc(values, func(v string) bool { return strings.EqualFold(v, given) }); i >= 0 {
		return values[i]
	}
	r.refuse(name, "one of "+strings.Join(values, ", "))
	return ""
}

func (r *settingsReader) percent(name string) int {
	if n, err := strconv.Atoi(r.text(name)); err == nil && n >= 0 && n <= 100 {
		return n
	}
	r.refuse(name, "a whole number from 0 to 100")
	return 0
}

func (r *settingsReader) url(name string) string {
	if url := r.text(name); strings.Contains(url, "://") && len(url) <= maxURI {
		return url
	}
	r.refuse(name, "a URL of at most 255 bytes")
	return ""
}
