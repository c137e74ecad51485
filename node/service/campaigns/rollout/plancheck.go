package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"dormouse/actors/campaign"
	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// check validates the whole plan and returns the first error that it finds.
func (p *Plan) check() error {
	if err := p.checkTexts(); err != nil {
		return err
	}
	if err := p.checkChange(); err != nil {
		return err
	}
	if err := p.Targets.check(); err != nil {
		return err
	}
	if err := checkFilter("requires", p.Requires); err != nil {
		return err
	}
	if err := p.Canary.check(); err != nil {
		return err
	}
	if err := p.checkWaves(); err != nil {
		return err
	}
	if err := p.checkWaits(); err != nil {
		return err
	}
	if err := p.checkAlarms(); err != nil {
		return err
	}
	return p.checkRules()
}

func checkRange[T int | int64 | float64 | Duration](member string, value, least, most T) error {
	if value < least || value > most {
		return invalid(member, "must be from %v to %v, but is %v", least, most, value)
	}
	return nil
}

func checkChoice[T ~string](member string, value, first, second T) error {
	if value != first && value != second {
		return invalid(member, "must be %q or %q, but is %.40q", first, second, value)
	}
	return nil
}

func countTrue(all ...bool) int {
	return len(slices.DeleteFunc(all, func(b bool) bool { return !b }))
}

func (p *Plan) checkTexts() error {
	switch {
	case utf8.RuneCountInString(p.Name) > MaxName || strings.ContainsFunc(p.Name, unicode.IsControl):
		return invalid("name", "must be a single line of at most %d characters", MaxName)
	case len(p.Note) > platform.MaxBulkNote:
		return invalid("note", "must not be longer than %d bytes", platform.MaxBulkNote)
	}
	return nil
}

// checkChange verifies that the plan specifies exactly one valid change: firmware, a profile or an
// operation prototype.
func (p *Plan) checkChange() error {
	switch {
	case countTrue(p.Firmware != nil, p.Profile != nil, p.Prototype != nil) != 1:
		return api.Refuse(api.ErrUnprocessable, "Specify the campaign's change with exactly one of the fields \"firmware\", \"profile\" and \"operationPrototype\".")
	case p.Prototype != nil:
		return p.checkPrototype()
	case p.Profile != nil && (p.Profile.Name == "" || strings.ContainsFunc(p.Profile.Name, unicode.IsControl)):
		return invalid("profile.name", "must be the name of a profile")
	case p.Profile != nil:
		return nil
	case p.Firmware.Version == "":
		return invalid("firmware.version", "is required, because the campaign uses the version to recognize devices that already have the firmware")
	}
	if err := p.FirmwareUpdate().Check(); err != nil {
		return invalid("firmware", "%v", err)
	}
	return nil
}

func (p *Plan) checkPrototype() error {
	const member = "operationPrototype"
	if len(p.Prototype) > platform.MaxBulkPrototype {
		return invalid(member, "must not be larger than %d bytes", platform.MaxBulkPrototype)
	}
	n, lines, err := parsePrototype(p.Prototype)
	switch {
	case err != nil:
		return invalid(member, "%s", api.SentenceOf(err))
	case n.Fragments.Get(platform.ExpiresAtFragment) != nil:
		return invalid(member, "must not have %s; use a bulk operation for commands that expire", platform.ExpiresAtFragment)
	case n.Fragments.Wakes():
		return invalid(member, "must not have %s; use a bulk operation to wake devices", platform.WakeFragment)
	case (p.Targets.Filter != "" || p.Targets.Group != 0) && platform.PrototypeNamesDevice(p.Prototype):
		return invalid(member, "must not have a %s, because the field %q selects the devices", platform.Field("deviceId"), platform.Field("targets"))
	case len(lines) > 1 && slices.ContainsFunc(lines, func(l command.Line) bool { return l.Firmware != nil }):
		return invalid(member, "%s and %s cannot be combined with other commands; create a separate campaign for each update", command.FirmwareUpdate, command.SoftwareUpdate)
	}
	return nil
}

func (t *Targets) check() error {
	switch {
	case countTrue(t.Filter != "", t.Group != 0, len(t.Devices) > 0, t.FailedParent != 0) != 1:
		return invalid("targets", "must specify the devices with exactly one of %s, %s, %s and filter (use the filter %q for all devices)", platform.Field("groupId"), platform.Field("failedParentId"), platform.Field("deviceIds"), platform.AllDevices)
	case t.Dynamic && t.Filter == "" && t.Group == 0:
		return invalid("targets.dynamic", "requires a filter or a %s, because other targets cannot gain new devices", platform.Field("groupId"))
	case !t.Dynamic && t.Every != 0:
		return invalid("targets.every", `is allowed only together with "dynamic":true`)
	case t.Dynamic && t.Every < Duration(time.Second):
		return invalid("targets.every", "must be at least 1s, but is %s", t.Every)
	}
	return checkFilter("targets.filter", t.Filter)
}

