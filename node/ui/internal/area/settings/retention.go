package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/retention"
	"dormouse/node/ui/words"
)

func init() {
	pages["settings/retention"] = page{show: showRetention, actions: map[string]formAction{"save": changeAction(saveRetention), "remove": changeAction(removeRetention)}}
	settingsTabs.add(menuItem{order: 20, name: "Retention", address: "settings/retention", needs: access.TenantRead})
	searchItems.add(menuItem{order: 150, name: "Retention", address: "settings/retention", needs: access.TenantRead, keywords: "keep data days"})
}

var retainedData = []inputOption{
	{Value: "MEASUREMENT", Label: "Measurements"}, {Value: "EVENT", Label: "Events"}, {Value: "ALARM", Label: "Cleared alarms"}, {Value: "*", Label: "All data"},
}

type retentionPage struct {
	Sentence     string
	Usual        int // days for which data is kept if no rule applies
	Tabs         []tab
	Rules        []retentionRow
	Save, Remove *changeForm // Remove is set if a rule is selected
	Saved        bool
}

type retentionRow struct{ ID, Data, Only, Age, Warning string }

// showRetention lists the retention rules. The form edits the rule that the URL names, or adds one.
func showRetention(v *visit) (view, error) {
	var list struct{ RetentionRules []platform.RetentionRule }
	err := v.get(platform.RetentionPath, url.Values{"pageSize": {"2000"}}, &list)
	p := retentionPage{Sentence: retentionSentence(list.RetentionRules), Usual: retention.Days, Tabs: v.sectionTabs(settingsTabs), Saved: v.justSaved()}
	var chosen platform.RetentionRule
	for _, r := range list.RetentionRules {
		p.Rules = append(p.Rules, retentionRow{r.ID, optionLabel(retainedData, r.DataType), retentionScope(&r), words.Count(r.MaximumAge, "day"), r.Warning})
		if r.ID == v.URL.Query().Get("rule") {
			chosen = r
		}
	}
	if v.can(access.TenantAdmin) {
		p.Save = retentionForm(v, &chosen)
		if chosen.ID != "" {
			p.Remove = v.newChangeForm("remove", "Remove the rule", "red", hiddenInput("rule", chosen.ID))
		}
	}
	return view{template: "retention", title: "Retention", section: "settings", data: p}, err
}

func retentionForm(v *visit, r *platform.RetentionRule) *changeForm {
	days := input{Name: "days", Label: "Days to keep", Type: "number", Required: true, Hint: "Older data is deleted. This cannot be undone."}
	if r.ID != "" {
		days.Value = strconv.FormatInt(r.MaximumAge, 10)
	}
	return v.newChangeForm("save", "Save and delete older data", "main", hiddenInput("rule", r.ID),
		input{Name: "dataType", Label: "Data", Type: "select", Value: r.DataType, Options: retainedData}, days,
		input{Name: "type", Label: "Only of the type", Value: r.Type, Hint: "For example, c8y_Temperature. Leave empty or enter * to match any type."},
		input{Name: "fragmentType", Label: "Only with the fragment", Value: r.Fragment},
		input{Name: "source", Label: "Only of the device with the ID", Value: r.Source})
}

// retentionScope describes the type, fragment and device that a rule is limited to. It returns ""
// if the rule has no limits.
func retentionScope(r *platform.RetentionRule) string {
	var list []string
	for _, part := range [][2]string{{"type", r.Type}, {"fragment", r.Fragment}, {"device", r.Source}} {
		if part[1] != "*" {
			list = append(list, part[0]+" "+part[1])
		}
	}
	return strings.Join(list, ", ")
}

// retentionSentence says how long measurements, events and alarms are kept. It ignores rules that
// cover only a part of them.
func retentionSentence(rules []platform.RetentionRule) string {
	var ages [3]string
	for i := range ages {
		var days int64 // of the shortest rule that applies
		for _, r := range rules {
			applies := retentionScope(&r) == "" && (r.DataType == "*" || r.DataType == retainedData[i].Value)
			if applies && (days == 0 || r.MaximumAge < days) {
				days = r.MaximumAge
			}
		}
		ages[i] = words.Count(cmp.Or(days, retention.Days), "day")
	}
	if ages[0] == ages[1] && ages[1] == ages[2] {
		return "Measurements, events and alarms are kept for " + ages[0]
	}
	return "Measurements are kept for " + ages[0] + ", events for " + ages[1] + ", alarms for " + ages[2]
}

func saveRetention(v *visit) (apiChange, error) {
	days, err := v.formNumber("days", "Days to keep")
	c := apiChange{method: http.MethodPost, path: platform.RetentionPath, body: map[string]any{"maximumAge": days}}
	for _, name := range []string{"dataType", "type", "fragmentType", "source"} {
		c.body[name] = cmp.Or(v.formText(name), "*")
	}
	if id := v.formText("rule"); id != "" {
		c.method, c.path = http.MethodPut, c.path+"/"+url.PathEscape(id)
	}
	return c, err
}

func removeRetention(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodDelete, path: platform.RetentionPath + "/" + url.PathEscape(v.formText("rule"))}, nil
}
