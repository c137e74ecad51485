package view

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/service/campaigns/rollout"
)

// DescribePlanChange says what a plan does to its devices.
func DescribePlanChange(p *rollout.Plan) string {
	switch {
	case p.Firmware != nil:
		return strings.Join(strings.Fields("firmware "+p.Firmware.Name+" "+p.Firmware.Version), " ")
	case p.Profile != nil:
		return "profile “" + p.Profile.Name + "”" +
			[...]string{"", ", to be kept", ", only to report drift"}[p.Profile.Keep]
	}
	summary := human.Clip((&platform.BulkOperation{Prototype: p.Prototype}).Summary(), 200)
	if p.Kind() == campaign.Firmware {
		return summary
	}
	return "command “" + summary + "”"
}

// DescribeTargets says how the devices of a campaign are selected. It identifies groups by their IDs.
func DescribeTargets(t *rollout.Targets) string {
	switch {
	case t.FailedParent != 0:
		return fmt.Sprint("the devices that failed in campaign or bulk operation ", t.FailedParent)
	case t.Group != 0:
		return "the group " + t.Group.String()
	}
	return cmp.Or(t.Filter, "individually selected devices")
}

// DescribeWatch says how a plan monitors each device after the change.
func DescribeWatch(p *rollout.Plan) string {
	if p.Watch == 0 {
		return "Devices are not monitored after the change."
	}
	return "Each device is monitored for " + human.Duration(time.Duration(p.Watch)) + " after the change. " +
		p.WatchAlarms.Sentence()
}

// DescribeStopRule says when a campaign with this plan pauses automatically.
func DescribeStopRule(p *rollout.Plan) string {
	text := fmt.Sprintf("The campaign pauses when a wave has %s, plus %v %% of the devices that have a result. "+
		"It also pauses when all devices in a wave have failed or are silent.",
		human.Count(p.Stop.Least, "failed or silent device"), p.Stop.Percent)
	if p.Stop.Early {
		text += " It pauses early if all waves combined reach that limit, " +
			"or if the change fails on one kind of hardware."
	}
	return text
}

// DescribeLimits says how a plan limits the speed of its campaign.
func DescribeLimits(p *rollout.Plan) string {
	l := &p.Limits
	text := "At most " + human.Count(l.StartsPerMinute, "start") + " per minute, " +
		human.Count(l.Running, "transfer") + " at once"
	if l.PerCell > 0 {
		text += fmt.Sprintf(", %d per radio cell", l.PerCell)
	}
	if l.BytesPerSecond > 0 {
		text += ", " + human.Bytes(l.BytesPerSecond) + " per second"
	}
	return text + ", and " + human.Count(l.Unheard, "device") + " with an unconfirmed installation."
}

// DescribeWindow says at which time of day a plan may change devices.
func DescribeWindow(p *rollout.Plan) string {
	w := p.Window
	if w == nil {
		return "At any time of day."
	}
	what := "Installs"
	if w.Covers == rollout.CoversAll {
		what = "Downloads and installs"
	}
	return fmt.Sprintf("%s from %s to %s in each device's time zone, or in %s if the device reports no zone.", what,
		w.From, w.To, w.Zone)
}

// DescribeSuccess qualifies the success of a device that needed no change or is still being monitored. It returns ""
// for any other device.
func DescribeSuccess(d *rollout.Device) string {
	switch {
	case d.Already:
		return "The device needed no change."
	case d.Watched:
		return "The device is in its monitoring period, and can still be counted as failed."
	}
	return ""
}

// TraitLabels holds two labels for each trait that devices can share, by the trait's search keyword. Title is
// for use in a heading, and Name goes before the trait's value.
var TraitLabels = map[string]struct{ Title, Name string }{
	"cell": {"in one radio cell", "Cell"}, "fw": {"with the same firmware", "Firmware"},
	"hw": {"with the same hardware", "Hardware"}, "type": {"of the same type", "Type"},
	"group": {"in one group", "Group"}, "node": {"on the same node", "Node"},
}

// TraitName returns a text such as "hardware C".
func TraitName(s *rollout.Shared) string {
	if s.Word == "hwrev" {
		return "hardware revision " + s.Value
	}
	return strings.ToLower(cmp.Or(TraitLabels[s.Word].Name, s.Word)) + " " + s.Value
}

// DescribeShared says how many of the devices with a failure cause have the shared trait. It returns "" if
// they share no trait.
func DescribeShared(cause *rollout.CauseCount) string {
	s := cause.Shared
	switch {
	case s == nil:
		return ""
	case s.Of < cause.Count:
		return fmt.Sprintf("%d of %d sampled devices have %s.", s.Count, s.Of, TraitName(s))
	case s.Count == s.Of:
		return fmt.Sprintf("All %d have %s.", s.Count, TraitName(s))
	}
	return fmt.Sprintf("%d of these devices have %s.", s.Count, TraitName(s))
}
