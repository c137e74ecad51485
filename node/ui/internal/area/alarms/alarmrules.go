package ui

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/internal/domain/alarmrule"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/backend"
	"dormouse/node/internal/devicedata/alarmrules"
	"dormouse/node/ui/words"
)

const (
	alarmRulesAddress = Root + "alarms/rules"
	// ruleChangeNeeds are the permissions to add, change and remove alarm rules.
	ruleChangeNeeds = dataNeeds | access.ProtocolWrite
	shelveNeeds     = dataNeeds | access.DataWrite
	// maxListedShelves limits the shelves of a rule in the list. Its own page has all.
	maxListedShelves = 3
)

func init() {
	actions := map[string]formAction{"unshelve": endShelf}
	pages["alarms/rules"] = page{show: showAlarmRules, actions: actions}
	pages["alarms/rules/{rule}"] = page{show: showAlarmRule, actions: actions}
	pages["alarms/rules/{rule}/shelve"] = page{show: showShelveForm, actions: map[string]formAction{"shelve": changeAction(shelveRule)}}
	pages["alarms/rules/{rule}/remove"] = page{show: confirmRemoveRule, actions: map[string]formAction{"confirm": removeRule}}
	searchItems.add(menuItem{order: 31, name: "Alarm rules", address: "alarms/rules", needs: dataNeeds, keywords: "threshold limit geofence shelve"})
}

func alarmRuleAddress(name string) string { return alarmRulesAddress + "/" + url.PathEscape(name) }

func (v *visit) alarmRuleObstacle() string {
	return v.formatObstacle(format.Fourth, "have alarm rules")
}

// alarmRule reads the rule that the URL names.
func (v *visit) alarmRule() (*alarmrules.Rule, error) {
	r := &alarmrules.Rule{}
	return r, v.get(alarmrules.PathOf(v.PathValue("rule")), nil, r)
}

// alarmRulesPage lists all rules, or has one with the devices that it is blind for.
type alarmRulesPage struct {
	Sentence, Obstacle   string
	Rows                 []alarmRuleRow
	Presets              []rulePreset
	CanChange, CanShelve bool

	Blind []alarmrules.BlindDevice
	Pager listPager
	JSON  string // has what the sentence leaves out
}

// alarmRuleRow is a rule, and how it stands.
type alarmRuleRow struct {
	*alarmrules.Rule
	Address     string
	Open        []pageLink // one for each type of its open alarms
	Coverage    string
	Flood       pageLink
	Shelves     []shelfRow
	MoreShelves int
}

type shelfRow struct {
	DeviceID, For, By string
	Until             words.Moment
}

func showAlarmRules(v *visit) (view, error) {
	if obstacle := v.alarmRuleObstacle(); obstacle != "" {
		return view{template: "alarm-rules", title: "Alarm rules", section: "alarms", data: alarmRulesPage{Sentence: "Alarm rules", Obstacle: obstacle}}, nil
	}
	var list alarmrules.List
	if err := v.get(alarmrules.Path, nil, &list); err != nil {
		return view{}, err
	}
	p, err := newAlarmRulesPage(v, maxListedShelves, list.Rules...)
	if p.Sentence = "No alarm rules yet"; len(list.Rules) > 0 {
		p.Sentence = words.Count(int64(len(list.Rules)), "alarm rule")
	}
	return view{template: "alarm-rules", title: "Alarm rules", section: "alarms", data: p}, err
}

func showAlarmRule(v *visit) (view, error) {
	r, err := v.alarmRule()
	if err != nil {
		return view{}, err
	}
	p, err := newAlarmRulesPage(v, alarmrule.MaxShelves, *r)
	p.JSON = readableJSON(r.Definition)
	if err == nil && streamOf(v.Request) == nil {
		p.Blind, p.Pager, err = getPagedList[alarmrules.BlindDevice](v, alarmrules.PathOf(r.Name)+"/blind", nil, "devices")
	}
	return view{template: "alarm-rule", title: "Alarm rule " + r.Name, section: "alarms", data: p}, err
}

// newAlarmRulesPage counts the open alarms itself, because a rule's status is as old as the last sweep.
func newAlarmRulesPage(v *visit, maxShelves int, rules ...alarmrules.Rule) (alarmRulesPage, error) {
	p := alarmRulesPage{Presets: rulePresets, CanChange: v.can(ruleChangeNeeds), CanShelve: v.can(shelveNeeds)}
	var open backend.AlarmGroups
	if err := v.get(backend.AlarmGroupsPath, nil, &open); err != nil {
		return p, err
	}
	v.setRefreshPause(2*time.Second + time.Duration(open.Total)*time.Millisecond)
	unlisted := open.Total
	for _, g := range open.Groups {
		unlisted -= g.Count
	}
	for _, r := range rules {
		row := alarmRuleRow{
			Rule: &r, Address: alarmRuleAddress(r.Name), Open: openAlarmLinks(r.Name, open.Groups),
			Coverage: describeCoverage(r.Status.Blind, r.Status.Devices), MoreShelves: max(0, len(r.Status.Shelves)-maxShelves),
			Flood: pageLink{describeFlood(r.Status.Flooded), alarmFilter{Type: alarmrule.FloodPrefix + r.Name}.address("")},
		}
		if unlisted > 0 && row.Open == nil && r.Status.Open > 0 { // there are too many types
			row.Open = []pageLink{{words.Count(int64(r.Status.Open), "open alarm"), Root + "alarms"}}
		}
		if r.Status.Counting > 0 && r.Status.Devices == 0 {
			row.Coverage = "Counting devices…"
		} else if r.Status.Counting > 0 {
			row.Coverage += " so far"
		}
		for _, s := range r.Status.Shelves[:min(len(r.Status.Shelves), maxShelves)] {
			shelf := shelfRow{For: "all devices", By: s.By, Until: v.clock.Moment(s.Until)}
			if s.Device != 0 {
				shelf.DeviceID, shelf.For = s.Device.String(), v.nameOrID(s.Device.String())
			}
			row.Shelves = append(row.Shelves, shelf)
		}
		p.Rows = append(p.Rows, row)
	}
	return p, nil
}