func (c *Canary) check() error {
	if c.Devices != nil {
		if err := checkRange("canary.devices", *c.Devices, 0, MaxCanary); err != nil {
			return err
		}
	}
	return checkChoice("canary.gate", c.Gate, Manual, Auto)
}

// checkWaves verifies that each wave has either a filter or a percentage, that the cumulative
// percentages increase, and that no wave follows the wave of 100 percent.
func (p *Plan) checkWaves() error {
	if len(p.Waves) > MaxWaves+1 {
		return invalid("waves", "must not have more than %d waves before the final wave of 100 percent", MaxWaves)
	}
	share := 0.0
	for i, w := range p.Waves {
		member := fmt.Sprintf("waves[%d]", i)
		switch {
		case share == 100:
			return invalid(member, "must not follow the wave of 100 percent, because no devices are left after that wave")
		case (w.Filter == "") == (w.Percent == 0):
			return invalid(member, "must have either a filter or a percent above 0, but not both")
		case w.Percent < 0 || w.Percent > 100:
			return invalid(member+".percent", "must be greater than 0 and at most 100, but is %v", w.Percent)
		case w.Filter == "" && w.Percent <= share:
			return invalid(member+".percent", "%v must be greater than the preceding %v, because percentages are cumulative, as in 10, 50, 100", w.Percent, share)
		}
		share = max(share, w.Percent)
		filterErr := checkFilter(member+".filter", w.Filter)
		gateErr := checkChoice(member+".gate", cmp.Or(w.Gate, Auto), Manual, Auto)
		if err := cmp.Or(filterErr, gateErr); err != nil {
			return err
		}
	}
	return nil
}

func (p *Plan) checkWaits() error {
	switch {
	case p.SilentAfter == 0:
		return invalid("silentAfter", "must be greater than 0s, or every device would count as unresponsive as soon as it is told to install")
	case p.FailAfter < p.SilentAfter:
		return invalid("failAfter", "%s must not be shorter than %s, which is %s", p.FailAfter, platform.Field("silentAfter"), p.SilentAfter)
	case len(p.RetryAfter) > MaxRetries:
		return invalid("retryAfter", "must not have more than %d durations", MaxRetries)
	case p.Retries > 0 && len(p.RetryAfter) == 0:
		return invalid("retryAfter", `must have at least one duration, unless you set "retries":0`)
	}
	return checkRange("retries", p.Retries, 0, MaxRetries)
}

// checkAlarms validates the plan's watchAlarms field, which lists the alarm types that the campaign monitors.
// It rejects words such as "all" or "critical", because they would be matched literally as alarm types, which
// the user does not intend.
func (p *Plan) checkAlarms() error {
	const member = "watchAlarms"
	if len(p.WatchAlarms) > MaxWatchAlarms {
		return invalid(member, "must not be longer than %d bytes", MaxWatchAlarms)
	}
	only, except := p.WatchAlarms.Words()
	for _, word := range append(only, except...) {
		isKeyword := slices.Contains(strings.Fields("all any none no off critical major minor warning"), strings.ToLower(word))
		if word == "" || word[0] == '!' || strings.Contains(strings.TrimSuffix(word, "*"), "*") || isKeyword && p.WatchAlarms != campaign.NoAlarms {
			return invalid(member, "%.40q is not a valid alarm type. List types such as c8y_Boot* or -c8y_TemperatureAlarm, "+
				"leave the field empty for all alarms, or specify only %q to ignore alarms", word, campaign.NoAlarms)
		}
	}
	return nil
}

func (p *Plan) checkRules() error {
	if !p.End.IsZero() && !p.End.After(p.Start) {
		return invalid("end", "must be later than the start time")
	}
	if err := checkRange("stop.percent", p.Stop.Percent, 0, 100); err != nil {
		return err
	}
	if err := checkRange("stop.least", p.Stop.Least, 1, MaxLimit); err != nil {
		return err
	}
	if err := checkRange("limits.startsPerMinute", p.Limits.StartsPerMinute, 1, MaxLimit); err != nil {
		return err
	}
	if err := checkRange("limits.running", p.Limits.Running, 1, MaxLimit); err != nil {
		return err
	}
	if err := checkRange("limits.perCell", p.Limits.PerCell, 0, MaxLimit); err != nil {
		return err
	}
	if err := checkRange("limits.bytesPerSecond", p.Limits.BytesPerSecond, 0, MaxBytesPerSecond); err != nil {
		return err
	}
	if err := checkRange("limits.unheard", p.Limits.Unheard, 1, MaxLimit); err != nil {
		return err
	}
	return p.Window.check()
}
