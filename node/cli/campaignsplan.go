package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/yamlfile"
)

// planFlags collects the fields of a campaign plan from command-line flags. The node validates their
// values.
type planFlags struct {
	members  map[string]any
	commands []string
	group    string
	devices  []string
}

// planTexts lists the fields of a campaign plan that are always strings, even if YAML would parse their
// values as numbers.
var planTexts = strings.Fields("name note version filter requires text description from to")

// flagParser converts the value of a command-line flag into a JSON value for a campaign plan.
type flagParser func(text string) (any, error)

// declare adds a flag that sets the plan field at a dotted path such as "limits.running".
func (p *planFlags) declare(f *flagSet, name, path string, parse flagParser, help string) {
	f.Func(name, help, func(text string) error {
		text = strings.TrimSpace(text)
		if text == "" { // typically an unset variable in a script
			return errors.New("the value must not be empty")
		}
		value, err := parse(text)
		if err != nil {
			return err
		}
		return p.set(path, value)
	})
}

// set stores a value in the plan field at a dotted path. It returns an error if the field is already
// set, rather than silently replacing the first value.
func (p *planFlags) set(path string, value any) error {
	if outer, inner, nested := strings.Cut(path, "."); nested {
		path = outer
		value = map[string]any{inner: value}
	}
	had, taken := p.members[path]
	if !taken {
		p.members[path] = value
		return nil
	}
	object, isObject := had.(map[string]any)
	added, addsMembers := value.(map[string]any)
	clashes := !isObject || !addsMembers
	for name := range added {
		clashes = clashes || object[name] != nil
	}
	if clashes {
		return errors.New("this flag conflicts with another flag that sets the same field of the campaign plan")
	}
	mergeMembers(object, added)
	return nil
}

func (p *planFlags) declareChange(f *flagSet) {
	p.declare(f, "firmware", "firmware.name", asText, "install the firmware package with this `NAME`")
	p.declare(f, "version", "firmware.version", asText, "the `VERSION` of the firmware package to install")
	p.declare(f, "url", "firmware.url", asText, "the `URL` of a firmware image that is not in the firmware repository")
	f.StringArrayVar(&p.commands, "command", nil, "send this `COMMAND` to the devices, such as 'write /1/0/1 3600'; may be repeated")
	p.declare(f, "profile", "profile.name", asText, "write the settings of the profile with this `NAME` to the devices")
	p.declare(f, "keep", "profile.keep", asKeepMode, "keep checking the profile's settings afterwards; `MODE` is repair to correct "+
		"values that change, or report to only show them")
}

func (p *planFlags) declareTargets(f *flagSet) {
	p.declare(f, "filter", "targets.filter", asText, "select the devices that match this search `FILTER`, such as 'fw:<4.2'; '*' "+
		"selects all devices")
	f.StringVar(&p.group, "group", "", "select the devices"+groupFlagHelp)
	f.StringArrayVar(&p.devices, "device", nil, "select this `DEVICE`, by endpoint name or ID; may be repeated")
	f.BoolFunc("dynamic", "keep looking for matching devices, and add them to the campaign until it ends", func(text string) error {
		on, err := strconv.ParseBool(text)
		return errors.Join(err, p.set("targets.dynamic", on))
	})
	p.declare(f, "requires", "requires", asText, "skip each device that does not match this search `FILTER` when its turn comes")
}

func (p *planFlags) declareWaves(f *flagSet) {
	p.declare(f, "canary", "canary.devices", asCount, "start with a test group (the canary) of `N` devices; 0 means no canary (default "+
		"1% of the devices, at least 3 and at most 50)")
	p.declare(f, "gate", "canary.gate", asText, "whether the wave after the canary needs your approval or opens automatically: "+
		"`manual|auto` (default manual)")
	p.declare(f, "waves", "waves", asWaves, "the sizes of the waves after the canary, as comma-separated cumulative `PERCENTS` of the "+
		"devices (default 10,50,100)")
	p.declare(f, "soak", "soak", asText, "keep each wave open for at least this `DURATION` before the next wave opens (default 24h)")
	p.declare(f, "watch", "watch", asText, "after a successful change, monitor the device for this `DURATION` and until its next "+
		"check-in (default 1h)")
	p.declare(f, "watch-alarms", "watchAlarms", asText, "the `TYPES` of major and critical alarms that make a monitored device count "+
		"as failed, such as 'c8y_Boot*', '-c8y_TemperatureAlarm' to exclude a type, or none (default all)")
	p.declare(f, "not-before", "start", asText, "do not start before this `TIME`, such as 2027-03-01T20:00+01:00")
}

