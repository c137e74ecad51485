package alarms

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/internal/util/human"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/alarmrules"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	alarmRulesAddress = web.Root + "alarms/rules"
	// ruleChangeNeeds are the permissions to add, change and remove alarm rules.
	ruleChangeNeeds = web.DataPermissions | access.ProtocolWrite
	shelveNeeds     = web.DataPermissions | access.DataWrite
	// maxListedShelves limits the shelving periods shown per rule in the list. The rule's own page shows all of
	// them.
	maxListedShelves = 3
)

func alarmRuleAddress(name string) string { return alarmRulesAddress + "/" + url.PathEscape(name) }

// alarmRule reads the rule that the URL names.
func alarmRule(v *web.Visit) (*alarmrules.Rule, error) {
	r := &alarmrules.Rule{}
	return r, v.Get(alarmrules.PathOf(v.PathValue("rule")), nil, r)
}

// alarmRulesPage either lists all rules, or shows one rule with the devices that it cannot evaluate.
type alarmRulesPage struct {
	Sentence             string
	Rows                 []alarmRuleRow
	Presets              []rulePreset
	CanChange, CanShelve bool

	Blind []alarmrules.BlindDevice
	Pager web.Pager
	JSON  string // the full definition, including details that the rule's summary omits
}

// alarmRuleRow is a rule with its current status.
type alarmRuleRow struct {
	*alarmrules.Rule
	Address     string
	Devices     string     // the rule's filter, with the names of its groups
	Open        []web.Link // one link for each type of alarm that the rule has open
	Coverage    string
	Flood       web.Link
	Shelves     []shelfRow
	MoreShelves int
}

type shelfRow struct {
	DeviceID, For, By string
	Until             words.Moment
}

func showAlarmRules(v *web.Visit) (web.View, error) {
	var list alarmrules.List
	if err := v.Get(alarmrules.Path, nil, &list); err != nil {
		return web.View{}, err
	}
	p, err := newAlarmRulesPage(v, maxListedShelves, list.Rules...)
	p.Sentence = "No alarm rules yet"
	if len(list.Rules) > 0 {
		p.Sentence = words.Count(int64(len(list.Rules)), "alarm rule")
	}
	return web.View{Template: "alarm-rules", Title: "Alarm rules", Section: "alarms", Data: p}, err
}

func showAlarmRule(v *web.Visit) (web.View, error) {
	r, err := alarmRule(v)
	if err != nil {
		return web.View{}, err
	}
	p, err := newAlarmRulesPage(v, alarmrule.MaxShelves, *r)
	p.JSON = words.EncodeJSON(r.Definition)
	if err == nil && web.StreamOf(v.Request) == nil {
		p.Blind, p.Pager, err = web.LoadPagedList[alarmrules.BlindDevice](v, alarmrules.PathOf(r.Name)+"/blind", nil,
			"devices")
	}
	return web.View{Template: "alarm-rule", Title: "Alarm rule " + r.Name, Section: "alarms", Data: p}, err
}

// newAlarmRulesPage builds a row for each rule. It queries the current counts of open alarms, because the count in
// a rule's status dates from the last periodic sweep.
func newAlarmRulesPage(v *web.Visit, maxShelves int, rules ...alarmrules.Rule) (alarmRulesPage, error) {
	p := alarmRulesPage{Presets: rulePresets, CanChange: v.Can(ruleChangeNeeds), CanShelve: v.Can(shelveNeeds)}
	var open api.AlarmGroups
	if err := v.Get(api.AlarmGroupsPath, nil, &open); err != nil {
		return p, err
	}
	v.SetRefreshPause(2*time.Second + time.Duration(open.Total)*time.Millisecond)
	unlisted := open.Total
	for _, g := range open.Groups {
		unlisted -= g.Count
	}
	for _, r := range rules {
		row := alarmRuleRow{
			Rule: &r, Address: alarmRuleAddress(r.Name), Open: openAlarmLinks(r.Name, open.Groups),
			Devices:     fleetview.NameGroups(v, r.Filter),
			Coverage:    describeCoverage(r.Status.Blind, r.Status.Devices),
			MoreShelves: max(0, len(r.Status.Shelves)-maxShelves),
			Flood: web.Link{
				Name:    describeFlood(r.Status.Flooded),
				Address: fleetview.AlarmFilter{Type: alarmrule.FloodPrefix + r.Name}.Address(""),
			},
		}
		// With too many alarm types, the API omits some groups. Fall back to the count in the rule's status.
		if unlisted > 0 && row.Open == nil && r.Status.Open > 0 {
			row.Open = []web.Link{{Name: words.Count(int64(r.Status.Open), "open alarm"), Address: web.Root + "alarms"}}
		}
		if r.Status.Counting > 0 && r.Status.Devices == 0 {
			row.Coverage = "Counting devices…"
		} else if r.Status.Counting > 0 {
			row.Coverage += " so far"
		}
		for _, s := range r.Status.Shelves[:min(len(r.Status.Shelves), maxShelves)] {
			shelf := shelfRow{For: "all devices", By: s.By, Until: v.Clock.Moment(s.Until)}
			if s.Device != 0 {
				shelf.DeviceID = s.Device.String()
				shelf.For = nameOrID(v, s.Device.String())
			}
			row.Shelves = append(row.Shelves, shelf)
		}
		p.Rows = append(p.Rows, row)
	}
	return p, nil
}

