package auditlog

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/ui/web/words"
)

// Change is one stored field of an entry.
type Change struct{ Field, Value string }

// allChanges returns every field of the entry. The value of a replaced field has the form "from OLD to NEW".
func (r *Record) allChanges() (list []Change) {
	for _, c := range r.Changes {
		value := words.FormatJSON(c.After)
		if c.Before != nil {
			value = "from " + cmp.Or(words.FormatJSON(c.Before), "nothing") + " to " + cmp.Or(value, "nothing")
		}
		list = append(list, Change{c.Attribute, value})
	}
	return list
}

// accessFields decide who may do what. A sentence names them first, so that no page cuts them off.
var accessFields = []string{"passwordChanged", "deviceGroups", "enabled", "roles"}

// describeChanges lists the changed fields with their old and new values.
func (r *Record) describeChanges() string {
	var list []string
	byImportance := func(a, b platform.AuditChange) int {
		return slices.Index(accessFields, b.Attribute) - slices.Index(accessFields, a.Attribute)
	}
	for _, c := range slices.SortedStableFunc(slices.Values(r.Changes), byImportance) {
		before := words.FormatJSON(c.Before)
		after := words.FormatJSON(c.After)
		switch {
		case slices.Contains(NoisyFields, c.Attribute):
		case c.Attribute == "passwordChanged":
			list = append(list, "a new password")
		case c.Attribute == "deviceGroups":
			list = append(list, "access from "+describeScope(c.Before)+" to "+describeScope(c.After))
		case strings.HasPrefix(before, "{") && strings.HasPrefix(after, "{"):
			list = append(list, fieldWords(c.Attribute))
		default:
			list = append(list, fieldWords(c.Attribute)+" from "+cmp.Or(before, "nothing")+" to "+cmp.Or(after, "nothing"))
		}
	}
	return strings.Join(list, "; ")
}

// wordInName matches the capitalized words in a field's name, with the character before them.
var wordInName = regexp.MustCompile(`[a-z0-9](?:[A-Z][a-z]+)+`)

var capital = regexp.MustCompile(`[A-Z]`)

// fieldWords spells out the name of a stored field, such as "last name" for lastName. The full entry keeps the name.
func fieldWords(name string) string {
	switch {
	case name == "maximumAge":
		return "days to keep"
	case strings.HasPrefix(name, "c8y_"), strings.HasPrefix(name, "dormouse_"):
		return words.TypeName(name)
	}
	return wordInName.ReplaceAllStringFunc(name, func(part string) string { return strings.ToLower(capital.ReplaceAllString(part, " $0")) })
}

// describeScope puts a value of the field deviceGroups into words. A user without the field has no limit, whereas
// an empty list excludes all devices.
func describeScope(deviceGroups json.RawMessage) string {
	var groups []string
	err := json.Unmarshal(deviceGroups, &groups)
	switch {
	case err != nil && len(deviceGroups) > 0:
		return string(deviceGroups)
	case groups == nil:
		return "all devices"
	case len(groups) == 0:
		return "no devices"
	case len(groups) == 1:
		return "group " + groups[0]
	}
	return "groups " + strings.Join(groups, ", ")
}
