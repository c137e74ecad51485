package alarms

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/alarmrule"
	"dormouse/node/service/alarmrules"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// ruleFormPage is the form that creates or edits an alarm rule.
type ruleFormPage struct {
	About   string
	Presets []web.Tab
	Notes   []fleetview.LinkedNote
	Stored  string // the name of the rule, or "" for a new rule
	Measure string
	Parts   []ruleFormPart
	Record  *ruleRecordOffer
	Preview *rulePreview

	typed url.Values
}

// ruleFormPart is a section of the form with rows of fields. A section that has a name is collapsible.
type ruleFormPart struct {
	Name, Summary, Hint string
	Open                bool
	Rows                []fieldRow
}

// fieldRow is a group of fields. They are laid out side by side if the row has a legend, and stacked otherwise.
type fieldRow struct {
	Legend string
	Fields []web.Input
}

// saveRule creates or replaces a rule.
func saveRule(v *web.Visit) (web.APIChange, error) {
	body, err := formToRule(v.PostForm)
	if err == nil && !web.IsEdited(v, "filter") { // the form shows groups by name, but the rule may have their IDs
		var stored alarmrules.Rule
		err = v.Get(alarmrules.PathOf(v.PathValue("rule")), nil, &stored)
		body.Filter = stored.Filter
	}
	change := web.APIChange{Method: http.MethodPost, Path: alarmrules.Path, Body: body, Next: alarmRulesAddress}
	if name := v.PathValue("rule"); name != "" {
		change.Method = http.MethodPut
		change.Path = alarmrules.PathOf(name)
	}
	return change, err
}

// showRuleForm shows the rule form. If the form was posted, it also shows a preview of the rule.
func showRuleForm(v *web.Visit) (web.View, error) {
	if err := v.User.Must(ruleChangeNeeds); err != nil || web.StreamOf(v.Request) != nil {
		return web.View{Template: "no-live-parts"}, err
	}
	p := &ruleFormPage{Stored: v.PathValue("rule")}
	title := "New alarm rule"
	isNew := p.Stored == ""
	err := p.prefill(v)
	// A posted form keeps the user's input, even if the rule or the alarm no longer exists.
	if v.PostForm.Has("measure") {
		p.typed = v.PostForm
		if v.FormError == nil && !web.WantsCommand(v) {
			if p.Preview, err = previewRule(v); err != nil {
				v.FormError = web.AsError(err)
			}
		}
	} else if err != nil {
		return web.View{}, err
	} else {
		p.typed.Set("filter", fleetview.NameGroups(v, p.typed.Get("filter")))
	}
	if p.Preview != nil && p.Preview.Series == "" && !p.Preview.IsSilence {
		p.Record = loadRuleRecordOffer(v)
	}
	if v.FormError == nil && v.PostForm.Get("do") == "record" {
		p.Notes = append(p.Notes, fleetview.LinkedNote{
			Text: "The value will be recorded from now on. The rule has not been saved yet.",
		})
	}
	p.Measure = p.typed.Get("measure")
	if !isNew {
		title = "Change " + p.Stored
	}
	p.addFields(isNew)
	return web.View{Template: "rule-form", Title: title, Section: "alarms", Data: p}, nil
}

// prefill sets the form's initial values from the rule, alarm or preset that the URL names.
func (p *ruleFormPage) prefill(v *web.Visit) (err error) {
	switch q := v.URL.Query(); {
	case v.PathValue("rule") != "":
		var r *alarmrules.Rule
		r, err = alarmRule(v)
		p.typed = ruleToForm(words.EncodeJSON(r.Definition))
		p.About = "Current rule: " + r.Status.Sentence
	case q.Has("alarm"):
		p.About = "Unlike a mapping, a rule can wait before it raises an alarm, increase the severity, and list the " +
			"devices that it cannot evaluate."
		p.typed, p.Notes, err = ruleFormOfAlarm(v, q.Get("alarm"))
	default:
		index := slices.IndexFunc(rulePresets, func(r rulePreset) bool { return r.ID == q.Get("preset") })
		chosen := rulePresets[max(0, index)]
		p.typed = chosen.form()
		p.About = chosen.About
		if chosen.ID == leakPresetID {
			p.Notes = append(p.Notes, adaptLeakPreset(v, p.typed))
		}
		for _, r := range rulePresets {
			p.Presets = append(p.Presets, web.Tab{Name: r.Name, Address: "?preset=" + r.ID, Here: r == chosen})
		}
	}
	return err
}

