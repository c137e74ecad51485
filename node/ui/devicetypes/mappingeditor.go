package devicetypes

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/rule"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
)

// mappingEditor is the form for the mapping of the selected resource. Fields holds the stored
// mapping as form values, or the user's input after a POST.
type mappingEditor struct {
	ID                       int
	Name, Path, Means        string
	CanChange, Reads, Writes bool
	Fields                   url.Values
	Severities, Statuses     []web.Choice
	When                     []ruleList
	Actions                  []web.Choice
	Decoders                 []decoderOption
	RuleGroups               [][]ruleLine
	Origin                   string // where an inherited mapping comes from, or ""
	Own, Saved               bool
	Trial                    mappingPreview
	Command                  string
}

// newMappingEditor builds the form for a resource's mapping, with a preview of what the mapping would produce
// from real values.
func newMappingEditor(v *web.Visit, t *objectview.DeviceType, r *objectview.TypeResource) (*mappingEditor, error) {
	m := api.ResourceMapping{}
	if r.Mapping != nil {
		m = *r.Mapping
	}
	editor := &mappingEditor{
		ID:        int(r.ID),
		Name:      r.Name,
		Path:      "/" + strconv.Itoa(int(t.Object)) + "/x/" + strconv.Itoa(int(r.ID)),
		Means:     r.Description,
		CanChange: v.Can(access.ProtocolWrite),
		Reads:     r.Operations != "E",
		Writes:    strings.Contains(r.Operations, "W"),
		Fields:    mappingToForm(&m, suggestedFields(t, r)),
		Own:       r.MappingOrigin == "OWN",
		Saved:     v.URL.Query().Has("saved"),
		Origin:    describeMappingOrigin(t, r),
	}
	if v.Method == http.MethodPost && v.PostFormValue("r") == strconv.Itoa(int(r.ID)) {
		editor.Fields = v.PostForm
		editor.Saved = false
	}
	kind, _ := lwm2m.ParseKind(r.Type) // an unknown type allows all rules
	choices := rule.Choices(kind)
	typed := formToMapping(editor.Fields)
	editor.Severities = web.NewChoices(editor.Fields["a.severity"],
		"CRITICAL", "Critical", "MAJOR", "Major", "MINOR", "Minor", "WARNING", "Warning")
	editor.Statuses = web.NewChoices(editor.Fields["a.status"],
		"ACTIVE", "Is raised", "ACKNOWLEDGED", "Is raised, acknowledged", "CLEARED", "Is cleared")
	editor.When = ruleLists(choices, editor.Fields.Get("a.rule"))
	for _, name := range devicetype.Predefined {
		editor.Actions = append(editor.Actions, web.Choice{
			Value: name, Name: actionLabels[name], Chosen: slices.Contains(editor.Fields["action"], name),
		})
	}
	groupToExtend := -1 // the button "ruleN" adds an empty rule to group N
	if number, ok := strings.CutPrefix(v.PostFormValue("do"), "rule"); ok {
		groupToExtend, _ = strconv.Atoi(number)
	}
	editor.RuleGroups = ruleGroups(parseRuleGroups(editor.Fields), choices, groupToExtend)
	var err error
	editor.Decoders, err = decoderOptions(v, editor.Fields)
	if err != nil {
		return nil, err
	}
	editor.Command = v.CliCommand(mappingCommand(t, int(r.ID), &typed))
	editor.Trial, err = previewMapping(v, t, int(r.ID), &typed, editor.Fields)
	return editor, err
}

// actionLabels holds the labels of the predefined actions.
var actionLabels = map[string]string{
	devicetype.UpdateManufacturer:    "Name, from the manufacturer",
	devicetype.UpdateModelNumber:     "Model",
	devicetype.UpdateSerialNumber:    "Serial number",
	devicetype.UpdateFirmwareVersion: "Firmware version",
	devicetype.UpdateCellID:          "Cell",
	devicetype.UpdateSmnc:            "Network code",
	devicetype.UpdateSmcc:            "Country code",
	devicetype.UpdateRssi:            "Signal strength, as a measurement",
}

