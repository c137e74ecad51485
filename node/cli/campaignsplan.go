package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/internal/util/yamlfile"
	"dormouse/node/service/campaigns/rollout"
)

// planFlags collects the fields of a campaign plan from command-line flags. The node validates their
// values.
type planFlags struct {
	rollout.Plan
	edits flagEdits

	// The flags set the plan's optional parts here, because they need fixed addresses.
	firmware rollout.Firmware
	profile  rollout.Profile
	window   rollout.Window

	hours    string // the value of --window
	commands []string
	selected selection
}

// planTexts lists the fields of a campaign plan that are always strings, even if YAML would parse their
// values as numbers.
var planTexts = strings.Fields("name note version filter requires text description from to")

func (p *planFlags) declareChange(f *flagSet) {
	declareField(f, &p.edits, "firmware", &p.firmware.Name, asText, "install the firmware package with this `NAME`")
	declareField(f, &p.edits, "version", &p.firmware.Version, asText, "the `VERSION` of the firmware package to install")
	declareField(f, &p.edits, "url", &p.firmware.URL, asText, "the `URL` of a firmware image that is not in the firmware repository")
	f.StringArrayVar(&p.commands, "command", nil, "send this `COMMAND` to the devices, such as 'write /1/0/1 3600'; may be repeated")
	declareField(f, &p.edits, "profile", &p.profile.Name, asText, "write the settings of the profile with this `NAME` to the devices")
	declareField(f, &p.edits, "keep", &p.profile.Keep, asKeepMode,
		"keep checking the profile's settings afterwards; `MODE` is repair to correct values that change, or report to only show them")
}

func (p *planFlags) declareTargets(f *flagSet) {
	p.selected.commandFlags(f)
	declareSwitch(f, &p.edits, "dynamic", &p.Targets.Dynamic, "keep looking for matching devices, and add them to the campaign until it ends")
	declareField(f, &p.edits, "requires", &p.Requires, asText, "skip each device that does not match this search `FILTER` when its turn comes")
}

func (p *planFlags) declareWaves(f *flagSet) {
	declareField(f, &p.edits, "canary", &p.Canary.Devices, asOptionalCount,
		"start with a test group (the canary) of `N` devices; 0 means no canary (default 1% of the devices, at least 3 and at most 50)")
	declareField(f, &p.edits, "gate", &p.Canary.Gate, asText,
		"whether the wave after the canary needs your approval or opens automatically: `manual|auto` (default manual)")
	declareField(f, &p.edits, "waves", &p.Waves, asWaves,
		"the sizes of the waves after the canary, as comma-separated cumulative `PERCENTS` of the devices (default 10,50,100)")
	declareField(f, &p.edits, "soak", &p.Soak, jsonobject.ParseDuration,
		"keep each wave open for at least this `DURATION` before the next wave opens (default 24h)")
	declareField(f, &p.edits, "watch", &p.Watch, jsonobject.ParseDuration,
		"after a successful change, monitor the device for this `DURATION` and until its next check-in (default 1h)")
	declareField(f, &p.edits, "watch-alarms", &p.WatchAlarms, asText, "the `TYPES` of major and critical alarms that make a monitored device count "+
		"as failed, such as 'c8y_Boot*', '-c8y_TemperatureAlarm' to exclude a type, or none (default all)")
	declareField(f, &p.edits, "not-before", &p.Start, platform.ParseTime, "do not start before this `TIME`, such as 2027-03-01T20:00+01:00")
}

// declareRules declares the flags for the parts of a campaign plan that can still be changed after the
// campaign has started.
func (p *planFlags) declareRules(f *flagSet) {
	declareSwitch(f, &p.edits, "include-unknown", &p.IncludeUnknown, includeUnknownHelp)
	declareField(f, &p.edits, "name", &p.Name, asText, "the `NAME` of the campaign")
	declareField(f, &p.edits, "note", &p.Note, asText, "a `TEXT` that describes the purpose of the campaign")
	declareField(f, &p.edits, "stop-least", &p.Stop.Least, asCount,
		"pause the campaign when `N` devices of a wave, plus the share in --stop-percent, have failed or stopped communicating (default 3)")
	declareField(f, &p.edits, "stop-percent", &p.Stop.Percent, asPercent,
		"the `PERCENT` of a wave's evaluated devices that may fail or stop communicating, in addition to --stop-least (default 5)")
	declareSwitch(f, &p.edits, "stop-early", &p.Stop.Early, "also count failures across waves, and pause when one kind of hardware fails "+
		"(on by default)")
	declareField(f, &p.edits, "starts-per-minute", &p.Limits.StartsPerMinute, asCount,
		"start the change on at most `N` devices per minute (default 60)")
	declareField(f, &p.edits, "running", &p.Limits.Running, asCount, "run at most `N` transfers at the same time (default 500)")
	declareField(f, &p.edits, "per-cell", &p.Limits.PerCell, asCount,
		"run at most `N` transfers at the same time in one radio cell; 0 means no limit (default 5)")
	declareField(f, &p.edits, "bytes-per-second", &p.Limits.BytesPerSecond, asCount, "send at most `N` bytes of firmware per second (default no limit)")
	declareField(f, &p.edits, "unheard", &p.Limits.Unheard, asCount,
		"allow at most `N` devices that were told to install and have not communicated since (default 50)")
	declareField(f, &p.edits, "window", &p.hours, asText,
		"the maintenance window: install only during these `HOURS` in the device's local time, such as 01:00-04:00; off allows any time")
	declareField(f, &p.edits, "zone", &p.window.Zone, asText,
		"the time `ZONE` of the maintenance window for devices that do not report a time zone (default UTC)")
	declareField(f, &p.edits, "covers", &p.window.Covers, asText,
		"whether only installations, or downloads as well, must wait for the maintenance window: `install|all` (default install)")
	declareField(f, &p.edits, "end", &p.End, platform.ParseTime, "end the campaign at this `TIME` (default 90 days after the start)")
}