var levelHints = map[alarmrule.Measure]string{
	alarmrule.OfValue:  "Enter limits in the unit of the resource. For a Boolean, Yes is 1 and No is 0.",
	alarmrule.OfChange: "The limits apply to the change in the value, which is negative when the value falls.",
	alarmrule.OfDistance: "Enter limits as the distance outside the area, in metres. " +
		"Distances inside the area are negative.",
}

// addFields adds the fields that apply to the rule's measure (value, change, distance or silence).
func (p *ruleFormPage) addFields(isNew bool) {
	measure := alarmrule.Measure(p.typed.Get("measure"))
	add := func(name, hint string, rows ...fieldRow) {
		if len(rows) > 0 {
			p.Parts = append(p.Parts, newRuleFormPart(name, hint, rows))
		}
	}
	column := func(names string) fieldRow { return p.row("", "", names) }
	levels := func(names string) (rows []fieldRow) {
		for i := range alarmrule.MaxLevels {
			rows = append(rows, p.row("Level "+strconv.Itoa(i+1), levelPrefix(i), names))
		}
		return rows
	}
	const moreLevels = "The alarm gets the highest severity whose condition is met. " +
		"To remove a level, clear its fields."
	used := packLevels(p.typed)
	if isNew {
		add("", "", column("name"))
	}
	switch measure {
	case alarmrule.OfSilence:
		rows := levels("severity for times")
		for _, row := range rows {
			row.Fields[1].Label = "Silent for"
			row.Fields[2].Label = "Check-in intervals"
		}
		add("", "", column("filter"))
		add("",
			"Enter how long a device may be silent: as a duration such as 12h, as a multiple of its usual check-in "+
				"interval, or both.", rows[:used]...)
		add("More levels", moreLevels, rows[used:]...)
		add("Wait for one value", "If you do not specify a resource, any message from the device ends the silence.",
			column("path field observed observe"))
		add("Floods", "", column("flood"))
		add("Text of the alarm", "", column("text"))
		return
	case alarmrule.OfDistance:
		add("", "", column("filter"), p.row("Circle", "", "area.lat area.lng area.radius"))
		add("A polygon instead", "", column("area.polygon"))
	case alarmrule.OfChange:
		add("", "", column("filter path field per counter rollover"))
	default:
		add("", "", column("filter path field"))
	}
	rows := levels("severity above below for times")
	add("", levelHints[measure]+" A level can also require that the limit is exceeded for a duration such as 2h, "+
		"and for a number of consecutive readings.", rows[:used]...)
	add("More levels", moreLevels, rows[used:]...)
	add("When it clears", "", column("hysteresis clearAfter"))
	add("A device's own limits",
		"To use per-device limits, name a numeric field of the managed object, such as limits.warm. "+
			"Devices without that field use the level's limit.", levels("above.field below.field")...)
	add("How values arrive", "", column("observed observe hold maxGap"))
	add("Text of the alarm", "", column("text"))
}

// row builds a row from the space-separated field names, filled with the user's input.
func (p *ruleFormPage) row(legend, prefix, names string) fieldRow {
	row := fieldRow{Legend: legend}
	for name := range strings.FieldsSeq(names) {
		f := ruleFields[name].Filled(prefix+name, p.typed.Get(prefix+name))
		if prefix != "" { // removing a level moves the later ones to other fields
			f.Together = "levels"
		}
		if prefix != "" && len(row.Fields) == 1 { // an error about a whole level concerns its conditions, not its severity
			f.Field = strings.TrimSuffix(prefix, ".")
		}
		row.Fields = append(row.Fields, f)
	}
	return row
}

// newRuleFormPart builds a section, with a summary of its values to show while it is collapsed. The section starts
// expanded if it contains a polygon.
func newRuleFormPart(name, hint string, rows []fieldRow) ruleFormPart {
	part := ruleFormPart{Name: name, Hint: hint, Rows: rows}
	var set []string
	for _, row := range rows {
		for _, f := range row.Fields {
			switch {
			case f.Name == "observed" && f.Value == "":
				set = append(set, "Not observed")
			case f.Name == "observed", f.Value == "", f.Options != nil:
			case f.Type == "list":
				part.Open = true
			case f.Type == "checkbox":
				set = append(set, f.Label)
			default:
				set = append(set, f.Label+": "+words.ClipForSentence(f.Value))
			}
		}
	}
	part.Summary = strings.Join(set, " · ")
	return part
}
