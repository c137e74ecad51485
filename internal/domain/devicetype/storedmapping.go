package devicetype

import (
	"encoding/json"
	"slices"
	"strings"

	"dormouse/codec/jsontext"
	"dormouse/internal/domain/search"
)

// mappingVersion is the "version" of a stored mapping in which {instance}, {value} and {limit} are
// placeholders. In a stored mapping without a version, they are literal text.
const mappingVersion = "2"

// needsVersion reports whether the mapping uses a feature that the stored form without a version cannot express.
func (m *Mapping) needsVersion() bool {
	placed := 0
	m.withTexts(func(text string) string { placed += placeholders(text); return text })
	return placed > 0 || m.UnitFromDevice || m.namesValue() || m.ObserveAlone ||
		slices.ContainsFunc(m.Actions, func(a Action) bool { return a.Filter != "" || a.DecodeEmpty })
}

// AppendStoredMapping appends the stored encoding of m to dst. The encoding has a version only
// if m needs one (docs/formats/protocols.md).
func AppendStoredMapping(dst []byte, m *Mapping) []byte {
	if !m.needsVersion() {
		plain := m.withTexts(func(text string) string { return Expand(text, 0) })
		plain = plain.withMessages(unescapeValues.Replace)
		return AppendMapping(dst, &plain)
	}
	dst = AppendMapping(dst, m)
	if len(m.Groups) > 0 {
		groups, _ := json.Marshal(m.Groups) // encoding names and numbers cannot fail
		dst = append(append(jsontext.AppendMember(dst[:len(dst)-1], "groups"), groups...), '}')
	}
	if len(m.Selections) > 0 {
		selections, _ := json.Marshal(m.Selections)
		dst = append(append(jsontext.AppendMember(dst[:len(dst)-1], "selections"), selections...), '}')
	}
	return append(jsontext.AppendMember(dst[:len(dst)-1], "version"), mappingVersion+"}"...)
}

// ParseStoredMapping decodes a mapping written by AppendStoredMapping in this or an earlier release. It
// does not enforce the limits that apply only to new mappings.
func ParseStoredMapping(raw []byte) (Mapping, error) {
	var faults Faults
	b, ok := open(raw, "", &faults)
	if !ok {
		return Mapping{}, faults
	}
	version := b.raw("version")
	groups := readStored[search.Groups](b, "groups")
	selections := readStored[search.Selections](b, "selections")
	m := b.mapping(nil)
	m.Groups = groups
	m.Selections = selections
	switch string(version) {
	case "":
		m = m.withTexts(func(text string) string { return strings.ReplaceAll(text, Placeholder, escapedPlaceholder) })
		m = m.withMessages(escapeValues.Replace)
	case mappingVersion:
	default:
		b.fault("version", "the mapping has version %s, which requires a newer release of dormouse", version)
	}
	return m, faults.asError()
}