func asPercent(text string) (float64, error) {
	share, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(text, "%")), 64)
	if inRange := share >= 0 && share <= 100; err != nil || !inRange {
		return 0, fmt.Errorf("%q is not a percentage from 0 to 100", text)
	}
	return share, nil
}

func asWaves(text string) (waves []rollout.Wave, _ error) {
	for item := range strings.SplitSeq(text, ",") {
		share, err := asPercent(strings.TrimSpace(item))
		if err != nil {
			return nil, fmt.Errorf("%w; to define waves with search filters, use a plan file", err)
		}
		waves = append(waves, rollout.Wave{Percent: share})
	}
	return waves, nil
}

func asKeepMode(text string) (rollout.KeepMode, error) {
	mode, known := map[string]rollout.KeepMode{
		"repair": rollout.KeepRepaired, "true": rollout.KeepRepaired, "report": rollout.KeepReported, "false": rollout.WriteOnce,
	}[text]
	if !known {
		return 0, errors.New("the mode must be repair or report")
	}
	return mode, nil
}

// readPlanFile returns the JSON of the plan in a JSON or YAML file. The slice files holds at most one file name.
func (inv *invocation) readPlanFile(files []string) ([]byte, error) {
	if len(files) == 0 {
		return []byte("{}"), nil
	}
	text, err := inv.read(files[0])
	if err != nil {
		return nil, err
	}
	fields, err := yamlfile.ReadObject(text, planTexts...)
	if err != nil {
		return nil, fmt.Errorf("cannot read the campaign plan from %s: %w", shown(files[0]), err)
	}
	return platform.Encode(fields), nil
}

// changes returns the request that changes the plan base, first by the result of readPlanFile and then by the flags.
func (p *planFlags) changes(inv *invocation, base rollout.Plan, file []byte) (platform.Members, error) {
	plan, err := base.Overlaid(file)
	if err == nil {
		plan, err = p.appliedTo(plan)
	}
	if err == nil {
		err = p.lookUpTargets(inv, &plan.Targets)
	}
	return plan.ChangesFrom(base), err
}

// appliedTo returns a plan with the values of the flags, except for those that select devices.
func (p *planFlags) appliedTo(plan rollout.Plan) (rollout.Plan, error) {
	p.Plan = plan
	p.dropReplaced()
	plan = p.Plan
	p.firmware = *cmp.Or(plan.Firmware, &rollout.Firmware{})
	p.profile = *cmp.Or(plan.Profile, &rollout.Profile{})
	p.window = *cmp.Or(plan.Window, &rollout.Window{})
	p.edits.apply()
	if p.firmware != (rollout.Firmware{}) {
		p.Firmware = &p.firmware
	}
	if plan.Profile != nil && plan.Profile.Name != p.profile.Name {
		p.profile.Revision = 0 // it is a revision of the other profile
	}
	if p.profile != (rollout.Profile{}) {
		p.Profile = &p.profile
	}
	if p.commands != nil {
		p.Prototype = platform.NewOperationJSON{Command: platform.Command{Text: strings.Join(p.commands, "\n")}}.Replacing(p.Prototype)
	}
	if plan.Targets.Dynamic && !p.Targets.Dynamic {
		p.Targets.Every = 0
	}
	err := p.applyWindow()
	return p.Plan, err
}

// dropReplaced removes the plan's change and its selection of devices if the flags specify an alternative.
func (p *planFlags) dropReplaced() {
	firmware := p.edits.sets(&p.firmware.Name, &p.firmware.Version, &p.firmware.URL)
	profile := p.edits.sets(&p.profile.Name, &p.profile.Keep)
	if profile || p.commands != nil {
		p.Firmware = nil
	}
	if firmware || p.commands != nil {
		p.Profile = nil
	}
	if firmware || profile {
		p.Prototype = nil
	}
	if p.selected.isOnlyDevices() {
		p.Targets = rollout.Targets{} // a list of devices cannot be dynamic
	} else if p.selected.isSet() {
		p.Targets = rollout.Targets{Dynamic: p.Targets.Dynamic, Every: p.Targets.Every}
	}
}

func (p *planFlags) applyWindow() error {
	from, to, isRange := strings.Cut(strings.Replace(p.hours, "–", "-", 1), "-")
	switch {
	case isRange:
		p.window.From, p.window.To = strings.TrimSpace(from), strings.TrimSpace(to)
	case p.hours == "off" && p.edits.sets(&p.window.Zone, &p.window.Covers):
		return wrong("--window off conflicts with --zone or --covers, which sets the same field")
	case p.hours == "off":
		p.Window = nil
		return nil
	case p.hours != "":
		return wrong("--window must be a time range such as 01:00-04:00, or off")
	}
	if p.window != (rollout.Window{}) {
		p.Window = &p.window
	}
	return nil
}

// lookUpTargets stores the devices that the flags select in the targets.
func (p *planFlags) lookUpTargets(inv *invocation, targets *rollout.Targets) error {
	found, err := p.selected.lookUp(inv)
	switch devices, group, filter := found.targets(); {
	case devices != nil:
		targets.Devices = rollout.ParseIDs(devices...)
	case group != "":
		targets.Group = rollout.ParseIDs(group)[0]
	case filter != "":
		targets.Filter = filter
	}
	return err
}