// nameOrID names a device that may be gone.
func (v *visit) nameOrID(id string) string {
	if d, err := v.device(id); err == nil {
		return d.Name
	}
	return "the device " + id
}

// ruleOfAlarm reads the type of an alarm that a rule raises on a device. For other types the rule is "".
func ruleOfAlarm(alarmType string) (rule, instance string) {
	if rest, is := strings.CutPrefix(alarmType, alarmrule.TypePrefix); is {
		rule, instance, _ = strings.Cut(rest, "_")
	}
	return rule, instance
}

func openAlarmLinks(rule string, groups []backend.AlarmGroup) (links []pageLink) {
	counts := map[string]int64{}
	for _, g := range groups {
		if name, _ := ruleOfAlarm(g.Type); name == rule {
			counts[g.Type] += g.Count
		}
	}
	for _, alarmType := range slices.Sorted(maps.Keys(counts)) {
		text := words.Count(counts[alarmType], "open alarm")
		if _, instance := ruleOfAlarm(alarmType); instance != "" && len(counts) > 1 {
			text += " of instance " + instance
		}
		links = append(links, pageLink{text, alarmFilter{Type: alarmType}.address("")})
	}
	return links
}

func describeCoverage(blind, devices int) string {
	switch {
	case devices == 0:
		return "The rule applies to no devices"
	case blind == 0:
		return "Evaluates " + words.Count(int64(devices), "device")
	}
	return "Cannot evaluate " + words.Number(int64(blind)) + " of " + words.Count(int64(devices), "device")
}

func describeFlood(cells []string) string {
	switch {
	case len(cells) == 0:
		return ""
	case slices.Contains(cells, alarmrule.WholeScope):
		return "Flood (mass outage): most of the rule's devices are silent"
	}
	return "Flood (mass outage): most devices are silent in " + oneOrMany(int64(len(cells)), "cell ", "the cells ") + clipForSentence(strings.Join(cells, ", "))
}

// showShelveForm asks for how long a rule shall raise nothing. The parameter "device" offers to shelve only that one.
func showShelveForm(v *visit) (view, error) {
	r, err := v.alarmRule()
	if err = cmp.Or(v.user.Must(shelveNeeds), err); err != nil {
		return view{}, err
	}
	scope := input{Name: "deviceId", Label: "Devices", Type: "radio", Value: v.URL.Query().Get("device")}
	if scope.Value != "" {
		scope.Options = []inputOption{{scope.Value, "Only " + v.nameOrID(scope.Value), "The rule still raises alarms for other devices."}}
	}
	scope.Options = append(scope.Options, inputOption{"", "All devices", "The rule raises no alarms for any device."})
	form := v.newChangeForm("shelve", "Shelve", "main", scope, input{Name: "for", Label: "For", Value: "8h", Required: true, Hint: "A duration such as 30m, 8h or 7d. The maximum is 30d."})
	return view{template: "shelve-form", title: "Shelve " + r.Name, section: "alarms", data: form}, nil
}

func shelveRule(v *visit) (apiChange, error) {
	length, err := jsonobject.ParseDuration(v.formText("for"))
	if err != nil || length == 0 { // 0 would end a shelf
		return apiChange{}, invalidInput("“%s” is not a valid duration. Enter a duration such as 30m, 8h or 7d.", clipForSentence(v.formText("for")))
	}
	name, body := v.PathValue("rule"), map[string]any{"for": length}
	if id := v.formText("deviceId"); id != "" {
		body["deviceId"] = id
	}
	return apiChange{method: http.MethodPost, path: alarmrules.PathOf(name) + "/shelve", body: body, next: alarmRuleAddress(name)}, nil
}

func endShelf(v *visit) (string, error) {
	return "", v.do(http.MethodPost, alarmrules.PathOf(v.formText("rule"))+"/shelve", alarmrules.Shelving{Device: v.formText("deviceId")}, nil)
}

func confirmRemoveRule(v *visit) (view, error) {
	r, err := v.alarmRule()
	if err != nil {
		return view{}, err
	}
	return v.confirmationView(ruleChangeNeeds, "alarms", confirmation{
		Question: "Remove the alarm rule " + r.Name + "?", Button: "Remove the rule", Back: pageLink{r.Name, alarmRuleAddress(r.Name)},
		Effect:  "Removing the rule clears its open alarms, and no new ones are raised. To silence the rule temporarily, shelve it instead.",
		Command: v.cliCommand("rules remove " + r.Name),
	})
}

func removeRule(v *visit) (string, error) {
	return alarmRulesAddress, v.do(http.MethodDelete, alarmrules.PathOf(v.PathValue("rule")), nil, nil)
}
