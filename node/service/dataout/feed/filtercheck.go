package feed

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/internal/domain/filter"
)

var (
	severities        = strings.Fields("CRITICAL MAJOR MINOR WARNING")
	alarmStatuses     = strings.Fields("ACTIVE ACKNOWLEDGED CLEARED")
	operationStatuses = strings.Fields("PENDING EXECUTING SUCCESSFUL FAILED")
)

// outline describes the fields and values that one category of messages can have. It is used to detect
// filters that can never match.
type outline struct {
	texts   map[string][]string // the possible values of each field that has a fixed set of values
	members string              // the other fields of the data, separated by spaces; empty if users can add any field
}

var (
	created, deleted = []string{"created"}, []string{"deleted"}
	changed          = []string{"created", "updated"}
	deletion         = outline{map[string][]string{"action": deleted}, "id type source"}
)

// outlines describes the possible messages of each kind of change whose fields or values are
// restricted.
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

// CheckFor returns an error if the filter cannot work for the given kinds of changes. This is the case
// if no such message can match it, if it has a mistaken field name, or if it compares a severity or a
// status with a value that never occurs.
func (f Filter) CheckFor(kinds changelog.Kinds) error {
	nameErr := f.checkNames(kinds)
	spellingErr := f.checkSpelling(kinds)
	if err := cmp.Or(f.checkDeviceFacts(kinds), nameErr, spellingErr); err != nil {
		return err
	}
	for _, name := range kinds.Names() {
		kind, _ := changelog.ParseKinds(name)
		canPass := func(o outline) bool { return f.canPass(o, sample{"kind": name}, slices.Collect(maps.Keys(o.texts))) }
		if list := outlines[kind]; slices.ContainsFunc(list, canPass) || list == nil && canPass(outline{}) {
			return nil
		}
	}
	return fmt.Errorf("no message of the kinds %s can match this filter: check the kind, the action and the field names, "+
		"and whether an \"and\" should be an \"or\"", kinds)
}

// CheckForMail returns an error if the filter matches only deleted or acknowledged alarms, because such
// alarms cause no email.
func (f Filter) CheckForMail() error {
	o := outline{texts: map[string][]string{"action": changed, "status": {"ACTIVE", "CLEARED"}}}
	if !f.canPass(o, sample{}, []string{"action", "status"}) {
		return errors.New("this filter matches only acknowledged or deleted alarms, which never trigger an email")
	}
	return nil
}

// canPass reports whether the filter could match any message of the category that o describes. It searches
// recursively: s holds the field values that have been chosen so far, and the argument open names the fields
// whose possible values remain to be tried.
func (f Filter) canPass(o outline, s sample, open []string) bool {
	if len(open) > 0 {
		return slices.ContainsFunc(o.texts[open[0]], func(text string) bool {
			s[open[0]] = text
			return f.canPass(o, s, open[1:])
		})
	}
	others := strings.Fields(o.members + " endpoint deviceId action error") // the message for an unreadable change has the field error
	return !f.query.Excludes(s, func(name string) bool { return s[name] != "" || o.members != "" && !slices.Contains(others, name) })
}

// sample holds the known field values of a hypothetical message, and implements filter.Object.
type sample map[string]string

func (s sample) Value(name string) (v filter.Value) {
	if s[name] != "" {
		v = filter.TextValue(s[name])
	}
	return v
}

// checkSpelling returns an error if the filter compares severity or status with a value that no message of
// the given kinds can have. The check is more lenient for events and devices, which may have custom fields
// with these names and any value. For them, it rejects only a standard value in the wrong letter case, such
// as 'major' for 'MAJOR'.
func (f Filter) checkSpelling(kinds changelog.Kinds) error {
	var knownSeverities, statuses []string
	if kinds&changelog.Alarms != 0 {
		knownSeverities = severities
		statuses = alarmStatuses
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
		return fmt.Errorf("%s cannot be %.80s: it must be one of %s", name, unknown, strings.Join(values, ", "))
	}
	if err := check("severity", knownSeverities); err != nil {
		return err
	}
	return check("status", statuses)
}
