package alarms

import (
	"cmp"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/rule"
	"dormouse/node/api"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// rulePreset is a predefined alarm rule that provides the form's initial values.
type rulePreset struct{ ID, Name, About, rule string }

var rulePresets = []rulePreset{
	{"battery", "Battery", "Raises a warning when a battery runs low, and a major alarm when it is nearly empty.",
		`{"path":"/3/0/9","levels":[{"severity":"WARNING","below":20},{"severity":"MAJOR","below":10}],` +
			`"hysteresis":5}`},
	{"range", "Range",
		"Raises an alarm when a value stays too high or too low, such as a cold room that is warm for two hours.",
		`{"path":"/3303/*/5700","levels":[{"severity":"MAJOR","above":8,"below":2,"for":"2h"}]}`},
	{leakPresetID, "Leak", "Raises an alarm when water has flowed through a meter continuously for a whole day.",
		`{"measure":"change","path":"/3424/0/1","per":"1h","counter":true,"maxGap":"3h",` +
			`"levels":[{"severity":"MAJOR","above":0,"for":"24h","times":12}]}`},
	{"silence", "Silence",
		"Raises an alarm when a device misses its usual check-ins, or stops reporting a particular value.",
		`{"measure":"silence","levels":[{"severity":"MAJOR","times":3}]}`},
	{"area", "Area", "Raises an alarm when a device leaves a circular or polygonal area, such as a yard.",
		`{"measure":"distance","levels":[{"severity":"MAJOR","above":0}],"hysteresis":20}`},
}

func (p rulePreset) form() url.Values {
	form := ruleToForm(p.rule)
	form.Set("name", p.ID)
	return form
}

var notInRuleName = regexp.MustCompile(`[^A-Za-z0-9]+`)

// ruleFormOfAlarm fills the form from the resource mapping that raised an alarm. The notes explain how the rule
// would behave differently from the mapping.
func ruleFormOfAlarm(v *web.Visit, id string) (form url.Values, notes []fleetview.LinkedNote, err error) {
	var a platform.AlarmJSON
	if err := v.Get(platform.AlarmsPath+"/"+url.PathEscape(id), nil, &a); err != nil {
		return nil, nil, err
	}
	path, err := lwm2m.ParsePath(mappedPath(&a))
	if err != nil || path.Len() < 3 {
		return nil, nil, web.InvalidInput("Cannot create a rule from this alarm, because it was not raised by a " +
			"resource mapping.")
	}
	name := strings.Trim(notInRuleName.ReplaceAllString(strings.TrimPrefix(a.Type, "c8y_"), "-"), "-")
	form = ruleToForm(words.EncodeJSON(map[string]string{
		"name": name, "path": path.String(), "levels[0].severity": a.Severity,
	}))
	var t objectview.DeviceType
	if d, err := deviceview.LoadDevice(v, a.Source.ID); err == nil {
		// If the device type cannot be loaded, the user has to enter the limit.
		t, _ = typeOfObject(v, strconv.Itoa(int(path.Object())), d)
	}
	difference := "The mapping has no limit that can be copied into a rule. " +
		"A rule compares numbers, and treats Yes as 1 and No as 0."
	for _, r := range t.Resources {
		if r.ID != path.Resource() || r.Mapping == nil || r.Mapping.Alarm == nil {
			continue
		}
		parts := strings.Split(path.String(), "/") // a mapping applies to all instances
		if path.Len() == 4 {
			parts[4] = "*"
		} else if t.Multiple {
			parts[2] = "*"
		}
		form.Set("path", strings.Join(parts, "/"))
		text := r.Mapping.Alarm.Text
		if !strings.ContainsAny(strings.NewReplacer("{value}", "", "{limit}", "").Replace(text), "{}") {
			form.Set("text", text)
		}
		above, below, exact := limitsOfMapping(cmp.Or(r.Mapping.Alarm.When, &api.MappedRule{}), r.Type)
		form.Set("levels[0].above", above)
		form.Set("levels[0].below", below)
		if exact {
			difference = ""
		} else if above+below != "" {
			difference = "The mapping also raises its alarm when the value is exactly " + above + below +
				". A rule raises an alarm only when the value is beyond its limit."
		}
		link := web.Choice{Name: "Open the mapping", Value: web.MappingURL(int(t.Object), t.Version, int(r.ID))}
		notes = []fleetview.LinkedNote{
			{
				Text:  "The mapping continues to raise its own alarm until you turn that alarm off in the mapping.",
				Links: []web.Choice{link},
			},
		}
	}
	if difference != "" {
		notes = append(notes, fleetview.LinkedNote{Text: difference})
	}
	return form, notes, nil
}

// limitsOfMapping converts the comparison of a mapping to the limits of a rule level. Both limits are empty if the
// comparison cannot be converted. exact reports whether the limits and the comparison match the same values.
func limitsOfMapping(when *api.MappedRule, resourceType string) (above, below string, exact bool) {
	if yes, err := strconv.ParseBool(when.Value); err == nil && resourceType == "Boolean" &&
		(when.Rule == rule.Equals || when.Rule == rule.EqualsNot) {
		if yes == (when.Rule == rule.Equals) {
			return "0", "", true
		}
		return "", "1", true
	}
	n, err := strconv.ParseInt(when.Value, 10, 53)
	isWhole := err == nil && strings.HasSuffix(resourceType, "Integer")
	switch _, isNumber := parseDecimal(when.Value); {
	case when.Type != rule.Number, !isNumber:
	case when.Rule == rule.GreaterOrEqual && isWhole:
		return strconv.FormatInt(n-1, 10), "", true
	case when.Rule == rule.LowerOrEqual && isWhole:
		return "", strconv.FormatInt(n+1, 10), true
	case when.Rule == rule.Greater, when.Rule == rule.GreaterOrEqual:
		return when.Value, "", when.Rule == rule.Greater
	case when.Rule == rule.Lower, when.Rule == rule.LowerOrEqual:
		return "", when.Value, when.Rule == rule.Lower
	case when.Rule == rule.EqualsNot:
		return when.Value, when.Value, true
	}
	return "", "", false
}
