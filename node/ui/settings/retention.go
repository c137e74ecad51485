package settings

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/retention"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view/groupedit"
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
}

type retentionRow struct{ ID, Data, Only, Age, Warning string }

// showRetention lists the retention rules. The form edits the rule that the URL names, or adds a new
// rule if the URL names none.
func showRetention(v *web.Visit) (web.View, error) {
	list, err := web.GetShortList[platform.RetentionRuleJSON](v, platform.RetentionPath)
	var defaults platform.RetentionDefaults
	defaultsErr := v.Get(platform.RetentionDefaultsPath, nil, &defaults)
	err = cmp.Or(err, defaultsErr)
	p := retentionPage{
		Operations: operationsSentence(list, defaults),
		Sentence:   retentionSentence(list), Usual: retention.Days,
		Tabs: v.SectionTabs(v.Site.Catalog.SettingsTabs),
	}
	var groups groupedit.Tree
	if err == nil {
		groups, err = groupsOfRules(v, list)
	}
	var chosen platform.RetentionRuleJSON
	for _, r := range list {
		if r.ID == v.URL.Query().Get("rule") && err == nil {
			err = v.Get(rulePath(r.ID), nil, &chosen) // this gives the form the rule's entity tag
			chosen.Source = web.GroupText(groups, chosen.Source)
		}
	}
	p.Rules = retentionRows(v, groups, list)
	if v.Can(access.TenantAdmin) {
		p.Save = retentionForm(v, &chosen)
		if chosen.ID != "" {
			p.Remove = web.NewChangeForm(v, "remove", "Remove the rule", "red", web.HiddenInput("rule", chosen.ID))
		}
	}
	return web.View{Template: "retention", Title: "Retention", Section: "settings", Data: p}, err
}

// groupsOfRules reads the groups, unless no rule has a source.
func groupsOfRules(v *web.Visit, rules []platform.RetentionRuleJSON) (none groupedit.Tree, err error) {
	if !slices.ContainsFunc(rules, func(r platform.RetentionRuleJSON) bool { return r.Source != "*" }) {
		return none, nil
	}
	return web.LoadGroups(v, "")
}

func retentionRows(v *web.Visit, groups groupedit.Tree, rules []platform.RetentionRuleJSON) (rows []retentionRow) {
	var sources []string
	for _, r := range rules {
		sources = append(sources, r.Source)
	}
	devices, _ := deviceview.LoadDevices(v, sources) // a device that cannot be read is shown by its ID
	for _, r := range rules {
		device := devices[r.Source]
		r.Source = web.GroupText(groups, r.Source)
		if device != nil {
			r.Source = device.Name
		}
		rows = append(rows, retentionRow{
			r.ID, web.OptionLabel(retainedData, r.DataType), retentionScope(&r), words.Count(r.MaximumAge, "day"), r.Warning,
		})
	}
	return rows
}

func retentionForm(v *web.Visit, r *platform.RetentionRuleJSON) *web.ChangeForm {
	days := web.Input{
		Name: "days", Field: "maximumAge", Label: "Days to keep", Required: true,
		Hint: "If stored data would expire, you are asked to confirm that.",
	}
	newForm := web.NewChangeForm
	if r.ID != "" {
		newForm = web.NewEditForm
		days.Value = strconv.FormatInt(r.MaximumAge, 10)
	}
	return newForm(v, "save", "Save the rule", "main", web.HiddenInput("rule", r.ID),
		web.Input{Name: "dataType", Label: "Data", Type: "select", Value: r.DataType, Options: retainedData}, days,
		web.Input{
			Name: "type", Label: "Only of the type", Value: r.Type,
			Hint: "For example, c8y_Temperature. Leave empty or enter * to match any type.",
		},
		web.Input{Name: "fragmentType", Label: "Only with the fragment", Value: r.Fragment},
		web.Input{
			Name: "source", Label: "Only of the device or group", Type: "group", Value: r.Source,
			Hint: "Choose a group, or enter the ID of a device.",
		})
}

