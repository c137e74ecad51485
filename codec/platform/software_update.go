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

// The fragments of an operation that ask for software.
const (
	SoftwareUpdateFragment = "c8y_SoftwareUpdate"
	// SoftwareListFragment is the whole wanted list. In a device it says what is installed.
	SoftwareListFragment  = "c8y_SoftwareList"
	DeviceProfileFragment = "c8y_DeviceProfile"
	softwareMapFragment   = "c8y_Software"

	// SoftwareFragment is the SoftwareUpdate that the server has made of any of them, with its URLs.
	SoftwareFragment = "dormouse_Software"
)

// SoftwareOperations are the fragments that a device with object 9 or 33629 understands, too.
func SoftwareOperations() []string {
	return []string{SoftwareUpdateFragment, SoftwareListFragment, softwareMapFragment, DeviceProfileFragment}
}

// The values of softwareType that name a kind. With any other, the name decides: it means the
// component that has it, or else a package.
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

// SoftwareItem is a firmware, a component or a package in a SoftwareUpdate.
type SoftwareItem struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"` // of one to delete: "" for any
	URL     string `json:"url,omitempty"`     // "": the repository knows it
	Type    string `json:"softwareType,omitempty"`
	Action  string `json:"action,omitempty"` // "" is InstallSoftware
	Force   bool   `json:"force,omitempty"`  // install a version that runs already
	// VersionResource is that of a FirmwareUpdate. It counts only for SoftwareOfFirmware.
	VersionResource string `json:"versionResource,omitempty"`
}

// Deletes reports that the item is to be removed.
func (i SoftwareItem) Deletes() bool { return i.Action == DeleteSoftware }

// Update is the package of an item to install.
func (i SoftwareItem) Update() FirmwareUpdate {
	return FirmwareUpdate{Name: i.Name, Version: i.Version, URL: i.URL, Force: i.Force, VersionResource: i.VersionResource}
}

// PlainVersion cuts off the kind of software that the platform's repository may append, as in "1.0::apt".
func PlainVersion(version string) string {
	plain, _, _ := strings.Cut(version, "::")
	return plain
}

// InstalledSoftware is an entry in the SoftwareListFragment of a device.
type InstalledSoftware struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Type    string `json:"softwareType"` // SoftwareOfComponent or SoftwareOfPackage
	Path    string `json:"lwm2mPath"`    // of its instance
}

// InstalledSoftwareOf reads the SoftwareListFragment of a device, which may be absent or somebody else's.
func InstalledSoftwareOf(raw json.RawMessage) (list []InstalledSoftware) {
	_ = json.Unmarshal(raw, &list)
	return list
}

// SoftwareUpdate is a list that one job carries out (docs/software.md).
type SoftwareUpdate struct {
	Items []SoftwareItem `json:"software"`
	Only  bool           `json:"only,omitempty"` // packages that it does not name are removed
}

// Bounds of a SoftwareUpdate. Its job stores the list with each step.
const (
	MaxSoftwareItems = 64
	maxSoftwareBytes = 16 << 10
)

// Check says what was expected in place of a malformed list.
func (u *SoftwareUpdate) Check() error {
	switch {
	case len(u.Items) == 0 && !u.Only:
		return errors.New("expected something to install or to delete")
	case len(u.Items) > MaxSoftwareItems || len(u.JSON()) > maxSoftwareBytes:
		return fmt.Errorf("expected at most %d items of %d bytes together", MaxSoftwareItems, maxSoftwareBytes)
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
			return fmt.Errorf("item %d: expected one firmware at most, and each name once", n+1)
		}
	}
	return nil
}

func (i SoftwareItem) check() error {
	u := i.Update()
	switch {
	case i.Name == "" || i.Version == "" && !i.Deletes():
		return errors.New("expected a name and a version")
	case i.Action != "" && i.Action != InstallSoftware && !i.Deletes():
		return fmt.Errorf("expected the action install or delete, found %.60q", i.Action)
	case i.Deletes() && (i.Type == SoftwareOfFirmware || i.Type == SoftwareOfComponent):
		return fmt.Errorf("expected a package to delete, found a %s", i.Type)
	case i.Deletes():
		u.Version, u.URL = cmp.Or(u.Version, "any"), ""
	}
	return u.Check()
}

// JSON is the value of SoftwareFragment.
func (u *SoftwareUpdate) JSON() json.RawMessage { return plainJSON(u) }

// Command is the line of the shell that asks for the update.
func (u *SoftwareUpdate) Command() string {
	verb := "swupdate "
	if u.Only {
		verb += "-only "
	}
	return verb + string(plainJSON(append([]SoftwareItem{}, u.Items...)))
}

// String names the items for people: "modem 2.0, tee 1.1, without agent".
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

// SoftwareUpdate reads SoftwareFragment from the fragments of an operation. It is nil for none.
func (f Fragments) SoftwareUpdate() (u *SoftwareUpdate) {
	if json.Unmarshal(f.Get(SoftwareFragment), &u) != nil {
		return nil
	}
	return u
}

// completes reports that u is asked with what the server adds: URLs, pins and version resources.
func (u *SoftwareUpdate) completes(asked *SoftwareUpdate) bool {
	return u != nil && u.Only == asked.Only && slices.EqualFunc(u.Items, asked.Items, func(c, a SoftwareItem) bool {
		if plain, _, _ := CutPin(c.URL); a.URL == "" || a.URL == plain {
			a.URL = c.URL
		}
		a.VersionResource = cmp.Or(a.VersionResource, c.VersionResource)
		return a == c
	})
}

// softwareCommand is the command text of one of SoftwareOperations among the fragments of an operation.
func softwareCommand(f Fragment, all Fragments) (string, error) {
	u, err := parseSoftware(f)
	if err == nil {
		for n := range u.Items {
			i := &u.Items[n]
			i.Name, i.Version, i.URL = strings.TrimSpace(i.Name), strings.TrimSpace(i.Version), strings.TrimSpace(i.URL)
		}
		err = u.Check()
	}
	if err != nil {
		return "", fmt.Errorf("%w: %s: %w", ErrShape, f.Name, err)
	}
	if complete := all.SoftwareUpdate(); complete.completes(u) {
		u = complete
	}
	return u.Command(), nil
}

func parseSoftware(f Fragment) (*SoftwareUpdate, error) {
	u := &SoftwareUpdate{Only: f.Name == SoftwareListFragment || f.Name == softwareMapFragment}
	switch f.Name {
	case softwareMapFragment:
		var versions map[string]string
		if json.Unmarshal(f.Raw, &versions) != nil || versions == nil {
			return nil, errors.New("expected an object with a version for each name")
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
			return nil, errors.New("LwM2M has no configuration files: leave configuration empty, and roll settings out as a profile of values")
		}
		if p.Firmware != nil && *p.Firmware != (SoftwareItem{}) {
			p.Firmware.Type = SoftwareOfFirmware
			u.Items = append(u.Items, *p.Firmware)
		}
		u.Items = append(u.Items, p.Software...)
	default:
		if json.Unmarshal(f.Raw, &u.Items) != nil || u.Items == nil {
			return nil, errors.New("expected a list of objects with the texts name, version and url")
		}
	}
	return u, nil
}
