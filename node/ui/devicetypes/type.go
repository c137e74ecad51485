package devicetypes

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// typePage shows one version of a device type, with the mapping of each resource.
type typePage struct {
	Name, About, Used string
	BuiltIn           string // what the server does with the object without a mapping
	Recorded          string // result of the "record" action that redirected to this page
	Rows              []resourceRow
	Chosen            *mappingEditor           // nil if the type has no resources
	Wasteful          *objectview.TypeResource // the resource that the page offers to observe alone, or nil

	CanRemove, Removing bool
	Here                string // URL of the page without the prompt to confirm removing the type
	Command             string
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

// outputLabel is the icon and text for one output of a mapping, such as a measurement or an alarm.
type outputLabel struct{ Icon, Kind, Word, Text string }

// deviceType reads the device type that the URL names.
func deviceType(v *web.Visit) (*objectview.DeviceType, error) {
	t := &objectview.DeviceType{}
	path := api.ProtocolsPath + "/" + url.PathEscape(v.PathValue("object"))
	return t, v.Get(path, url.Values{"version": {v.PathValue("version")}}, t)
}

// showType lists the resources of a device type, and opens the mapping form for one of them.
func showType(v *web.Visit) (web.View, error) {
	t, err := deviceType(v)
	if err != nil {
		return web.View{}, err
	}
	here := web.DeviceTypeURL(int(t.Object), t.Version)
	p := typePage{
		Name:      t.Name,
		About:     describeType(t, v.Clock),
		BuiltIn:   objectview.BuiltInMappings[int(t.Object)],
		Here:      here,
		CanRemove: t.Origin == "OWN" && v.Can(access.ProtocolWrite),
		Command:   v.CliCommand("types remove " + strconv.Itoa(int(t.Object)) + " --version " + t.Version),
	}
	p.Recorded = deviceview.RecordedNote(v)
	p.Wasteful = findWastefulMapping(v, t)
	p.Removing = p.CanRemove && v.URL.Query().Has("remove")
	at := chosenResource(t.Resources, v.URL.Query().Get("r"))
	used := 0
	for i := range t.Resources {
		r := &t.Resources[i]
		row := resourceRow{
			ID:        int(r.ID),
			Name:      r.Name,
			Means:     r.Description,
			Type:      describeResourceType(r),
			Allows:    describeOperations(r.Operations),
			Here:      i == at,
			Address:   here + "?r=" + strconv.Itoa(int(r.ID)),
			Inherited: r.Mapping != nil && r.MappingOrigin != "OWN" && t.Origin == "OWN",
		}
		if m := r.Mapping; m != nil {
			row.Becomes = outputLabels(m)
			if len(row.Becomes) > 0 {
				used++
			}
			row.Rules = describeRules(m.Validation)
		}
		p.Rows = append(p.Rows, row)
	}
	p.Used = words.Number(int64(used)) + " of " + words.Number(int64(len(t.Resources))) + " are mapped"
	if at >= 0 {
		p.Chosen, err = newMappingEditor(v, t, &t.Resources[at])
		if err != nil {
			return web.View{}, err
		}
	}
	return web.View{Template: "type", Title: t.Name, Section: "types", Data: p}, nil
}

// chosenResource returns the index of the resource with that ID. The default is the first mapped
// resource, or else the first that is not executable. It returns -1 for an empty list.
func chosenResource(list []objectview.TypeResource, id string) int {
	if len(list) == 0 {
		return -1
	}
	if i := slices.IndexFunc(list, func(r objectview.TypeResource) bool { return strconv.Itoa(int(r.ID)) == id }); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(list, func(r objectview.TypeResource) bool { return r.Mapping != nil }); i >= 0 {
		return i
	}
	return max(slices.IndexFunc(list, func(r objectview.TypeResource) bool { return r.Operations != "E" }), 0)
}

// describeType names a type's object and version, and says where its definition comes from.
func describeType(t *objectview.DeviceType, c words.Clock) string {
	s := "Object " + strconv.Itoa(int(t.Object)) + ", version " + t.Version + ". "
	switch t.Origin {
	case "OWN":
		s += "Added " + c.At(t.Created.Time)
		if !t.Updated.Equal(t.Created.Time) {
			s += ", changed " + c.At(t.Updated.Time)
		}
		return s + "."
	case "MANAGEMENT":
		return s + "This type is inherited from the tenant “management”. " +
			"Mappings that you set here apply only to this tenant."
	}
	return s + "This device type is built in."
}

func describeResourceType(r *objectview.TypeResource) string {
	kind := r.Type
	if r.Multiple && kind != "" {
		kind = "Multiple " + kind
	}
	return strings.Trim(kind+", "+devicetypes.SuggestUnit(r.Units), ", ")
}

func describeOperations(operations string) string {
	return map[string]string{"R": "Read", "W": "Write", "RW": "Read, write", "E": "Execute"}[operations]
}

// outputLabels returns a label for each output of the mapping.
func outputLabels(m *api.ResourceMapping) (list []outputLabel) {
	if m.Measurement != nil {
		list = append(list, outputLabel{Icon: "chart", Word: "Measurement"})
	}
	if a := m.Alarm; a != nil {
		list = append(list, outputLabel{Icon: "alarm", Word: alarmLabel(a.Severity, a.Status)})
	}
	if m.Event != nil {
		list = append(list, outputLabel{Icon: "ops", Word: "Event"})
	}
	actions, decoders := m.SplitActions()
	if len(actions) > 0 {
		list = append(list, outputLabel{Icon: "devices", Word: "Kept with the device"})
	}
	for _, d := range decoders {
		label := outputLabel{Icon: "out", Word: "Decoder " + d.Decoder}
		if d.Filter != "" {
			label.Word += ", only for “" + human.Clip(d.Filter, maxPreviewValue) + "”"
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
func describeRules(groups [][]api.MappedRule) string {
	texts := make([]string, len(groups))
	for i, group := range groups {
		lines := make([]string, len(group))
		for j, r := range group {
			lines[j] = ruleLabels[r.Key()] + " " + r.Value
		}
		texts[i] = strings.Join(lines, " and ")
	}
	return strings.Join(texts, ", or ")
}

// mappingPath returns the API path of the mapping that the request is about.
func mappingPath(v *web.Visit) string {
	return api.ProtocolsPath + "/" + url.PathEscape(v.PathValue("object")) + "/resources/" +
		url.PathEscape(v.FormValue("r")) + "?version=" + url.QueryEscape(v.PathValue("version"))
}

func saveMapping(v *web.Visit) (string, error) {
	var filters []string
	for _, decoder := range v.PostForm["decoder"] {
		filters = append(filters, decoderFilterField(decoder))
	}
	return web.StoringSelection(putMapping, filters...)(v)
}

func putMapping(v *web.Visit) (string, error) {
	next := v.URL.Path + "?saved&r=" + url.QueryEscape(v.PostFormValue("r"))
	return next, v.Do(http.MethodPut, mappingPath(v), formToMapping(v.PostForm), nil)
}

func removeType(v *web.Visit) (string, error) {
	path := api.ProtocolsPath + "/" + url.PathEscape(v.PathValue("object")) + "?version=" +
		url.QueryEscape(v.PathValue("version"))
	return web.Root + "types", v.Do(http.MethodDelete, path, nil, nil)
}