// retentionScope describes the type, fragment and device that a rule is limited to. It returns ""
// if the rule has no limits.
func retentionScope(r *platform.RetentionRuleJSON) string {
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
func retentionSentence(rules []platform.RetentionRuleJSON) string {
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
func operationsSentence(rules []platform.RetentionRuleJSON, defaults platform.RetentionDefaults) string {
	if days := cmp.Or(generalPeriod(rules, platform.RetainedOperations), defaults.OperationMaximumAge); days > 0 {
		return "Finished operations are kept for " + words.Count(days, "day") + " after their end."
	}
	return "Finished operations are kept until you add a rule for them."
}

// generalPeriod returns the maximum age of the unlimited rule that is in effect for a data type, or 0. An overridden rule has a
// warning.
func generalPeriod(rules []platform.RetentionRuleJSON, dataType string) int64 {
	for _, r := range rules {
		if retentionScope(&r) == "" && r.DataType == dataType && r.Warning == "" {
			return r.MaximumAge
		}
	}
	return 0
}

func rulePath(id string) string { return platform.RetentionPath + "/" + url.PathEscape(id) }

// postedSource returns the ID of the group or device that the form names, or * for all of them.
func postedSource(v *web.Visit) (string, error) {
	text := cmp.Or(v.FormText("source"), "*")
	if text == "*" {
		return text, nil
	}
	groups, err := web.ChosenGroups(v, "", "source")
	if err == nil {
		return groups[0], nil
	}
	if _, notAnID := ids.ParseObject(text); notAnID != nil {
		return "", err
	}
	return text, nil
}

func saveRetention(v *web.Visit) (c web.APIChange, err error) {
	days, daysErr := web.ParseDays(v, "days")
	source, sourceErr := postedSource(v)
	orAny := func(field string) string { return cmp.Or(v.FormText(field), "*") }
	rule := platform.RetentionRuleJSON{
		DataType: orAny("dataType"), Type: orAny("type"), Fragment: orAny("fragmentType"), Source: source, MaximumAge: days,
	}
	id := v.FormText("rule")
	err = cmp.Or(daysErr, sourceErr)
	if err == nil && id == "" {
		id, err = offerExistingRule(v, &rule)
	}
	c = web.APIChange{Method: http.MethodPost, Path: platform.RetentionPath, Body: rule}
	if id != "" {
		c.Method = http.MethodPut
		c.Path = rulePath(id)
	}
	c.OnAnswer = func(answer []byte) (string, error) {
		var stored platform.RetentionRuleJSON
		err := json.Unmarshal(answer, &stored)
		if stored.Warning != "" { // this rule, or another one, has no effect
			v.Warnings = append(v.Warnings, stored.Warning)
		}
		return v.URL.EscapedPath(), err
	}
	return c, err
}

// offerExistingRule returns the ID of the rule in effect that selects the same data as a new one, or "" if there is none.
// Of two such rules only one could apply, so it asks the user whether to change the existing rule instead.
func offerExistingRule(v *web.Visit, wanted *platform.RetentionRuleJSON) (string, error) {
	rules, err := web.GetShortList[platform.RetentionRuleJSON](v, platform.RetentionPath)
	selection := func(r *platform.RetentionRuleJSON) *platform.RetentionRule {
		return &platform.RetentionRule{DataType: r.DataType, Type: r.Type, Fragment: r.Fragment, Source: r.Source}
	}
	rules = slices.DeleteFunc(rules, func(r platform.RetentionRuleJSON) bool {
		return !retention.SelectSameData(selection(&r), selection(wanted))
	})
	if len(rules) == 0 {
		return "", err
	}
	existing := slices.MaxFunc(rules, func(a, b platform.RetentionRuleJSON) int { return cmp.Compare(a.MaximumAge, b.MaximumAge) })
	if existing.MaximumAge == wanted.MaximumAge {
		return existing.ID, nil
	}
	return existing.ID, web.RequireConfirmation(v, platform.Effect{
		Code: fmt.Sprintf("change-rule-%s-%d", existing.ID, existing.MaximumAge),
		Message: fmt.Sprintf("A rule already keeps this data for %s. If you go ahead, that rule is changed to %s, and no second rule is added.",
			words.Count(existing.MaximumAge, "day"), words.Count(wanted.MaximumAge, "day")),
	})
}

func removeRetention(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{Method: http.MethodDelete, Path: rulePath(v.FormText("rule"))}, nil
}
