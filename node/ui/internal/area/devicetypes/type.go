package ui

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/rule"
	"dormouse/node/backend"
	"dormouse/node/internal/devicedata/suggest"
	"dormouse/node/ui/words"
)

func init() {
	acts := map[string]formAction{"save": saveMapping, "try": showFormAgain, "unmap": removeMapping, "remove": removeType}
	for i := range rule.MaxGroups + 1 { // "rule"+i adds an empty rule to group i
		acts["rule"+strconv.Itoa(i)] = showFormAgain
	}
	pages["types/{object}/{version}"] = page{show: showType, actions: acts}
}

// showFormAgain is the action of a button that changes nothing, and only has the page evaluate the
// input.
func showFormAgain(*visit) (string, error) { return "", errShowFormAgain }

// typePage shows one version of a device type, with the mapping of each resource.
type typePage struct {
	Name, About, Used string
	BuiltIn           string // what the server does with the object without a mapping
	Recorded          string // what the click did that has led here
	Rows              []resourceRow
	Chosen            *mappingEditor // nil if the type has no resources

	CanRemove, Removing bool
	Here                string // URL of the page without the question whether to remove the type
	Command             string
}

// deviceType is a device protocol as the API returns it.
type deviceType struct {
	listedType
	MultipleInstances bool
	CreationTime      time.Time
	Resources         []typeResource
}

type typeResource struct {
	ID                                         int
	Name, Operations, Type, Units              string
	Description, MappingOrigin, MappingVersion string
	MultipleInstances                          bool
	Mapping                                    *resourceMapping
}

// resourceRow is a resource of a device type, with a summary of its mapping.
type resourceRow struct {
	ID                int
	Name, Means, Type string
	Allows, Address   string
	Becomes           []outputLabel
	Rules             string
	Here              bool
	Inherited         bool
}

// outputLabel names one thing that a mapping makes of a value, with its icon.
type outputLabel struct{ Icon, Kind, Word, Text string }

// path returns the API path of a resource of the type, or of the type itself for a negative ID.
func (t *deviceType) path(resource int) string {
	path := backend.ProtocolsPath + "/" + strconv.Itoa(t.ObjectID)
	if resource >= 0 {
		path += "/resources/" + strconv.Itoa(resource)
	}
	return path
}

// deviceType reads the device type that the URL names.
func (v *visit) deviceType() (*deviceType, error) {
	t := &deviceType{}
	path := backend.ProtocolsPath + "/" + url.PathEscape(v.PathValue("object"))
	return t, v.get(path, url.Values{"version": {v.PathValue("version")}}, t)
}

// showType lists the resources of a device type, and opens the mapping form for one of them.
func showType(v *visit) (view, error) {
	t, err := v.deviceType()
	if err != nil {
		return view{}, err
	}
	here := typeAddress(t.ObjectID, t.Version)
	p := typePage{
		Name: t.Name, About: describeType(t, v.clock), BuiltIn: builtInMappings[t.ObjectID], Here: here,
		CanRemove: t.Origin == "OWN" && v.can(access.ProtocolWrite), Command: v.cliCommand("types remove " + strconv.Itoa(t.ObjectID) + " --version " + t.Version),
	}
	p.Recorded = v.recordedNote()
	p.Removing = p.CanRemove && v.URL.Query().Has("remove")
	at := chosenResource(t.Resources, v.URL.Query().Get("r"))
	used := 0
	for i := range t.Resources {
		r := &t.Resources[i]
		row := resourceRow{
			ID: r.ID, Name: r.Name, Means: r.Description, Type: describeResourceType(r), Allows: describeOperations(r.Operations), Here: i == at,
			Address: here + "?r=" + strconv.Itoa(r.ID), Inherited: r.Mapping != nil && r.MappingOrigin != "OWN" && t.Origin == "OWN",
		}
		if m := r.Mapping; m != nil {
			if row.Becomes = m.outputLabels(); len(row.Becomes) > 0 {
				used++
			}
			row.Rules = describeRules(m.Validation)
		}
		p.Rows = append(p.Rows, row)
	}
	p.Used = words.Number(int64(used)) + " of " + words.Number(int64(len(t.Resources))) + " are mapped"
	if at >= 0 {
		if p.Chosen, err = v.newMappingEditor(t, &t.Resources[at]); err != nil {
			return view{}, err
		}
	}
	return view{template: "type", title: t.Name, section: "types", data: p}, nil
}

