package platform

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The names of the operation fragments that request a software update.
const (
	SoftwareUpdateFragment = "c8y_SoftwareUpdate"
	// SoftwareListFragment holds the complete list of wanted software in an operation. In a device's
	// managed object, it lists the installed software.
	SoftwareListFragment  = "c8y_SoftwareList"
	DeviceProfileFragment = "c8y_DeviceProfile"
	softwareMapFragment   = "c8y_Software"

	// SoftwareFragment is the operation fragment in which the server stores the requested SoftwareUpdate,
	// with the download URLs filled in. The server derives it from the software fragment that the client
	// sent.
	SoftwareFragment = "dormouse_Software"
)

// SoftwareOperations returns the names of the additional operation fragments that are supported for a
// device with object 9 (Software Management) or 33629 (Advanced Firmware Update).
func SoftwareOperations() []string {
	return []string{SoftwareUpdateFragment, SoftwareListFragment, softwareMapFragment, DeviceProfileFragment}
}

// The values of a software item's softwareType that say what kind of software it is. An item with any other
// softwareType refers to the device's firmware component of the same name if there is one, and otherwise to a
// software package.
const (
	SoftwareOfFirmware  = "firmware"  // object 5
	SoftwareOfComponent = "component" // object 33629
	SoftwareOfPackage   = "package"   // object 9
)

// The actions of a SoftwareItem.
const (
	InstallSoftware = "install"
	DeleteSoftware  = "delete"
)

// SoftwareItem is one firmware, component or package that a SoftwareUpdate installs or deletes.
type SoftwareItem struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"` // when deleting, empty means any version
	URL     string `json:"url,omitempty"`     // empty to look up the URL in the repository
	Type    string `json:"softwareType,omitempty"`
	Action  string `json:"action,omitempty"` // empty means InstallSoftware
	Force   bool   `json:"force,omitempty"`  // install even if the device already runs this version
	// VersionResource has the same meaning as in FirmwareUpdate, and applies only to
	// SoftwareOfFirmware.
	VersionResource string `json:"versionResource,omitempty"`
}

// Deletes reports whether the item is to be removed from the device rather than installed.
func (i SoftwareItem) Deletes() bool { return i.Action == DeleteSoftware }

// Update returns the FirmwareUpdate that describes how to install this item.
func (i SoftwareItem) Update() FirmwareUpdate {
	return FirmwareUpdate{Name: i.Name, Version: i.Version, URL: i.URL, Force: i.Force, VersionResource: i.VersionResource}
}

// PlainVersion returns version without the software type suffix that Cumulocity IoT's repository may
// append. For example, "1.0::apt" becomes "1.0".
func PlainVersion(version string) string {
	plain, _, _ := strings.Cut(version, "::")
	return plain
}

// InstalledSoftware is an entry in the SoftwareListFragment of a device.
type InstalledSoftware struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Type    string `json:"softwareType"` // SoftwareOfComponent or SoftwareOfPackage
	Path    string `json:"lwm2mPath"`    // the path of the LwM2M object instance that represents the software
}

// InstalledSoftwareOf parses the value of a device's SoftwareListFragment. It ignores errors, because
// the fragment may be absent or may have been written by another client.
func InstalledSoftwareOf(raw json.RawMessage) (list []InstalledSoftware) {
	_ = json.Unmarshal(raw, &list)
	return list
}

// SoftwareUpdate is a list of software to install on or delete from a device, executed as one job
// (docs/software.md).
type SoftwareUpdate struct {
	Items []SoftwareItem `json:"software"`
	Only  bool           `json:"only,omitempty"` // remove all packages that Items does not list
}

// The maximum number of items and the maximum JSON size of a SoftwareUpdate. They are limited because
// the job stores the whole list at every step.
const (
	MaxSoftwareItems = 64
	maxSoftwareBytes = 16 << 10
)

// Check validates the software update, and returns an error that says what was expected for the first
// problem.
func (u *SoftwareUpdate) Check() error {
	switch {
	case len(u.Items) == 0 && !u.Only:
		return errors.New("expected at least one item to install or delete")
	case len(u.Items) > MaxSoftwareItems || len(u.JSON()) > maxSoftwareBytes:
		return fmt.Errorf("expected at most %d items, with a total size of at most %d bytes", MaxSoftwareItems, maxSoftwareBytes)
	}
	for n, i := range u.Items {
		repeats := func(o SoftwareItem) bool {
			isFirmware := i.Type == SoftwareOfFirmware
			areApart := min(i.Type, o.Type) == SoftwareOfComponent && max(i.Type, o.Type) == SoftwareOfPackage
			return isFirmware == (o.Type == SoftwareOfFirmware) && (isFirmware || o.Name == i.Name && o.Deletes() == i.Deletes() && !areApart)
		}
		if err := i.check(); err != nil {
			return fmt.Errorf("item %d: %w", n+1, err)
		} else if slices.ContainsFunc(u.Items[:n], repeats) {
			return fmt.Errorf("item %d: expected at most one firmware item, and each name only once", n+1)
		}
	}
	return nil
}

