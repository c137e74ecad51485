package auditlog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"dormouse/node/ui/web/words"
)

// describeChanges lists the first changed fields with their old and new values.
func (r *Record) describeChanges() string {
	var list []string
	for _, c := range r.Changes {
		before := words.ClipForSentence(words.FormatJSON(c.Before))
		after := words.ClipForSentence(words.FormatJSON(c.After))
		switch {
		case slices.Contains(NoisyFields, c.Attribute):
		case c.Attribute == "passwordChanged":
			list = append(list, "a new password")
		case c.Attribute == "deviceGroups":
			list = append(list, "access from "+describeScope(c.Before)+" to "+describeScope(c.After))
		case strings.HasPrefix(before, "{") && strings.HasPrefix(after, "{"):
			list = append(list, c.Attribute)
		default:
			list = append(list, c.Attribute+" from "+cmp.Or(before, "nothing")+" to "+cmp.Or(after, "nothing"))
		}
	}
	if more := len(list) - maxAuditChanges; more > 0 {
		list = append(list[:maxAuditChanges], fmt.Sprint("and ", more, " more"))
	}
	return strings.Join(list, "; ")
}

// describeScope puts a value of the field deviceGroups into words. A user without the field has no limit, whereas
// an empty list excludes all devices.
func describeScope(deviceGroups json.RawMessage) string {
	var groups []string
	err := json.Unmarshal(deviceGroups, &groups)
	switch {
	case err != nil && len(deviceGroups) > 0:
		return words.ClipForSentence(string(deviceGroups))
	case groups == nil:
		return "all devices"
	case len(groups) == 0:
		return "no devices"
	case len(groups) == 1:
		return "group " + groups[0]
	}
	return "groups " + words.ClipForSentence(strings.Join(groups, ", "))
}
