package campaigns

import (
	"cmp"
	"fmt"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/view"
)

// campaignFields describes the fields of a campaign's form. Each key is the path of the corresponding
// JSON field in the plan, except for the fields of the Software tab.
var campaignFields = map[string]web.Input{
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
		Label: "Commands, one per line", Type: "textarea",
		Hint: "Use the same commands as in a device's shell, such as write /1/0/1 3600.",
	},
	"profile.name": {Label: "Profile"},
	"profile.keep": {Label: "Afterwards", Options: []web.InputOption{
		{Label: "Write it once"}, {Value: "true", Label: "Keep the values: repair drift"},
		{Value: "report", Label: "Write nothing, and report drift"},
	}},
	"targets.filter":  deviceview.FilterField,
	"targets.dynamic": {Label: "Also include devices that match later", Type: "checkbox"},
	"requires": {
		Label: "Requirements", Type: "selection",
		Hint: "A search filter, such as hw:A,B. " +
			"A device that does not match it when its turn comes is skipped.",
	},
	fleetview.IncludeUnknown: fleetview.IncludeUnknownField(false),
	"name":                   {Label: "Name", Hint: "If empty, the campaign is named after what it sends."},
	"note":                   {Label: "Note", Hint: "Tell other users what this campaign is for."},

	"canary.devices": {
		Label: "Devices in the canary", Type: "number",
		Hint: "The canary is a small group of devices that gets the change first. " +
			"The default is 1 % of the devices (at least 3, at most 50). Enter 0 for no canary.",
	},
	"canary.gate": {
		Label: "After the canary",
		Options: []web.InputOption{
			{Value: "manual", Label: "Open wave 1 manually"}, {Value: "auto", Label: "Open wave 1 automatically"},
		},
	},
	"waves": {Label: "Waves, one per line", Type: "textarea",
		Hint: "Each line is a cumulative percentage of all devices, such as 50 %, or a search filter. " +
			"A final wave covers the remaining devices. " +
			"To open the following wave manually, end a line with “" + manualGateMark + "”."},
	"watch": {
		Label: "Monitoring period",
		Hint: "How long a device is monitored after a successful change, such as 90s, 30m, 1h or 7d. " +
			"The device must send a message after this period.",
	},
	"watchAlarms": {Label: "Alarms that fail a monitored device",
		Hint: "Only new major and critical alarms count."},
	"soak": {
		Label: "Soak time of a wave",
		Hint:  "The minimum time for which a wave stays open before the next wave can open.",
	},

	"stop.least": {
		Label: "Failed or silent devices that cause a pause", Type: "number",
		Hint: "The campaign pauses when this many devices in a wave, plus the percentage below, " +
			"have failed or are silent.",
	},
	"stop.percent": {
		Label: "Plus this percentage of devices with a result",
		Hint:  "This percentage is added to the number above. The resulting limit applies to each wave.",
	},
	"stop.early": {
		Label: "Pause early", Type: "checkbox",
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
	"retries": {Label: "Retries after an interrupted download", Type: "number"},

	"limits.startsPerMinute": {Label: "Starts per minute", Type: "number"},
	"limits.running":         {Label: "Transfers at once", Type: "number"},
	"limits.perCell": {
		Label: "Transfers in one radio cell", Type: "number", Hint: "Enter 0 for no limit.",
	},
	"limits.bytesPerSecond": {Label: "Bytes per second", Type: "number", Hint: "Enter 0 for no limit."},
	"limits.unheard": {Label: "Unconfirmed installations", Type: "number",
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
		Label: "Start", Type: "datetime-local",
		Hint: "In your time zone. If empty, the campaign begins as soon as you start it.",
	},
	"end": {
		Label: "End", Type: "datetime-local",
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
	{"Monitoring", "watch watchAlarms", describeWatch},
	{"Stop rule", "stop.least stop.percent stop.early silentAfter failAfter retries", view.DescribeStopRule},
	{
		"Limits", "limits.startsPerMinute limits.running limits.perCell limits.bytesPerSecond limits.unheard",
		view.DescribeLimits,
	},
	{"Hours", "window.from window.to window.zone window.covers start end", view.DescribeWindow},
}

// isRuleField reports whether a field can be changed after the campaign has started.
func isRuleField(name string) bool {
	member, _, _ := strings.Cut(name, ".")
	return slices.Contains([]string{"name", "note", "stop", "limits", "window", "end", fleetview.IncludeUnknown}, member)
}

// planFields returns the addresses of a plan's values, by the names of their form fields. It leaves out what the campaign
// sends. The plan must have a window.
func planFields(p *rollout.Plan) map[string]any {
	return map[string]any{
		"name": &p.Name, "note": &p.Note, "requires": &p.Requires, fleetview.IncludeUnknown: &p.IncludeUnknown,
		"targets.filter": &p.Targets.Filter, "targets.dynamic": &p.Targets.Dynamic,
		"canary.devices": &p.Canary.Devices, "canary.gate": (*string)(&p.Canary.Gate), "waves": &p.Waves, "soak": &p.Soak,
		"watch": &p.Watch, "watchAlarms": (*string)(&p.WatchAlarms),
		"stop.least": &p.Stop.Least, "stop.percent": &p.Stop.Percent, "stop.early": &p.Stop.Early,
		"silentAfter": &p.SilentAfter, "failAfter": &p.FailAfter, "retries": &p.Retries,
		"limits.startsPerMinute": &p.Limits.StartsPerMinute, "limits.running": &p.Limits.Running,
		"limits.perCell": &p.Limits.PerCell, "limits.bytesPerSecond": &p.Limits.BytesPerSecond,
		"limits.unheard": &p.Limits.Unheard,
		"window.from":    &p.Window.From, "window.to": &p.Window.To, "window.zone": &p.Window.Zone,
		"window.covers": &p.Window.Covers, "start": &p.Start, "end": &p.End,
	}
}

// withOwnWindow returns a plan with a copy of its window. A plan without a window gets one without hours.
func withOwnWindow(p rollout.Plan, zone *time.Location) *rollout.Plan {
	p.Window = new(*cmp.Or(p.Window, &rollout.Window{Zone: zone.String(), Covers: rollout.CoversInstall}))
	return &p
}

// keepTexts holds the values of the field "profile.keep".
var keepTexts = []string{rollout.WriteOnce: "", rollout.KeepRepaired: "true", rollout.KeepReported: "report"}

// planTexts returns the values of a plan as texts for the form's fields.
func planTexts(p rollout.Plan, zone *time.Location) url.Values {
	texts := url.Values{"operationPrototype": {p.Commands()}}
	if f := p.Firmware; f != nil {
		texts.Set("firmware", campaignview.PackageChoice(f.Name, &platform.FirmwareVersion{Version: f.Version, URL: f.URL}))
	}
	if p.Profile != nil {
		texts.Set("profile.name", p.Profile.Name)
		texts.Set("profile.keep", keepTexts[p.Profile.Keep])
	}
	setSoftwareTexts(texts, &p)
	for name, field := range planFields(withOwnWindow(p, zone)) {
		texts.Set(name, formatPlanField(field, zone))
	}
	return texts
}

// formatPlanField returns the text for a field from planFields.
func formatPlanField(field any, zone *time.Location) string {
	switch value := reflect.ValueOf(field).Elem().Interface().(type) {
	case bool:
		if value {
			return "true"
		}
	case *int:
		if value != nil {
			return strconv.Itoa(*value)
		}
	case time.Time:
		if !value.IsZero() {
			return web.FormTime(value, zone)
		}
	case []rollout.Wave:
		return formatWaves(value)
	default:
		return web.FieldText(value)
	}
	return ""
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

// parsePlanField sets a field from planFields. An empty text selects the field's default, whose text is byDefault.
func parsePlanField(field any, text, byDefault string, zone *time.Location) (err error) {
	if on, isSwitch := field.(*bool); isSwitch {
		*on = text != ""
		return nil
	}
	text = cmp.Or(text, byDefault)
	if text == "" {
		reflect.ValueOf(field).Elem().SetZero()
		return nil
	}
	switch field := field.(type) {
	case *string:
		*field = text
	case *int:
		*field, err = web.ParseWhole[int](text)
	case *int64:
		*field, err = web.ParseWhole[int64](text)
	case **int:
		*field = new(int)
		**field, err = web.ParseWhole[int](text)
	case *float64:
		*field, err = parsePercent(text)
	case *rollout.Duration:
		*field, err = jsonobject.ParseDuration(text)
	case *[]rollout.Wave:
		*field, err = parseWaves(text)
	case *time.Time:
		*field, _ = web.ParseFormTime(text, zone)
		if web.FormTime(*field, zone) != text { // malformed, or skipped when daylight saving time begins
			err = fmt.Errorf("“%s” is not a valid time in the time zone %s", human.Clip(text, 40), zone)
		}
	}
	return err
}