// chosenResource returns the index of the resource with that ID. The default is the first mapped
// resource, or else the first that is not executable. It returns -1 for an empty list.
func chosenResource(list []typeResource, id string) int {
	if len(list) == 0 {
		return -1
	}
	if i := slices.IndexFunc(list, func(r typeResource) bool { return strconv.Itoa(r.ID) == id }); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(list, func(r typeResource) bool { return r.Mapping != nil }); i >= 0 {
		return i
	}
	return max(slices.IndexFunc(list, func(r typeResource) bool { return r.Operations != "E" }), 0)
}

// builtInMappings describes what the server does with the values of some objects without any
// mapping.
var builtInMappings = map[int]string{
	3: "The manufacturer, model, serial number and firmware version are automatically stored with the device.",
	4: "The signal strength is automatically stored as a measurement, and the radio cell is stored with the device.",
	5: "The firmware name and version are automatically stored with the device.",
	6: "The position is automatically stored with the device, and each new position creates an event.",
}

// describeType names a type's object and version, and says where its definition comes from.
func describeType(t *deviceType, c words.Clock) string {
	s := "Object " + strconv.Itoa(t.ObjectID) + ", version " + t.Version + ". "
	switch t.Origin {
	case "OWN":
		s += "Added " + c.At(t.CreationTime)
		if !t.LastUpdated.Equal(t.CreationTime) {
			s += ", changed " + c.At(t.LastUpdated)
		}
		return s + "."
	case "MANAGEMENT":
		return s + "This type is inherited from the tenant “management”. Mappings that you set here apply only to this tenant."
	}
	return s + "This device type is built in."
}

func describeResourceType(r *typeResource) string {
	kind := r.Type
	if r.MultipleInstances && kind != "" {
		kind = "Multiple " + kind
	}
	return strings.Trim(kind+", "+suggest.Unit(r.Units), ", ")
}

func describeOperations(operations string) string {
	return map[string]string{"R": "Read", "W": "Write", "RW": "Read, write", "E": "Execute"}[operations]
}

// outputLabels returns a label for each thing that the mapping makes of a value.
func (m *resourceMapping) outputLabels() (list []outputLabel) {
	if m.Measurement != nil {
		list = append(list, outputLabel{Icon: "chart", Word: "Measurement"})
	}
	if a := m.Alarm; a != nil {
		list = append(list, outputLabel{Icon: "alarm", Word: alarmLabel(a.Severity, a.Status)})
	}
	if m.Event != nil {
		list = append(list, outputLabel{Icon: "ops", Word: "Event"})
	}
	actions, decoders := m.splitActions()
	if len(actions) > 0 {
		list = append(list, outputLabel{Icon: "devices", Word: "Kept with the device"})
	}
	for _, d := range decoders {
		label := outputLabel{Icon: "out", Word: "Decoder " + d.Decoder}
		if d.Filter != "" {
			label.Word += ", only for “" + clipText(d.Filter, maxPreviewValue) + "”"
		}
		list = append(list, label)
	}
	if m.Observe {
		list = append(list, outputLabel{Icon: "watch", Word: "Observed"})
	}
	return list
}

func alarmLabel(severity, status string) string {
	if status == "CLEARED" {
		return "Clears an alarm"
	}
	if severity == "" {
		return "Alarm"
	}
	return severity[:1] + strings.ToLower(severity[1:]) + " alarm"
}

// describeRules turns validation rules into a text such as "at least 1 and at most 9, or equals
// 20".
func describeRules(groups [][]mappedRule) string {
	texts := make([]string, len(groups))
	for i, group := range groups {
		lines := make([]string, len(group))
		for j, r := range group {
			lines[j] = ruleLabels[r.key()] + " " + r.Value
		}
		texts[i] = strings.Join(lines, " and ")
	}
	return strings.Join(texts, ", or ")
}

// mappingPath returns the API path of the mapping that the posted form is about.
func (v *visit) mappingPath() string {
	return backend.ProtocolsPath + "/" + url.PathEscape(v.PathValue("object")) + "/resources/" + url.PathEscape(v.PostFormValue("r")) + "?version=" + url.QueryEscape(v.PathValue("version"))
}

func saveMapping(v *visit) (string, error) {
	var stored json.RawMessage
	return v.URL.Path + "?saved&r=" + url.QueryEscape(v.PostFormValue("r")), v.do(http.MethodPut, v.mappingPath(), formToMapping(v.PostForm), &stored)
}

func removeMapping(v *visit) (string, error) {
	return v.URL.Path + "?r=" + url.QueryEscape(v.PostFormValue("r")), v.do(http.MethodDelete, v.mappingPath(), nil, nil)
}

func removeType(v *visit) (string, error) {
	path := backend.ProtocolsPath + "/" + url.PathEscape(v.PathValue("object")) + "?version=" + url.QueryEscape(v.PathValue("version"))
	return Root + "types", v.do(http.MethodDelete, path, nil, nil)
}
