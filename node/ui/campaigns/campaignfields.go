package campaigns

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// groupField is the form field that narrows the targets to a group. Its value becomes a term of the targets' filter.
const groupField = "targets.within"

// campaignFields describes the fields of a campaign's form. Each key is the path of the corresponding
// JSON field in the plan, except for groupField and the fields of the Software tab.
var campaignFields = map[string]web.FieldSpec{
	"software.version": {Label: "Component or package"},
	"software.type": {
		Label: "Install it as", Hint: "A device that cannot install it in this way is skipped.",
		Options: []web.InputOption{
			{Label: "A component if the device has one of that name, otherwise a package"},
			{Value: platform.SoftwareOfComponent, Label: "A component only"},
			{Value: platform.SoftwareOfPackage, Label: "A package only"},
		},
	},
	"firmware": {Label: "Package"},
	"operationPrototype": {
		Label: "Commands, one per line", Lines: true,
		Hint: "Use the same commands as in a device's shell, such as write /1/0/1 3600.",
	},
	"profile.name": {Label: "Profile"},
	"profile.keep": {Label: "Afterwards", Options: []web.InputOption{
		{Label: "Write it once"}, {Value: "true", Label: "Keep the values: repair drift"},
		{Value: "report", Label: "Write nothing, and report drift"},
	}},
	groupField:        fleetview.GroupField,
	"targets.filter":  deviceview.FilterField,
	"targets.dynamic": {Label: "Also include devices that match later", Kind: web.SwitchValue},
	"requires": {
		Label: "Requirements",
		Hint: "A search filter, such as hw:A,B -battery:<30. " +
			"A device that does not match it when its turn comes is skipped.",
	},
	"name": {Label: "Name", Hint: "If empty, the campaign is named after what it sends."},
	"note": {Label: "Note", Hint: "Tell other users what this campaign is for."},

	"canary.devices": {
		Label: "Devices in the canary", Kind: web.NumberValue,
		Hint: "The canary is a small group of devices that gets the change first. " +
			"The default is 1 % of the devices (at least 3, at most 50). Enter 0 for no canary.",
	},
	"canary.gate": {
		Label: "After the canary",
		Options: []web.InputOption{
			{Value: "manual", Label: "Open wave 1 manually"}, {Value: "auto", Label: "Open wave 1 automatically"},
		},
	},
	"waves": {Label: "Waves, one per line", Lines: true, Kind: web.WavesValue,
		Hint: "Each line is a cumulative percentage of all devices, such as 50 %, or a search filter. " +
			"A final wave covers the remaining devices. " +
			"To open the following wave manually, end a line with “" + manualGateMark + "”."},
	"watch": {
		Label: "Monitoring period",
		Hint: "How long a device is monitored after a successful change, such as 90s, 30m, 1h or 7d. " +
			"The device must send a message after this period.",
	},
	"watchAlarms": {Label: "Alarms that fail a monitored device",
		Hint: "Only new major and critical alarms count. Leave empty for all alarm types. " +
			"Enter -c8y_TemperatureAlarm to ignore a type, " +
			"c8y_Boot* to count only types with that prefix, or none to ignore all alarms."},
	"soak": {
		Label: "Soak time of a wave",
		Hint:  "The minimum time for which a wave stays open before the next wave can open.",
	},

	"stop.least": {
		Label: "Failed or silent devices that cause a pause", Kind: web.NumberValue,
		Hint: "The campaign pauses when this many devices in a wave, plus the percentage below, " +
			"have failed or are silent.",
	},
	"stop.percent": {
		Label: "Plus this percentage of devices with a result", Kind: web.PercentValue,
		Hint: "This percentage is added to the number above. The resulting limit applies to each wave.",
	},
	"stop.early": {
		Label: "Pause early", Kind: web.SwitchValue,
		Hint: "Also apply the limit to all waves combined, and pause if the failed devices share a model or hardware " +
			"revision on which almost no device succeeds.",
	},
	"silentAfter": {
		Label: "Silent after",
		Hint:  "A device that was told to install counts as silent if it sends no message for this long.",
	},
	"failAfter": {
		Label: "Failed after",
		Hint:  "A device that was told to install counts as failed if it sends no message for this long.",
	},
	"retries": {Label: "Retries after an interrupted download", Kind: web.NumberValue},

	"limits.startsPerMinute": {Label: "Starts per minute", Kind: web.NumberValue},
	"limits.running":         {Label: "Transfers at once", Kind: web.NumberValue},
	"limits.perCell": {
		Label: "Transfers in one radio cell", Kind: web.NumberValue, Hint: "Enter 0 for no limit.",
	},
	"limits.bytesPerSecond": {Label: "Bytes per second", Kind: web.NumberValue, Hint: "Enter 0 for no limit."},
	"limits.unheard": {Label: "Unconfirmed installations", Kind: web.NumberValue,
		Hint: "The maximum number of devices that were told to install and have not sent a message since. " +
			"This limits the damage from a release " +
			"that leaves devices unable to connect. The limit grows to a tenth of the devices that have passed their " +
			"monitoring period."},

	"window.from": {
		Label: "Each day from",
		Hint:  "A time such as 01:00, in each device's local time. Leave empty to allow any time of day.",
	},
	"window.to":   {Label: "Until"},
	"window.zone": {Label: "Time zone for devices that report none"},
	"window.covers": {Label: "These hours apply to", Options: []web.InputOption{
		{Value: rollout.CoversInstall, Label: "The installation"},
		{Value: rollout.CoversAll, Label: "The download and the installation"},
	}},
	"start": {
		Label: "Start", Kind: web.TimeValue,
		Hint: "In your time zone. If empty, the campaign begins as soon as you start it.",
	},
	"end": {
		Label: "End", Kind: web.TimeValue,
		Hint: "The campaign stops at this time, even if it is not finished. The default is " +
			human.Duration(rollout.DefaultLifetime) + " after its start.",
	},
}

