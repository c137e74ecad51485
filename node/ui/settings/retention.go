package settings

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/retention"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

var retainedData = []web.InputOption{
	{Value: "MEASUREMENT", Label: "Measurements"}, {Value: "EVENT", Label: "Events"},
	{Value: "ALARM", Label: "Cleared alarms"}, {Value: "*", Label: "All data"},
	{Value: platform.RetainedOperations, Label: "Finished operations"},
}

type retentionPage struct {
	Sentence     string
	Operations   string // says how long finished operations are kept
	Usual        int    // days for which data is kept if no rule applies
	Tabs         []web.Tab
	Rules        []retentionRow
	Save, Remove *web.ChangeForm // Remove is set if a rule is selected
	Saved        bool
}

type retentionRow struct{ ID, Data, Only, Age, Warning string }

// showRetention lists the retention rules. The form edits the rule that the URL names, or adds a new
// rule if the URL names none.
func showRetention(v *web.Visit) (web.View, error) {
	var list struct{ RetentionRules []platform.RetentionRule }
	err := v.Get(platform.RetentionPath, url.Values{"pageSize": {"2000"}}, &list)
	var defaults platform.RetentionDefaults
	defaultsErr := v.Get(platform.RetentionDefaultsPath, nil, &defaults)
	err = cmp.Or(err, defaultsErr)
	p := retentionPage{
		Operations: operationsSentence(list.RetentionRules, defaults),
		Sentence:   retentionSentence(list.RetentionRules), Usual: retention.Days,
		Tabs: v.SectionTabs(v.Site.Catalog.SettingsTabs), Saved: v.JustSaved(),
	}
	var chosen platform.RetentionRule
	for _, r := range list.RetentionRules {
		p.Rules = append(p.Rules, retentionRow{
			r.ID, web.OptionLabel(retainedData, r.DataType), retentionScope(&r), words.Count(r.MaximumAge, "day"),
			r.Warning,
		})
		if r.ID == v.URL.Query().Get("rule") {
			chosen = r
		}
	}
	if v.Can(access.TenantAdmin) {
		p.Save = retentionForm(v, &chosen)
		if chosen.ID != "" {
			p.Remove = web.NewChangeForm(v, "remove", "Remove the rule", "red", web.HiddenInput("rule", chosen.ID))
		}
	}
	return web.View{Template: "retention", Title: "Retention", Section: "settings", Data: p}, err
}

func retentionForm(v *web.Visit, r *platform.RetentionRule) *web.ChangeForm {
	days := web.Input{
		Name: "days", Label: "Days to keep", Type: "number", Required: true,
		Hint: "If stored data would expire, you are asked to confirm that.",
	}
	if r.ID != "" {
		days.Value = strconv.FormatInt(r.MaximumAge, 10)
	}
	return web.NewChangeForm(v, "save", "Save the rule", "main", web.HiddenInput("rule", r.ID),
		web.Input{Name: "dataType", Label: "Data", Type: "select", Value: r.DataType, Options: retainedData}, days,
		web.Input{
			Name: "type", Label: "Only of the type", Value: r.Type,
			Hint: "For example, c8y_Temperature. Leave empty or enter * to match any type.",
		},
		web.Input{Name: "fragmentType", Label: "Only with the fragment", Value: r.Fragment},
		web.Input{Name: "source", Label: "Only of the device or group with the ID", Value: r.Source})
}

// retentionScope describes the type, fragment and device that a rule is limited to. It returns ""
// if the rule has no limits.
func retentionScope(r *platform.RetentionRule) string {
	var list []string
	for _, part := range [][2]string{{"type", r.Type}, {"fragment", r.Fragment}, {"device or group", r.Source}} {
		if part[1] != "*" {
			list = append(list, part[0]+" "+part[1])
		}
	}
	return strings.Join(list, ", ")
}

// retentionSentence says how long measurements, events and alarms are kept. It ignores rules that are
// limited to a type, fragment or device.
func retentionSentence(rules []platform.RetentionRule) string {
	var ages [3]string
	for i := range ages {
		ages[i] = words.Count(cmp.Or(generalPeriod(rules, retainedData[i].Value), generalPeriod(rules, "*"), retention.Days), "day")
	}
	if ages[0] == ages[1] && ages[1] == ages[2] {
		return "Measurements, events and alarms are kept for " + ages[0]
	}
	return "Measurements are kept for " + ages[0] + ", events for " + ages[1] + ", alarms for " + ages[2]
}

// operationsSentence is like retentionSentence for finished operations.
func operationsSentence(rules []platform.RetentionRule, defaults platform.RetentionDefaults) string {
	if days := cmp.Or(generalPeriod(rules, platform.RetainedOperations), defaults.OperationMaximumAge); days > 0 {
		return "Finished operations are kept for " + words.Count(days, "day") + " after their end."
	}
	return "Finished operations are kept until you add a rule for them."
}

// generalPeriod returns the maximum age of the unlimited rule that is in effect for a data type, or 0. An overridden rule has a
// warning.
func generalPeriod(rules []platform.RetentionRule, dataType string) int64 {
	for _, r := range rules {
		if retentionScope(&r) == "" && r.DataType == dataType && r.Warning == "" {
			return r.MaximumAge
		}
	}
	return 0
}

func saveRetention(v *web.Visit) (web.APIChange, error) {
	days, err := web.ParseNumber(v, "days", "Days to keep")
	c := web.APIChange{Method: http.MethodPost, Path: platform.RetentionPath, Body: map[string]any{"maximumAge": days}}
	for _, name := range []string{"dataType", "type", "fragmentType", "source"} {
		c.Body.(map[string]any)[name] = cmp.Or(v.FormText(name), "*")
	}
	if id := v.FormText("rule"); id != "" {
		c.Method = http.MethodPut
		c.Path = c.Path + "/" + url.PathEscape(id)
	}
	return c, err
}

func removeRetention(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{
		Method: http.MethodDelete, Path: platform.RetentionPath + "/" + url.PathEscape(v.FormText("rule")),
	}, nil
}
