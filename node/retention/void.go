package retention

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/telemetry"
)

// kindNames contains the name of each kind of data, in the order of the bits of telemetry.Data.
var kindNames = [...]string{"measurements", "events", "alarms", "operations"}

// thisRule is the subject of each warning.
const thisRule = "This rule"

// warning returns a message that explains why the retention rule r has no effect on some or all kinds of
// data. The argument all holds all rules of the tenant. The message also warns if a name in the rule looks
// like a pattern or a list. It is "" if the rule works as written.
func warning(r *platform.RetentionRule, all []platform.RetentionRule) string {
	for _, name := range []string{wildcardToEmpty(r.Type), wildcardToEmpty(r.Fragment)} {
		if strings.ContainsAny(name, "*,") || name != strings.TrimSpace(name) {
			return fmt.Sprintf(thisRule+" applies only to the exact name %.64q. Patterns and lists are not supported.", name)
		}
	}
	var void []string
	var reasons []string
	kinds := 0
	for i, name := range kindNames {
		if dataOf(r.DataType)&(1<<i) == 0 {
			continue
		}
		kinds++
		if other := shorterRule(r, 1<<i, all); other != nil {
			void = append(void, name)
			if reason := fmt.Sprintf("rule %s keeps the same data for only %s", other.ID, days(other.MaximumAge)); !slices.Contains(reasons, reason) {
				reasons = append(reasons, reason)
			}
		}
	}
	switch because := strings.Join(reasons, ", and "); {
	case len(void) == kinds:
		return thisRule + " has no effect: " + because + "."
	case len(void) > 0 && wildcardToEmpty(r.Type)+wildcardToEmpty(r.Fragment)+wildcardToEmpty(r.Source) != "": // otherwise the other rule is just an exception to this general rule
		return thisRule + " has no effect on " + strings.Join(void, " and ") + ": " + because + "."
	}
	return ""
}

// shorterRule finds a retention rule that makes r ineffective for one kind of data. Such a rule matches
// everything that r matches, and has a shorter retention period. Among several such rules, the one with the
// shortest period is returned. The result is nil if there is none.
func shorterRule(r *platform.RetentionRule, kind telemetry.Data, all []platform.RetentionRule) (shortest *platform.RetentionRule) {
	for i, age := 0, r.MaximumAge; i < len(all); i++ {
		o := &all[i]
		if o.MaximumAge < age && dataOf(o.DataType)&kind != 0 && covers(o.Type, r.Type) && covers(o.Fragment, r.Fragment) && covers(o.Source, r.Source) {
			shortest = o
			age = o.MaximumAge
		}
	}
	return shortest
}

func days(n int64) string {
	if n == 1 {
		return "1 day"
	}
	return fmt.Sprintf("%d days", n)
}

// covers reports whether a field of a rule matches a value.
func covers(field, value string) bool { return wildcardToEmpty(field) == "" || field == value }