// describeMappingOrigin says from which tenant or version a mapping is inherited. It returns "" if
// it is not inherited.
func describeMappingOrigin(t *objectview.DeviceType, r *objectview.TypeResource) string {
	switch {
	case r.Mapping == nil:
		return ""
	case r.MappingOrigin != "OWN":
		return "This mapping is inherited from the tenant “management”. If you save it, " +
			"your version overrides it in this tenant."
	case r.MappingVersion != t.Version:
		return "This mapping is inherited from version " + r.MappingVersion + " of the object."
	}
	return ""
}

// suggestedFields returns the default form values for the parts that a mapping does not have yet.
func suggestedFields(t *objectview.DeviceType, r *objectview.TypeResource) url.Values {
	object, resource := devicetypes.SuggestNames(t.Object, t.Name, r.ID, r.Name)
	alarmType := object + resource
	instance := ""
	if t.Multiple {
		alarmType = alarmType + "_" + devicetype.Placeholder
		instance = devicetype.Placeholder
	}
	label := devicetypes.ResourceLabel(t.Name, instance, r.ID, r.Name)
	event := strings.TrimSpace(label + " is " + devicetype.ValuePlaceholder + " " + objectview.FormatUnit(r.Units))
	f := url.Values{
		"m.type":     {object},
		"m.series":   {object + "." + resource},
		"m.unit":     {devicetypes.SuggestUnit(r.Units)},
		"a.severity": {"MAJOR"},
		"a.status":   {"ACTIVE"},
		"a.type":     {alarmType},
		"a.text":     {event + " (limit: " + devicetype.LimitPlaceholder + ")"},
		"a.rule":     {""},
		"a.value":    {""},
		"e.type":     {object + resource},
		"e.text":     {event},
	}
	hasUnits := slices.ContainsFunc(t.Resources, func(r objectview.TypeResource) bool {
		return r.ID == devicetype.SensorUnits
	})
	if hasUnits && devicetypes.HasSensorUnits(r.ID) && f.Get("m.unit") == "" {
		f.Set("m.deviceUnit", "on")
	}
	return f
}

// mappingToForm writes a mapping into the form values f, and returns f. The fields of parts that the mapping
// lacks keep their values, which serve as defaults if the user enables those parts.
func mappingToForm(m *api.ResourceMapping, f url.Values) url.Values {
	tickIf := func(name string, ticked bool) {
		if ticked {
			f.Set(name, "on")
		}
	}
	if s := m.Measurement; s != nil {
		tickIf("measurement", true)
		f.Del("m.deviceUnit")
		tickIf("m.deviceUnit", s.UnitFromDevice)
		f["m.type"] = []string{s.Type}
		f["m.series"] = []string{s.Series}
		f["m.unit"] = []string{s.Unit}
	}
	if a := m.Alarm; a != nil {
		tickIf("alarm", true)
		f["a.severity"] = []string{a.Severity}
		f["a.status"] = []string{a.Status}
		f["a.type"] = []string{a.Type}
		f["a.text"] = []string{a.Text}
		if a.When != nil {
			f["a.rule"] = []string{a.When.Key()}
			f["a.value"] = []string{a.When.Value}
		}
	}
	if e := m.Event; e != nil {
		tickIf("event", true)
		f["e.type"] = []string{e.Type}
		f["e.text"] = []string{e.Text}
	}
	actions, decoders := m.SplitActions()
	f["action"] = actions
	decodersToForm(decoders, f)
	tickIf("actions", len(f["action"]) > 0)
	tickIf("decoding", len(f["decoder"]) > 0)
	tickIf("ignore", m.IgnoreEmpty)
	tickIf("observe", m.Observe)
	tickIf("alone", m.Alone)
	f.Set("attributes", m.Attributes)
	tickIf("validation", len(m.Validation) > 0)
	for i, group := range m.Validation {
		for _, one := range group {
			f.Add("v.group", strconv.Itoa(i))
			f.Add("v.rule", one.Key())
			f.Add("v.value", one.Value)
		}
	}
	return f
}

// mappingCommand returns the arguments of the dormouse command that saves the same mapping.
func mappingCommand(t *objectview.DeviceType, resource int, m *api.ResourceMapping) string {
	b, err := json.Marshal(m)
	if err != nil {
		return ""
	}
	return "types set " + strconv.Itoa(int(t.Object)) + " " + strconv.Itoa(resource) + " " + web.SingleQuoted(string(b)) +
		" --version " + t.Version
}