// campaignFolds lists the collapsible groups of form fields, all of which have defaults. Each group has
// a function that summarizes its values.
var campaignFolds = []struct {
	name, fields string
	describe     func(*rollout.Plan) string
}{
	{"Waves", "canary.devices canary.gate waves soak", campaignview.DescribeWaves},
	{"Monitoring", "watch watchAlarms", campaignview.DescribeWatch},
	{"Stop rule", "stop.least stop.percent stop.early silentAfter failAfter retries", campaignview.DescribeStopRule},
	{
		"Limits", "limits.startsPerMinute limits.running limits.perCell limits.bytesPerSecond limits.unheard",
		campaignview.DescribeLimits,
	},
	{"Hours", "window.from window.to window.zone window.covers start end", campaignview.DescribeWindow},
}

// isRuleField reports whether a field can be changed after the campaign has started.
func isRuleField(name string) bool {
	member, _, _ := strings.Cut(name, ".")
	return slices.Contains([]string{"name", "note", "stop", "limits", "window", "end"}, member)
}

// minuteLayout is the time format of an HTML input of type datetime-local.
const minuteLayout = "2006-01-02T15:04"

// planTexts returns the values of a plan as texts for the named form fields.
func planTexts(p rollout.Plan, names []string, zone *time.Location) url.Values {
	if p.Window == nil {
		p.Window = &rollout.Window{Zone: zone.String(), Covers: rollout.CoversInstall}
	}
	var members map[string]any
	raw, _ := json.Marshal(&p) // cannot fail, because the plan was decoded from JSON
	_ = json.Unmarshal(raw, &members)
	texts := url.Values{}
	for _, name := range names {
		outer, inner, nested := strings.Cut(name, ".")
		value := members[outer]
		if object, _ := value.(map[string]any); nested {
			value = object[inner]
		}
		text := web.FieldText(value)
		switch kind := campaignFields[name].Kind; {
		case value == false:
			text = ""
		case name == "firmware" && p.Firmware != nil:
			text = campaignview.PackageChoice(p.Firmware.Name, &platform.FirmwareVersion{
				Version: p.Firmware.Version, URL: p.Firmware.URL,
			})
		case name == "operationPrototype":
			text = p.Commands()
		case kind == web.TimeValue:
			if t, err := time.Parse(time.RFC3339, text); err == nil {
				text = t.In(zone).Format(minuteLayout)
			}
		case kind == web.WavesValue:
			text = formatWaves(p.Waves)
		}
		texts.Set(name, text)
	}
	return texts
}

// manualGateMark ends the line of a wave after which a user must open the next wave manually.
const manualGateMark = ", then wait for a person"

func formatWaves(waves []rollout.Wave) string {
	lines := make([]string, len(waves))
	for i, w := range waves {
		lines[i] = w.Filter
		if w.Filter == "" {
			lines[i] = web.FieldText(w.Percent) + " %"
		}
		if w.Gate == rollout.Manual {
			lines[i] += manualGateMark
		}
	}
	return strings.Join(lines, "\n")
}

