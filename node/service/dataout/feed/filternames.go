package feed

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/internal/util/usertext"
)

// builtIn lists, for each kind of change, the field paths that the server puts into a message's data.
// It omits the names that are available in all messages.
var builtIn = map[changelog.Kinds]string{
	changelog.Values:        "timestampDataReceived sourceOfData tenantId lwm2mEndpoint registrationId senMLMessage",
	changelog.Measurements:  "id source source.id type time",
	changelog.Events:        "id source source.id source.name type time text creationTime lastUpdated",
	changelog.Alarms:        "id source source.id source.name type time text creationTime lastUpdated severity status count firstOccurrenceTime",
	changelog.Operations:    "id deviceName status failureReason creationTime lastUpdated c8y_Command.text c8y_Command.result",
	changelog.Registrations: "lwm2mEndpoint time text c8y_LwM2MRegistration",
	changelog.CheckIns:      "lwm2mEndpoint time address",
	changelog.Devices:       "id type name owner creationTime lastUpdated",
}

var (
	// comparisons is a regular expression that captures the path, the operator and the literal of each
	// comparison in the text of a filter.Query.
	comparisons = regexp.MustCompile(`([^ (),'=]+) (eq|ne|gt|ge|lt|le) ('(?:[^'\\]|''|\\(?s:.))*'|[^ )]+)`)
	idLiteral   = regexp.MustCompile(`^('?[0-9*]+'?|null)$`)
	// usualPath matches the path of a Cumulocity IoT or dormouse fragment, or of the value of a
	// measurement series.
	usualPath = regexp.MustCompile(`^(c8y|dormouse)_|^[^.]+\.[^.]+\.value$`)
	// groupFunction matches the functions of the inventory's query language that test groups.
	groupFunction = regexp.MustCompile(`(?i)bygroupid|isinhierarchyof`)
	// selectionPath matches the paths with which people try to test a device's groups or attributes.
	selectionPath = regexp.MustCompile(`(?i)^(data\.|source\.|device\.)?(groups?|group_?id|group_?name|attr|attributes|assetParents)(\.|$)`)
	// deviceFragment matches a path in a fragment that only the managed object of a device has.
	deviceFragment = regexp.MustCompile(`\b(dormouse_Attributes|c8y_Hardware|assetParents)\b[^ (),]*`)
	quotedText     = regexp.MustCompile(`'(?:[^'\\]|''|\\(?s:.))*'`)
)

const useSelection = "to select devices by a group, an attribute or a model, use the selection (--select) instead, " +
	"as in group:North attr.customer:C1"

// checkDeviceFacts returns an error if the filter tests a fact of the device, which the messages do not have.
func (f Filter) checkDeviceFacts(kinds changelog.Kinds) error {
	text := f.query.String()
	path := ""
	if kinds&changelog.Devices == 0 {
		path = deviceFragment.FindString(quotedText.ReplaceAllString(text, "''"))
	}
	for _, c := range comparisons.FindAllStringSubmatch(text, -1) {
		isCustom := strings.Contains(text, "has("+c[1]+")") || kinds&changelog.Devices != 0 && deviceFragment.MatchString(c[1])
		if selectionPath.MatchString(c[1]) && !isCustom || strings.HasPrefix(c[1], deviceField+".") {
			path = c[1]
		}
	}
	if path == "" {
		return nil
	}
	return fmt.Errorf("a condition tests the message, which has no field %.80s; %s", path, useSelection)
}

// checkNames returns an error if a comparison in the filter appears to use the wrong field, and
// suggests what to write instead. Because custom fields can have any name, a user can override the
// check by adding has() with the same path.
func (f Filter) checkNames(kinds changelog.Kinds) error {
	known := strings.Fields("endpoint deviceId kind action")
	for kind, paths := range builtIn {
		if kinds&kind != 0 {
			known = append(known, strings.Fields(paths)...)
		}
	}
	text := f.query.String()
	for _, c := range comparisons.FindAllStringSubmatch(text, -1) {
		path := c[1]
		operator := c[2]
		literal := c[3]
		if path == "severity" && kinds&changelog.Alarms != 0 && operator != "eq" && operator != "ne" && slices.Contains(severities, strings.Trim(literal, "'")) {
			return fmt.Errorf("the operator %s would compare severities alphabetically; list each severity instead, "+
				"as in severity eq 'CRITICAL' or severity eq 'MAJOR'", operator)
		}
		isID := path == "deviceId" || path == "source.id" && slices.Contains(known, path)
		if isID && !idLiteral.MatchString(literal) {
			return fmt.Errorf("%s is a numeric ID and cannot be %.80s; to filter by device name, use the field \"endpoint\"", path, literal)
		}
		if meant := meantPath(path, literal, known); meant != path && !strings.Contains(text, "has("+path+")") {
			return fmt.Errorf("%.80s is probably a mistake: use %.80s instead. If you mean a custom field, add \"and has(%.80[1]s)\"", path, meant)
		}
	}
	return nil
}

// meantPath returns the field path that the author of a filter comparison probably intended, or path
// itself if it seems correct. It corrects misspelled built-in paths, and replaces references to the
// CloudEvent envelope, such as "subject", with their equivalents in a filter.
func meantPath(path, literal string, known []string) string {
	inner := strings.TrimPrefix(path, "data.")
	at := slices.IndexFunc(known, func(name string) bool { return strings.EqualFold(name, inner) })
	switch isID := idLiteral.MatchString(literal) && literal != "null"; {
	case path == "subject" && isID, path == "source" && isID && at >= 0:
		return "deviceId"
	case path == "type" && strings.HasPrefix(literal, "'dormouse."):
		return "kind and action"
	case at >= 0:
		return known[at]
	case usualPath.MatchString(inner):
		return inner
	case strings.Contains(inner, "."): // the path may be nested inside a built-in field
		return path
	}
	return cmp.Or(usertext.Nearest(inner, known), path)
}
