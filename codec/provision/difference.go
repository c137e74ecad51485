package provision

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
)

// Difference compares a stored device, with its keys, to a line of a file. It returns the
// columns in which the line says something else, and the JSON with which Change makes the
// device so. That JSON may hold keys.
//
// An empty cell says nothing. But a new security mode drops the identity and the key of the
// old one, unless the line has them.
func (d *Device) Difference(line *Device) (columns []string, change []byte) {
	newMode := map[string]bool{
		serverGroup:    line.Mode != "" && line.Mode != d.Mode,
		bootstrapGroup: line.BootstrapMode != "" && line.BootstrapMode != d.BootstrapSecurity(),
	}
	line = new(*line)
	line.resolveServerKey(cmp.Or(line.Mode, d.Mode))
	var members platform.Fragments
	for i := range devices.columns {
		c := &devices.columns[i]
		stored, wanted := d.cell(c), line.cell(c)
		switch {
		case wanted == "" && stored != "" && (newMode[c.Group] || newMode[c.readIn] && c.Need != NeedNever):
			members = append(members, platform.Fragment{Name: c.Name, Raw: json.RawMessage("null")})
		case wanted == "" || wanted == cmp.Or(stored, c.Default):
		case c.Name == "path" && SamePath(stored, wanted):
		default:
			columns = append(columns, c.Column)
			members = append(members, platform.Fragment{Name: c.Name, Raw: jsontext.AppendString(nil, wanted)})
		}
	}
	return columns, members.Append(nil)
}

// GroupName is the form in which names of groups are compared: Unicode NFC, without blanks
// around it. Systems differ in whether "ü" is one code point or two.
func GroupName(name string) string { return norm.NFC.String(strings.TrimSpace(name)) }

// GroupSpellings are the forms in which a group of that name may be stored: NFC, and NFD if
// that differs.
func GroupSpellings(name string) []string {
	composed := GroupName(name)
	if decomposed := norm.NFD.String(composed); decomposed != composed {
		return []string{composed, decomposed}
	}
	return []string{composed}
}

// GroupNames splits a path such as "plant/hall 3".
func GroupNames(path string) (names []string) {
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		names = append(names, GroupName(name))
	}
	return names
}

// SamePath reports that two paths lead to the same group.
func SamePath(a, b string) bool { return slices.Equal(GroupNames(a), GroupNames(b)) }