// numbersOnly matches a line that is meant as one or more percentages rather than as a search filter.
var numbersOnly = regexp.MustCompile(`^[\d\s\p{Zs}.,;%+-]+$`)

// parseWaves reads a wave from each line. A line such as "2,5" could mean one percentage or two, so it
// is an error.
func parseWaves(text string) (waves []rollout.Wave, err error) {
	for _, line := range web.CommandLines(text) {
		var w rollout.Wave
		line, manual := strings.CutSuffix(line, manualGateMark)
		if manual {
			w.Gate = rollout.Manual
		}
		if !numbersOnly.MatchString(line) && !strings.HasSuffix(line, "%") {
			w.Filter = line
		} else {
			w.Percent, err = parsePercent(line)
			if err != nil {
				return nil, fmt.Errorf("%w, with one wave per line", err)
			}
		}
		waves = append(waves, w)
	}
	return waves, nil
}

var percentPattern = regexp.MustCompile(`^(\d+(?:\.\d+)?)\p{Zs}*%?$`)

func parsePercent(text string) (float64, error) {
	found := percentPattern.FindStringSubmatch(text)
	if found == nil {
		return 0, fmt.Errorf("“%s” is not a valid percentage. Enter a single value such as 2.5 %%", human.Clip(text, 40))
	}
	return strconv.ParseFloat(found[1], 64)
}

// parseCampaignField returns the JSON value of a field. An empty field becomes null, which selects the
// default.
func parseCampaignField(name, text string, zone *time.Location) (any, error) {
	field := campaignFields[name]
	switch {
	case text == "":
		return nil, nil
	case field.Kind == web.PercentValue:
		return parsePercent(text)
	case field.Kind == web.WavesValue:
		return parseWaves(text)
	case field.Kind == web.TimeValue:
		t, err := time.ParseInLocation(minuteLayout, text, zone)
		if err != nil || t.Format(minuteLayout) != text {
			return nil, fmt.Errorf("“%s” is not a valid time in the time zone %s", human.Clip(text, 40), zone)
		}
		return t.Format(time.RFC3339), nil
	case field.Kind == web.NumberValue:
		n, err := strconv.ParseUint(strings.Join(strings.Fields(text), ""), 10, 63)
		if err != nil {
			return nil, fmt.Errorf("“%s” is not a whole number. Use digits only", human.Clip(text, 40))
		}
		return n, nil
	case name == "firmware":
		chosen, _ := url.ParseQuery(text) // the API rejects a malformed value
		return rollout.Firmware{Name: chosen.Get("name"), Version: chosen.Get("version"), URL: chosen.Get("url")}, nil
	case name == "operationPrototype":
		return platform.NewOperationJSON{Command: platform.Command{Text: strings.Join(web.CommandLines(text), "\n")}}, nil
	case field.Kind == web.SwitchValue, name == "profile.keep" && text == "true":
		return true, nil
	}
	return text, nil
}

// planChanges returns the fields of the plan that the user changed, by comparing typed with shown.
// The other fields keep their stored values or their defaults.
// Errors begin with the field's name, like the errors of the API.
func planChanges(names []string, shown, typed url.Values, zone *time.Location) (map[string]any, error) {
	text := func(of url.Values, name string) string { return web.NormalizeText(of.Get(name)) }
	changed := map[string]bool{}
	for _, name := range names {
		if text(shown, name) != text(typed, name) {
			changed[changeUnit(name)] = true
		}
	}
	body := map[string]any{}
	for _, name := range names {
		if !changed[changeUnit(name)] {
			continue
		}
		value, err := parseCampaignField(name, text(typed, name), zone)
		if err != nil {
			return nil, web.InvalidField(name, "%s.", err)
		}
		setPlanField(body, name, value)
	}
	if changed["window"] && text(typed, "window.from")+text(typed, "window.to") == "" {
		body["window"] = nil
	}
	return body, nil
}

// changeUnit returns the name of the JSON field that must be sent when the named form field changes.
// The API accepts the objects "window", "profile" and "targets" only as a whole.
func changeUnit(name string) string {
	if outer, _, _ := strings.Cut(name, "."); outer == "window" || outer == "profile" || outer == "targets" {
		return outer
	}
	return name
}

// setPlanField sets a top-level field of body, such as "soak", or a nested one, such as "stop.least".
func setPlanField(body map[string]any, name string, value any) {
	outer, inner, nested := strings.Cut(name, ".")
	if !nested {
		body[name] = value
		return
	}
	if body[outer] == nil {
		body[outer] = map[string]any{}
	}
	body[outer].(map[string]any)[inner] = value
}
