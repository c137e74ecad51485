package campaignwork

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// Subjects lists the names of the components and software packages that an update changes. A nil value
// means only the firmware. An update can supersede another update on a device only if they have a
// subject in common.
type Subjects []string

// Special entries of [Subjects] that do not name a single component or package. They cannot collide with a
// real name, because a name is never empty and contains no control characters.
const (
	firmwareSubject = ""
	allPackages     = "\x00"
)

// With returns s extended by the names of the components and packages that the software update u changes. If
// u is nil, it adds the entry for the main firmware.
func (s Subjects) With(u *platform.SoftwareUpdate) Subjects {
	if u == nil {
		return append(s, firmwareSubject)
	}
	for _, i := range u.Items {
		if i.Type == platform.SoftwareOfFirmware {
			i.Name = firmwareSubject
		}
		s = append(s, i.Name)
	}
	if u.Only {
		s = append(s, allPackages)
	}
	return s
}

// HasFirmware reports whether the subjects include the firmware that is updated through object 5.
func (s Subjects) HasFirmware() bool { return s == nil || slices.Contains(s, firmwareSubject) }

// Overlap reports whether two updates change a common firmware, component or software package. An update that
// replaces the device's complete package list overlaps with any update that names something, because a name
// does not reveal whether it belongs to a package or a component.
func (s Subjects) Overlap(other Subjects) bool {
	return s.HasFirmware() && other.HasFirmware() || slices.ContainsFunc(s, other.hasSoftware)
}

// Among selects the installed components and packages that the update changes, and returns their names and
// versions as a sorted, comma-separated string. A campaign compares this string over time to detect a rollback.
func (s Subjects) Among(installed []platform.InstalledSoftware) string {
	var list []string
	for _, x := range installed {
		if slices.Contains(s, x.Name) || x.Type == platform.SoftwareOfPackage && slices.Contains(s, allPackages) {
			list = append(list, x.Name+" "+x.Version)
		}
	}
	slices.Sort(list)
	return cmp.Or(strings.Join(list, ", "), "none of them")
}

func (s Subjects) hasSoftware(name string) bool {
	return name != firmwareSubject && slices.ContainsFunc(s, func(own string) bool {
		return own != firmwareSubject && (own == name || own == allPackages || name == allPackages)
	})
}

// Claims records, for each firmware component and software package of a device, the newest campaign or update
// that has targeted it (see [Claim]). Entries are in the order in which they were made.
type Claims []namedClaim

type namedClaim struct {
	name string
	Claim
}

// maxClaims is the maximum length of Claims. Beyond it, the oldest claim is dropped.
const maxClaims = 2 * platform.MaxSoftwareItems

// Newest returns the most recent [Claim] on any of the components and packages named in s, or c if c is more
// recent.
func (all Claims) Newest(s Subjects, c Claim) Claim {
	for _, other := range all {
		if s.hasSoftware(other.name) && other.NewerThan(c) {
			c = other.Claim
		}
	}
	return c
}

// With returns a copy of the list that records c as the newest campaign or update for each component and
// package named in s. The main firmware is not recorded in this list. The result is never nil.
func (all Claims) With(s Subjects, c Claim) Claims {
	all = slices.DeleteFunc(append(Claims{}, all...), func(old namedClaim) bool { return slices.Contains(s, old.name) })
	for _, name := range s {
		if name != firmwareSubject {
			all = append(all, namedClaim{name, c})
		}
	}
	return all[max(len(all)-maxClaims, 0):]
}

// Append appends the stored encoding of the claims to dst.
func (all Claims) Append(dst []byte) []byte {
	dst = append(dst, recordVersion)
	for _, c := range all {
		dst = binary.AppendVarint(binary.AppendVarint(wire.AppendText(dst, c.name), c.At), c.Campaign)
	}
	return dst
}

// ParseClaims decodes the claims that Claims.Append encoded.
func ParseClaims(b []byte) (all Claims, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	for f.Len() > 0 && len(all) < maxClaims {
		all = append(all, namedClaim{f.Text(), Claim{f.Varint(), f.Varint()}})
	}
	if version != recordVersion || f.Err() != nil {
		return nil, errRecord
	}
	return all, nil
}
