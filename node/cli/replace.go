package cli

import (
	"context"
	"net/http"
	"strings"
	"time"

	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// replaceCommand holds the flags of the commands that replace a device.
type replaceCommand struct {
	*invocation
	at, zone string
	isNew    bool
	request  replacement.Request
}

// replaceVerbs returns the subcommands of `dormouse devices` that replace a device, and undo that.
func replaceVerbs(inv *invocation) []command {
	c := &replaceCommand{invocation: inv}
	return []command{
		{Use: "replace OLD NEW", Short: "put a new device in the place of an old one", Run: c.replace, Once: "at zone old-reading new-reading series",
			Long: "Add the new device first. It gets the old device's display name, groups, attributes, position and kept profile, " +
				"and its type and alarm thresholds unless it has its own. The rules, reports and subscriptions that name the old device also apply to it. " +
				"The old device is suspended, its operations are cancelled and its alarms are cleared, but it keeps its history. " +
				"In consumption, each device counts only for its time in service. The command asks first if the new device has " +
				"details or readings of its own that would be overwritten or no longer count. If the command is interrupted, repeat it.",
			Flags: func(f *flagSet) {
				f.StringVar(&c.at, "at", "", "the `TIME` at which the devices were exchanged, such as 2026-10-14T10:30; the default is now")
				f.StringVar(&c.zone, "zone", "", "the time `ZONE` of --at, such as Europe/Berlin; the default is this computer's zone")
				f.StringVar((*string)(&c.request.OldReading), "old-reading", "", "the `TOTAL` on the old meter's dial at the exchange, in the unit of its readings")
				f.StringVar((*string)(&c.request.NewReading), "new-reading", "", "the `TOTAL` on the new meter's dial at the exchange")
				f.StringVar(&c.request.Series, "series", "", "the `SERIES` of these readings, such as Water.total, if the old meter has several")
			}},
		{Use: "undo-replace DEVICE", Short: "undo a replacement, and return the old device to service", Run: c.undo,
			Long: "DEVICE is the old device. The new device loses what the replacement gave it, except for what you have changed " +
				"since. Cancelled operations stay cancelled. If the command is interrupted, repeat it.",
			Flags: func(f *flagSet) {
				f.BoolVar(&c.isNew, "new", false, "DEVICE is the new device, for example because the old one has been deleted")
			}},
	}
}

func replacementAddress(id ids.Object) string {
	return platform.DeviceAddress(id.String(), replacement.Resource)
}

// parseTime returns the values of --at and --zone. The time is zero if it is not specified.
func (c *replaceCommand) parseTime() (at time.Time, zone *time.Location, err error) {
	zone, err = parseZoneFlag(c.zone)
	if err == nil && c.flags.Changed("at") {
		at, err = parseTimeFlag("at", c.at, zone)
	}
	return at, zone, err
}

// parseZoneFlag returns the zone that --zone names, or this computer's zone if the name is empty.
func parseZoneFlag(name string) (*time.Location, error) {
	if name == "" {
		return time.Local, nil
	}
	zone, err := api.LoadZone(name)
	if err != nil {
		return nil, wrong("--zone %q is not a valid time zone: specify a zone such as Europe/Berlin, UTC or +05:45", name)
	}
	return zone, nil
}

// parseTimeFlag parses the value of a flag as a time. The zone applies unless the value has an offset, which a time needs
// if it occurs twice or never in that zone.
func parseTimeFlag(flag, value string, zone *time.Location) (time.Time, error) {
	at, err := platform.ParseTimeIn(strings.Replace(value, " ", "T", 1), zone)
	if err != nil || at.IsZero() {
		return at, wrong("--%s %q is not valid: specify a time such as 2026-10-14T10:30 or 2026-10-14T08:30:00Z", flag, value)
	}
	err = api.CheckLocalTime(value, zone)
	if err != nil {
		return at, wrong("--%s %v", flag, err)
	}
	return at, nil
}

func (c *replaceCommand) replace() error {
	at, zone, err := c.parseTime()
	if err != nil {
		return err
	}
	err = c.request.NormalizeReadings()
	if err != nil {
		return wrong("%v", err)
	}
	old, err := c.findDevice(c.arguments[0])
	if err != nil {
		return err
	}
	successor, err := c.findDevice(c.arguments[1])
	if err != nil {
		return err
	}
	c.request.Device = successor.endpoint
	c.request.At = at
	done := replacement.View{ReplacedBy: new(replacement.Other)}
	err = c.ask(http.MethodPut, replacementAddress(old.id), c.request, &done)
	if err != nil {
		return err
	}
	for _, sentence := range done.Followed {
		_ = c.say("%s", jsontext.EscapeControls(sentence))
	}
	c.printWarnings(done.Warnings)
	return c.say("%[1]s has replaced %[2]s as of %[3]s. %[2]s is suspended, and keeps its history.",
		shown(successor.endpoint), shown(old.endpoint), done.ReplacedBy.At.In(zone).Format(time.RFC3339))
}

func (c *replaceCommand) undo() error {
	device, err := c.findDevice(c.arguments[0])
	if err != nil {
		return err
	}
	var was replacement.View
	address := replacementAddress(device.id)
	name := shown(device.endpoint)
	switch err := c.ask(http.MethodGet, address, nil, &was); {
	case err != nil:
		return err
	case c.isNew && was.Replaces == nil:
		return c.say("%s replaces no device, so nothing was changed. To finish an interrupted undo, name the old device.", name)
	case c.isNew:
		address += "?new=true"
	case was.ReplacedBy == nil && was.Replaces != nil:
		return c.say("%s is not replaced, so nothing was changed. To undo the replacement in which it is the new device, add --new.", name)
	case was.ReplacedBy == nil:
		return c.say("%s is not replaced, so nothing was changed.", name)
	}
	plan := api.ConfigPlan{Undo: device.id}
	if !c.isNew {
		plan.Undo, _ = ids.ParseObject(was.ReplacedBy.ID) // 0 if the new device is gone
	}
	warnings := plan.Preview(context.Background(), c.api.client())
	if err := c.ask(http.MethodDelete, address, nil, nil); err != nil {
		return err
	}
	c.printWarnings(warnings)
	return c.say("The replacement is undone. Cancelled operations stay cancelled.")
}
