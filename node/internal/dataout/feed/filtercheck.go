package feed

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/filter"
	"dormouse/internal/changelog"
)

var (
	severities        = strings.Fields("CRITICAL MAJOR MINOR WARNING")
	alarmStatuses     = strings.Fields("ACTIVE ACKNOWLEDGED CLEARED")
	operationStatuses = strings.Fields("PENDING EXECUTING SUCCESSFUL FAILED")
)

// outline is what a filter can find in some messages.
type outline struct {
	texts   map[string][]string // the names that have one of a few texts
	members string              // all other members of the data; "" if users may add any
}

var (
	created, deleted = []string{"created"}, []string{"deleted"}
	changed          = []string{"created", "updated"}
	deletion         = outline{map[string][]string{"action": deleted}, "id type source"}
)

// outlines describe the messages of the kinds that have limits.
var outlines = map[changelog.Kinds][]outline{
	changelog.Values: {{
		map[string][]string{"action": created, "sourceOfData": strings.Fields("READ_RESPONSE OBSERVE_RESPONSE NOTIFICATION SEND DECODER")},
		builtIn[changelog.Values],
	}},
	changelog.Measurements:  {{texts: map[string][]string{"action": created}}, deletion},
	changelog.Alarms:        {{texts: map[string][]string{"action": changed, "severity": severities, "status": alarmStatuses}}, deletion},
	changelog.Operations:    {{texts: map[string][]string{"action": changed, "status": operationStatuses}}, deletion},
	changelog.Registrations: {{members: builtIn[changelog.Registrations]}},
	changelog.CheckIns:      {{map[string][]string{"action": created}, builtIn[changelog.CheckIns]}},
}

// CheckFor refuses a filter that no message of the kinds can pass, a mistaken name, and a severity or a status that none has.
func (f Filter) CheckFor(kinds changelog.Kinds) error {
	if err := cmp.Or(f.checkNames(kinds), f.checkSpelling(kinds)); err != nil {
		return err
	}
	for _, name := range kinds.Names() {
		kind, _ := changelog.ParseKinds(name)
		canPass := func(o outline) bool { return f.canPass(o, sample{"kind": name}, slices.Collect(maps.Keys(o.texts))) }
		if list := outlines[kind]; slices.ContainsFunc(list, canPass) || list == nil && canPass(outline{}) {
			return nil
		}
	}
	return fmt.Errorf("no message of the kinds %s can pass it: check its kind, its action and the names of members, and whether an and should be an or", kinds)
}

// CheckForMail refuses a filter that only deleted or acknowledged alarms pass, as those cause no mail.
func (f Filter) CheckForMail() error {
	o := outline{texts: map[string][]string{"action": changed, "status": {"ACTIVE", "CLEARED"}}}
	if !f.canPass(o, sample{}, []string{"action", "status"}) {
		return errors.New("only alarms pass it that are acknowledged or deleted, and those cause no mail")
	}
	return nil
}

// canPass tries each text for each of the open names.
func (f Filter) canPass(o outline, s sample, open []string) bool {
	if len(open) > 0 {
		return slices.ContainsFunc(o.texts[open[0]], func(text string) bool {
			s[open[0]] = text
			return f.canPass(o, s, open[1:])
		})
	}
	others := strings.Fields(o.members + " endpoint deviceId action error") // an unreadable change has error
	return !f.query.Excludes(s, func(name string) bool { return s[name] != "" || o.members != "" && !slices.Contains(others, name) })
}

// sample is the known part of a message, as a filter.Object.
type sample map[string]string

func (s sample) Value(name string) (v filter.Value) {
	if s[name] != "" {
		v = filter.TextValue(s[name])
	}
	return v
}

// checkSpelling refuses a severity or a status that no message of the kinds has. Events and devices may have
// members of those names with any value.
func (f Filter) checkSpelling(kinds changelog.Kinds) error {
	var knownSeverities, statuses []string
	if kinds&changelog.Alarms != 0 {
		knownSeverities, statuses = severities, alarmStatuses
	}
	if kinds&changelog.Operations != 0 {
		statuses = slices.Concat(statuses, operationStatuses)
	}
	check := func(name string, values []string) error {
		unknown := f.query.FindUnknown(name, values)
		misspelt := slices.Contains(values, strings.ToUpper(strings.Trim(unknown, "'")))
		if unknown == "" || values == nil || kinds&(changelog.Events|changelog.Devices) != 0 && !misspelt {
			return nil
		}
		return fmt.Errorf("%s is never %.80s, only one of %s", name, unknown, strings.Join(values, ", "))
	}
	return cmp.Or(check("severity", knownSeverities), check("status", statuses))
}