// nameOrID returns a device's name, or a phrase with its ID if the device cannot be loaded, as after a deletion.
func nameOrID(v *web.Visit, id string) string {
	if d, err := deviceview.LoadDevice(v, id); err == nil {
		return d.Name
	}
	return "the device " + id
}

func openAlarmLinks(rule string, groups []api.AlarmGroup) (links []web.Link) {
	counts := map[string]int64{}
	for _, g := range groups {
		if name, _ := fleetview.RuleOfAlarm(g.Type); name == rule {
			counts[g.Type] += g.Count
		}
	}
	for _, alarmType := range slices.Sorted(maps.Keys(counts)) {
		text := words.Count(counts[alarmType], "open alarm")
		if _, instance := fleetview.RuleOfAlarm(alarmType); instance != "" && len(counts) > 1 {
			text += " of instance " + instance
		}
		links = append(links, web.Link{Name: text, Address: fleetview.AlarmFilter{Type: alarmType}.Address("")})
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
	return "Flood (mass outage): most devices are silent in " +
		human.OneOrMany(len(cells), "cell ", "the cells ") + words.ClipForSentence(strings.Join(cells, ", "))
}

// showShelveForm asks how long a rule should be shelved, during which time it raises no alarms. If the URL has the
// parameter "device", the form also offers to shelve the rule for that device only.
func showShelveForm(v *web.Visit) (web.View, error) {
	r, err := alarmRule(v)
	permissionErr := v.User.Must(shelveNeeds)
	if err = cmp.Or(permissionErr, err); err != nil {
		return web.View{}, err
	}
	scope := web.Input{Name: "deviceId", Label: "Devices", Type: "radio", Value: v.URL.Query().Get("device")}
	if scope.Value != "" {
		scope.Options = []web.InputOption{
			{
				Value: scope.Value, Label: "Only " + nameOrID(v, scope.Value),
				Hint: "The rule still raises alarms for other devices.",
			},
		}
	}
	scope.Options = append(scope.Options, web.InputOption{
		Value: "", Label: "All devices", Hint: "The rule raises no alarms for any device.",
	})
	form := web.NewChangeForm(v, "shelve", "Shelve", "main", scope, web.Input{
		Name: "for", Label: "For", Value: "8h", Required: true,
		Hint: "A duration such as 30m, 8h or 7d. The maximum is 30d.",
	})
	return web.View{Template: "shelve-form", Title: "Shelve " + r.Name, Section: "alarms", Data: form}, nil
}

func shelveRule(v *web.Visit) (web.APIChange, error) {
	length, err := jsonobject.ParseDuration(v.FormText("for"))
	if err != nil {
		return web.APIChange{}, web.InvalidField("for", "%v", err)
	}
	if length == 0 { // the API treats 0 as a request to end the shelving period
		return web.APIChange{}, web.InvalidField("for", "“%s” is not a valid duration. "+
			"Enter a duration such as 30m, 8h or 7d.", words.ClipForSentence(v.FormText("for")))
	}
	name := v.PathValue("rule")
	body := alarmrules.Shelving{For: length, Device: v.FormText("deviceId")}
	before, err := alarmRule(v)
	if err == nil && !hasShelf(before, body.Device) { // the new period replaces an earlier one, which ending it would not restore
		v.Outcome.Undo = v.UndoBy("unshelve", "rule", name, "deviceId", body.Device)
		v.Outcome.Undo.Address = alarmRuleAddress(name)
	}
	return web.APIChange{
		Method: http.MethodPost, Path: alarmrules.PathOf(name) + "/shelve", Body: body, Next: alarmRuleAddress(name),
	}, nil
}

func endShelf(v *web.Visit) (string, error) {
	return "", v.Do(http.MethodPost, alarmrules.PathOf(v.FormText("rule"))+"/shelve",
		alarmrules.Shelving{Device: v.FormText("deviceId")}, nil)
}

func confirmRemoveRule(v *web.Visit) (web.View, error) {
	r, err := alarmRule(v)
	if err != nil {
		return web.View{}, err
	}
	return web.ConfirmationView(v, ruleChangeNeeds, "alarms", web.Confirmation{
		Question: "Remove the alarm rule " + r.Name + "?", Button: "Remove the rule",
		Back: web.Link{Name: r.Name, Address: alarmRuleAddress(r.Name)},
		Effect: "Removing the rule clears its open alarms, and no new ones are raised. " +
			"To silence the rule temporarily, shelve it instead.",
		Command: v.CliCommand("rules remove " + r.Name),
	})
}

func removeRule(v *web.Visit) (string, error) {
	return alarmRulesAddress, v.Do(http.MethodDelete, alarmrules.PathOf(v.PathValue("rule")), nil, nil)
}
