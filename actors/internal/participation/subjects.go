package participation

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// Subjects are the names of what an update changes. nil is only the firmware. Updates without a common
// subject do not take a device from each other.
type Subjects []string

// No component or package has these names, because a name has no control character.
const (
	firmwareSubject = ""
	allPackages     = "\x00"
)

// With adds those of a list, or the firmware for nil.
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

// HasFirmware reports that the firmware of object 5 is among them.
func (s Subjects) HasFirmware() bool { return s == nil || slices.Contains(s, firmwareSubject) }

// Overlap reports a common subject. Names do not tell components from packages, so a whole wanted list
// meets each of them.
func (s Subjects) Overlap(other Subjects) bool {
	return s.HasFirmware() && other.HasFirmware() || slices.ContainsFunc(s, other.hasSoftware)
}

// Among lists those of a device's components and packages that are subjects, with their versions. A watch compares that text.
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

// Claims are the newest claim on each component and package, in the order in which they were made.
type Claims []namedClaim

type namedClaim struct {
	name string
	Claim
}

// maxClaims bounds them. The oldest gives way.
const maxClaims = 2 * platform.MaxSoftwareItems

// Newest is the newest among c and the claims on the subjects.
func (all Claims) Newest(s Subjects, c Claim) Claim {
	for _, other := range all {
		if s.hasSoftware(other.name) && other.NewerThan(c) {
			c = other.Claim
		}
	}
	return c
}

// With is all with a new claim on the subjects. It is never nil.
func (all Claims) With(s Subjects, c Claim) Claims {
	all = slices.DeleteFunc(append(Claims{}, all...), func(old namedClaim) bool { return slices.Contains(s, old.name) })
	for _, name := range s {
		if name != firmwareSubject {
			all = append(all, namedClaim{name, c})
		}
	}
	return all[max(len(all)-maxClaims, 0):]
}

// Append appends the stored form.
func (all Claims) Append(dst []byte) []byte {
	dst = append(dst, recordVersion)
	for _, c := range all {
		dst = binary.AppendVarint(binary.AppendVarint(wire.AppendText(dst, c.name), c.At), c.Campaign)
	}
	return dst
}

// ParseClaims reads what Claims.Append wrote.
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
