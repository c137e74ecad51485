package ui

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/internal/domain/alarmrule"
	"dormouse/node/internal/devicedata/alarmrules"
)

func init() {
	form := page{show: showRuleForm, formTimeout: alarmrules.PreviewTime + pageTimeout, actions: map[string]formAction{
		"preview": showFormAgain, "record": recordForRule, "save": changeAction(saveRule),
	}}
	pages["alarms/rules/_new"], pages["alarms/rules/{rule}/edit"] = form, form // no name has an underscore
}

// ruleFormPage is the form that makes or changes an alarm rule.
type ruleFormPage struct {
	About   string
	Presets []tab
	Notes   []linkedNote
	Hidden  []choice
	Parts   []ruleFormPart
	Record  *ruleRecordOffer
	Preview *rulePreview

	typed          url.Values
	wrong, problem string // the member that was refused, until a field has taken the problem
}

// ruleFormPart is some rows of fields. If it has a name, it is folded away.
type ruleFormPart struct {
	Name, Summary, Hint string
	Open                bool
	Rows                []fieldRow
}

// fieldRow is fields that stand side by side under a legend. Without one they stand below each other.
type fieldRow struct {
	Legend string
	Fields []fieldView
}

func ruleDigest(r *alarmrules.Rule) string { return digestOf(map[string]any{"rule": r.Definition}) }

// saveRule adds a rule or replaces one. It asks once before it replaces what the form has not shown.
func saveRule(v *visit) (apiChange, error) {
	body, err := formToRule(v.PostForm)
	change := apiChange{method: http.MethodPost, path: alarmrules.Path, body: body, next: alarmRulesAddress}
	if err != nil || v.PathValue("rule") == "" {
		return change, err
	}
	stored, err := v.alarmRule()
	if err == nil && ruleDigest(stored) != v.formText("shown") && !v.wantsCommand() {
		v.PostForm.Set("shown", ruleDigest(stored))
		err = &pageError{Status: http.StatusConflict, Message: "Someone else has changed the rule since you opened it. Save again to overwrite their change."}
	}
	change.method, change.path = http.MethodPut, alarmrules.PathOf(stored.Name)
	return change, err
}

// showRuleForm shows the form, and for a posted one also its preview.
func showRuleForm(v *visit) (view, error) {
	if err := v.user.Must(ruleChangeNeeds); err != nil || streamOf(v.Request) != nil {
		return view{template: "no-live-parts"}, err
	}
	if v.alarmRuleObstacle() != "" {
		return view{redirect: alarmRulesAddress}, nil
	}
	p, title, isNew := &ruleFormPage{}, "New alarm rule", v.PathValue("rule") == ""
	err := p.prefill(v)
	if v.PostForm.Has("measure") { // the input stays, even if the rule or the alarm is gone
		p.typed = v.PostForm
		if v.formError == nil && !v.wantsCommand() {
			if p.Preview, err = v.previewRule(); err != nil {
				v.formError = asPageError(err)
			}
		}
	} else if err != nil {
		return view{}, err
	}
	if v.formError != nil {
		p.wrong, p.problem, _ = strings.Cut(strings.TrimPrefix(v.formError.Message, "The "), ": ")
	}
	if p.Preview != nil && p.Preview.Series == "" && !p.Preview.IsSilence {
		p.Record = v.ruleRecordOffer()
	}
	if v.formError == nil && v.PostForm.Get("do") == "record" {
		p.Notes = append(p.Notes, linkedNote{Text: "The value will be recorded from now on. The rule has not been saved yet."})
	}
	if p.Hidden = hiddenFields(p.typed, "measure"); !isNew {
		title, p.Hidden = "Change "+v.PathValue("rule"), hiddenFields(p.typed, "measure", "name", "shown")
	}
	if p.addFields(isNew); p.problem != "" && p.wrong == "" {
		v.formError = &pageError{Status: v.formError.Status, Message: "Nothing was saved. Correct the highlighted field."}
	}
	return view{template: "rule-form", title: title, section: "alarms", data: p}, nil
}