// declareRules declares the flags for the parts of a campaign plan that can still be changed after the
// campaign has started.
func (p *planFlags) declareRules(f *flagSet) {
	p.declare(f, "name", "name", asText, "the `NAME` of the campaign")
	p.declare(f, "note", "note", asText, "a `TEXT` that describes the purpose of the campaign")
	p.declare(f, "stop-least", "stop.least", asCount, "pause the campaign when `N` devices of a wave, plus the share in "+
		"--stop-percent, have failed or stopped communicating (default 3)")
	p.declare(f, "stop-percent", "stop.percent", asPercent, "the `PERCENT` of a wave's evaluated devices that may fail or stop "+
		"communicating, in addition to --stop-least (default 5)")
	f.BoolFunc("stop-early", "also count failures across waves, and pause when one kind of hardware fails "+
		"(on by default)", func(text string) error {
		on, err := strconv.ParseBool(text)
		return errors.Join(err, p.set("stop.early", on))
	})
	p.declare(f, "starts-per-minute", "limits.startsPerMinute", asCount, "start the change on at most `N` devices per minute (default 60)")
	p.declare(f, "running", "limits.running", asCount, "run at most `N` transfers at the same time (default 500)")
	p.declare(f, "per-cell", "limits.perCell", asCount, "run at most `N` transfers at the same time in one radio cell; 0 means no "+
		"limit (default 5)")
	p.declare(f, "bytes-per-second", "limits.bytesPerSecond", asCount, "send at most `N` bytes of firmware per second (default no limit)")
	p.declare(f, "unheard", "limits.unheard", asCount, "allow at most `N` devices that were told to install and have not communicated "+
		"since (default 50)")
	p.declare(f, "window", "window", asWindow, "the maintenance window: install only during these `HOURS` in the device's local time, "+
		"such as 01:00-04:00; off allows any time")
	p.declare(f, "zone", "window.zone", asText, "the time `ZONE` of the maintenance window for devices that do not report a time zone "+
		"(default UTC)")
	p.declare(f, "covers", "window.covers", asText, "whether only installations, or downloads as well, must wait for the maintenance "+
		"window: `install|all` (default install)")
	p.declare(f, "end", "end", asText, "end the campaign at this `TIME` (default 90 days after the start)")
}

func asText(text string) (any, error) { return text, nil }

func asCount(text string) (any, error) {
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		return nil, errors.New("the value must be a whole number, 0 or greater")
	}
	return n, nil
}

func asPercent(text string) (any, error) {
	share, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(text, "%")), 64)
	if inRange := share >= 0 && share <= 100; err != nil || !inRange {
		return nil, fmt.Errorf("%q is not a percentage from 0 to 100", text)
	}
	return share, nil
}

func asWaves(text string) (any, error) {
	var waves []any
	for item := range strings.SplitSeq(text, ",") {
		share, err := asPercent(strings.TrimSpace(item))
		if err != nil {
			return nil, fmt.Errorf("%w; to define waves with search filters, use a plan file", err)
		}
		waves = append(waves, map[string]any{"percent": share})
	}
	return waves, nil
}

func asKeepMode(text string) (any, error) {
	mode, known := map[string]any{"repair": true, "true": true, "report": "report", "false": false}[text]
	if !known {
		return nil, errors.New("the mode must be repair or report")
	}
	return mode, nil
}

func asWindow(text string) (any, error) {
	if text == "off" {
		return nil, nil
	}
	from, to, found := strings.Cut(strings.Replace(text, "–", "-", 1), "-")
	if !found {
		return nil, errors.New("the window must be a time range such as 01:00-04:00, or off")
	}
	return map[string]any{"from": strings.TrimSpace(from), "to": strings.TrimSpace(to)}, nil
}

// merged returns the campaign plan from a JSON or YAML file, overridden by the fields that flags have
// set. The slice files holds at most one file name.
func (p *planFlags) merged(inv *invocation, files []string) (map[string]any, error) {
	var inFile map[string]any
	for _, name := range files {
		text, err := inv.read(name)
		if err != nil {
			return nil, err
		}
		if inFile, err = yamlfile.ReadObject(text, planTexts...); err != nil {
			return nil, fmt.Errorf("cannot read the campaign plan from %s: %w", shown(name), err)
		}
	}
	if err := p.lookUpTargets(inv); err != nil {
		return nil, err
	}
	if p.commands != nil {
		p.members["operationPrototype"] = map[string]any{"c8y_Command": platform.Command{Text: strings.Join(p.commands, "\n")}}
	}
	return mergeMembers(inFile, p.members), nil
}

// lookUpTargets resolves the names given by --group and --device to IDs, and stores the IDs in the campaign
// plan as the devices and groups to roll out to.
func (p *planFlags) lookUpTargets(inv *invocation) error {
	if p.group != "" {
		group, err := inv.findGroup(p.group)
		if err == nil {
			err = p.set("targets.groupId", group.ID)
		}
		if err != nil {
			return err
		}
	}
	found, err := inv.findDeviceIDs(p.devices)
	if found == nil {
		return err
	}
	return p.set("targets.deviceIds", found)
}

// mergeMembers merges two decoded JSON objects, and returns the result. The fields of the second object are
// copied into the first, which may be nil. Nested objects that exist in both are merged recursively.
func mergeMembers(base, over map[string]any) map[string]any {
	if base == nil {
		base = map[string]any{}
	}
	for name, value := range over {
		if inner, isObject := value.(map[string]any); isObject {
			present, _ := base[name].(map[string]any)
			value = mergeMembers(present, inner)
		}
		base[name] = value
	}
	return base
}