// check validates the name, version, action and URL of one item.
func (i SoftwareItem) check() error {
	u := i.Update()
	switch {
	case i.Name == "" || i.Version == "" && !i.Deletes():
		return errors.New("expected a name and a version")
	case i.Action != "" && i.Action != InstallSoftware && !i.Deletes():
		return fmt.Errorf("expected the action install or delete, found %.60q", i.Action)
	case i.Deletes() && (i.Type == SoftwareOfFirmware || i.Type == SoftwareOfComponent):
		return fmt.Errorf("expected a software package to delete, found an item of the type %s", i.Type)
	case i.Deletes():
		u.Version = cmp.Or(u.Version, "any")
		u.URL = ""
	}
	return u.Check()
}

// JSON encodes the update as the value of SoftwareFragment.
func (u *SoftwareUpdate) JSON() json.RawMessage { return Encode(u) }

// Command returns the "swupdate" device command that requests this update.
func (u *SoftwareUpdate) Command() string {
	verb := "swupdate "
	if u.Only {
		verb += "-only "
	}
	return verb + string(Encode(append([]SoftwareItem{}, u.Items...)))
}

// String returns a readable summary of the items, such as "modem 2.0, tee 1.1, without agent".
func (u *SoftwareUpdate) String() string {
	var names []string
	for _, i := range u.Items {
		if i.Deletes() {
			names = append(names, "without "+i.Name)
		} else {
			names = append(names, i.Name+" "+i.Version)
		}
	}
	if u.Only {
		names = append(names, "no other package")
	}
	return strings.Join(names, ", ")
}

// SoftwareUpdate returns the update stored in an operation's SoftwareFragment, or nil if the fragment
// is absent or invalid.
func (f Fragments) SoftwareUpdate() (u *SoftwareUpdate) {
	if json.Unmarshal(f.Get(SoftwareFragment), &u) != nil {
		return nil
	}
	return u
}

// completes reports whether u is the same software update as the argument asked, apart from the details that
// the server fills in: URLs, pinned file hashes and device types, and version resources. It returns false if
// u is nil.
func (u *SoftwareUpdate) completes(asked *SoftwareUpdate) bool {
	return u != nil && u.Only == asked.Only && slices.EqualFunc(u.Items, asked.Items, func(c, a SoftwareItem) bool {
		if plain, _, _ := CutPin(c.URL); a.URL == "" || a.URL == plain {
			a.URL = c.URL
		}
		a.VersionResource = cmp.Or(a.VersionResource, c.VersionResource)
		return a == c
	})
}

// softwareCommand validates f, an operation fragment that requests a software update, and converts it to the
// equivalent "swupdate" command. The argument all holds every fragment of the operation. If one of them is
// the same update with details such as URLs filled in by the server, the command is built from that fragment.
func softwareCommand(f Fragment, all Fragments) (string, error) {
	u, err := parseSoftware(f)
	if err == nil {
		for n := range u.Items {
			i := &u.Items[n]
			i.Name = strings.TrimSpace(i.Name)
			i.Version = strings.TrimSpace(i.Version)
			i.URL = strings.TrimSpace(i.URL)
		}
		err = u.Check()
	}
	if err != nil {
		return "", wrongShape("%s: %w", Field(f.Name), err)
	}
	if complete := all.SoftwareUpdate(); complete.completes(u) {
		u = complete
	}
	return u.Command(), nil
}

// parseSoftware converts one of the SoftwareOperations fragments to a SoftwareUpdate, without
// validating the items.
func parseSoftware(f Fragment) (*SoftwareUpdate, error) {
	u := &SoftwareUpdate{Only: f.Name == SoftwareListFragment || f.Name == softwareMapFragment}
	switch f.Name {
	case softwareMapFragment:
		var versions map[string]string
		if json.Unmarshal(f.Raw, &versions) != nil || versions == nil {
			return nil, errors.New("expected an object that maps each software name to a version")
		}
		for _, name := range slices.Sorted(maps.Keys(versions)) {
			u.Items = append(u.Items, SoftwareItem{Name: name, Version: versions[name]})
		}
	case DeviceProfileFragment:
		var p struct {
			Firmware      *SoftwareItem
			Software      []SoftwareItem
			Configuration []json.RawMessage
		}
		if json.Unmarshal(f.Raw, &p) != nil {
			return nil, errors.New("expected an object with firmware and a list of software")
		}
		if len(p.Configuration) > 0 {
			return nil, errors.New("LwM2M does not support configuration files: leave the field \"configuration\" empty, " +
				"and use a profile to roll out settings")
		}
		if p.Firmware != nil && *p.Firmware != (SoftwareItem{}) {
			p.Firmware.Type = SoftwareOfFirmware
			u.Items = append(u.Items, *p.Firmware)
		}
		u.Items = append(u.Items, p.Software...)
	default:
		if json.Unmarshal(f.Raw, &u.Items) != nil || u.Items == nil {
			return nil, errors.New("expected a list of objects with the string fields name, version and url")
		}
	}
	return u, nil
}