// prefill starts from what the URL names: a rule, an alarm or a preset.
func (p *ruleFormPage) prefill(v *visit) (err error) {
	switch q := v.URL.Query(); {
	case v.PathValue("rule") != "":
		var r *alarmrules.Rule
		r, err = v.alarmRule()
		p.typed, p.About = ruleToForm(readableJSON(r.Definition)), "Current rule: "+r.Status.Sentence
		p.typed.Set("shown", ruleDigest(r))
	case q.Has("alarm"):
		p.About = "Unlike a mapping, a rule can wait before it raises an alarm, increase the severity, and list the devices that it cannot evaluate."
		p.typed, p.Notes, err = v.ruleFormOfAlarm(q.Get("alarm"))
	default:
		chosen := rulePresets[max(0, slices.IndexFunc(rulePresets, func(r rulePreset) bool { return r.ID == q.Get("preset") }))]
		p.typed, p.About = chosen.form(), chosen.About
		if chosen.ID == leakPresetID {
			p.Notes = append(p.Notes, v.adaptLeakPreset(p.typed))
		}
		for _, r := range rulePresets {
			p.Presets = append(p.Presets, tab{Name: r.Name, Address: "?preset=" + r.ID, Here: r == chosen})
		}
	}
	return err
}

var levelHints = map[alarmrule.Measure]string{
	alarmrule.OfValue:    "Enter limits in the unit of the resource. For a Boolean, Yes is 1 and No is 0.",
	alarmrule.OfChange:   "The limits apply to the change in the value, which is negative when the value falls.",
	alarmrule.OfDistance: "Enter limits as the distance outside the area, in metres. Distances inside the area are negative.",
}

// addFields adds the fields that go with the rule's measure.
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
	const moreLevels = "The alarm gets the highest severity whose condition is met. To remove a level, clear its fields."
	used := packLevels(p.typed)
	if isNew {
		add("", "", column("name"))
	}
	switch measure {
	case alarmrule.OfSilence:
		rows := levels("severity for times")
		for _, row := range rows {
			row.Fields[1].Label, row.Fields[2].Label = "Silent for", "Check-in intervals"
		}
		add("", "", column("filter"))
		add("", "Enter how long a device may be silent: as a duration such as 12h, as a multiple of its usual check-in interval, or both.", rows[:used]...)
		add("More levels", moreLevels, rows[used:]...)
		add("Wait for one value", "If you do not specify a resource, any message from the device ends the silence.", column("path field observed observe"))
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
	add("", levelHints[measure]+" A level can also require that the limit is exceeded for a duration such as 2h, and for a number of consecutive readings.", rows[:used]...)
	add("More levels", moreLevels, rows[used:]...)
	add("When it clears", "", column("hysteresis clearAfter"))
	add("A device's own limits", "To use per-device limits, name a numeric field of the managed object, such as limits.warm. Devices without that field use the level's limit.", levels("above.field below.field")...)
	add("How values arrive", "", column("observed observe hold"))
	add("Text of the alarm", "", column("text"))
}

// row returns fields with what was typed. The first that belongs to the refused member takes the problem.
func (p *ruleFormPage) row(legend, prefix, names string) fieldRow {
	row := fieldRow{Legend: legend}
	for name := range strings.FieldsSeq(names) {
		f := fieldView{fieldSpec: ruleFields[name], Name: prefix + name, Value: p.typed.Get(prefix + name), Type: "text"} // number pads lack the minus
		if f.kind == switchValue {
			f.Type = "checkbox"
		}
		if f.Name == p.wrong || strings.HasPrefix(p.wrong, f.Name+"[") || strings.HasPrefix(f.Name, p.wrong+".") && f.Options == nil {
			f.Problem, p.wrong = failureSentence(p.problem), ""
		}
		row.Fields = append(row.Fields, f)
	}
	return row
}

// newRuleFormPart sums up what a fold hides, and opens it for a problem or a polygon.
func newRuleFormPart(name, hint string, rows []fieldRow) ruleFormPart {
	part := ruleFormPart{Name: name, Hint: hint, Rows: rows}
	var set []string
	for _, row := range rows {
		for _, f := range row.Fields {
			switch part.Open = part.Open || f.Problem != ""; {
			case f.Name == "observed" && f.Value == "":
				set = append(set, "Not observed")
			case f.Name == "observed", f.Value == "", f.Options != nil:
			case f.kind == listValue:
				part.Open = true
			case f.kind == switchValue:
				set = append(set, f.Label)
			default:
				set = append(set, f.Label+": "+clipForSentence(f.Value))
			}
		}
	}
	part.Summary = strings.Join(set, " · ")
	return part
}
