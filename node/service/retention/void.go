package retention

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/telemetry"
)

// kindNames contains the name of each kind of data, in the order of the bits of telemetry.Data.
var kindNames = [...]string{"measurements", "events", "alarms", "operations"}

// thisRule is the subject of each warning.
const thisRule = "This rule"

// warning returns a message that explains why the retention rule r has no effect on some or all kinds of
// data. The message also warns if a name in the rule looks like a pattern or a list. It is "" if the rule works as
// written.
func (p policy) warning(r *rule) string {
	if r.reach() == telemetry.LengthensMembers {
		return thisRule + " keeps the data of the group's devices for at least " + human.Count(r.MaximumAge, "day") + ", but lets none of it expire earlier until you save the rule again."
	}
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
		other := p.overriding(r, 1<<i)
		if other == nil {
			continue
		}
		void = append(void, name)
		period := human.Count(other.MaximumAge, "day")
		if other.MaximumAge < r.MaximumAge {
			period = "only " + period
		}
		if reason := fmt.Sprintf("rule %s keeps the same data for %s", other.ID, period); !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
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

// overriding finds a retention rule that makes r ineffective for one kind of data. Such a rule matches
// everything that r matches, has another period, and takes precedence. The result is nil if there is none.
func (p policy) overriding(r *rule, kind telemetry.Data) (found *rule) {
	for i := range p.rules {
		o := &p.rules[i]
		coversAll := dataOf(o.DataType)&kind != 0 && covers(o.Type, r.Type) && covers(o.Fragment, r.Fragment) && covers(o.Source, r.Source)
		if coversAll && o.MaximumAge != r.MaximumAge && o.precedes(r) && (found == nil || o.precedes(found)) {
			found = o
		}
	}
	return found
}

// newWarnings describes the rules that have a warning after a change, and did not have it before.
func newWarnings(before, after policy) (effects []api.ConfigEffect) {
	for _, r := range after.rules {
		isOld := slices.Contains(before.rules, r)
		if text := after.warning(&r); text != "" && (!isOld || before.warning(&r) == "") {
			text = "The retention rule " + r.ID + strings.TrimPrefix(text, thisRule)
			effects = append(effects, api.ConfigEffect{Kind: api.ConfigRetention, Name: r.ID, Warning: text})
		}
	}
	return effects
}

// covers reports whether a field of a rule matches a value.
func covers(field, value string) bool { return wildcardToEmpty(field) == "" || field == value }
