package provision

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
)

// Difference compares the stored device configuration d, including its keys, with one line of an imported CSV
// file. It returns the columns in which the line differs, and a JSON update for Change that applies the
// line's values. The JSON may contain secret keys.
//
// An empty cell leaves the stored value unchanged. The exception is a line that changes the security mode:
// the identity and key of the old mode are removed unless the line repeats them.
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
		stored := d.cell(c)
		wanted := line.cell(c)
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

// GroupName normalizes a device group's name, so that names that look the same are equal. It replaces each run of
// white space by one space, removes spaces and invisible marks at both ends, and converts the name to Unicode NFC,
// because some systems encode "ü" as one code point and others as two.
func GroupName(name string) string { return attributes.Normalize(strings.Map(dropBreakHint, name)) }

// dropBreakHint removes the invisible characters with which word processors allow or forbid a line break.
func dropBreakHint(r rune) rune {
	if r == '\u00ad' || r == '\u200b' || r == '\u2060' {
		return -1
	}
	return r
}

// GroupSpellings returns the forms in which the group name may have been stored: its Unicode NFC form,
// and its NFD form if that differs.
func GroupSpellings(name string) []string {
	composed := GroupName(name)
	if decomposed := norm.NFD.String(composed); decomposed != composed {
		return []string{composed, decomposed}
	}
	return []string{composed}
}

// GroupNames splits a group path, such as "plant/hall 3", into its normalized group names.
func GroupNames(path string) (names []string) {
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		names = append(names, GroupName(name))
	}
	return names
}

// SamePath reports whether two group paths refer to the same group after their names have been
// normalized.
func SamePath(a, b string) bool { return slices.Equal(GroupNames(a), GroupNames(b)) }
