package rollout

import (
	"encoding/json"
	"strings"
	"time"
	"unicode/utf8"

	"dormouse/actors/campaign"
	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Kind returns the kind of change that the plan makes: firmware, a profile or a command. An operation
// prototype that consists of a single firmware or software update counts as firmware.
func (p *Plan) Kind() campaign.Kind {
	switch {
	case p.Profile != nil:
		return campaign.Profile
	case p.FirmwareUpdate() != nil:
		return campaign.Firmware
	}
	return campaign.Command
}

// FirmwareUpdate returns the firmware update that the plan sends to each device, or nil if the plan
// makes another kind of change.
func (p *Plan) FirmwareUpdate() *platform.FirmwareUpdate {
	if f := p.Firmware; f != nil {
		return &platform.FirmwareUpdate{Name: f.Name, Version: f.Version, URL: f.URL}
	}
	if p.Prototype == nil {
		return nil
	}
	n, lines, _ := parsePrototype(p.Prototype) // ParsePlan has validated the prototype
	if len(lines) != 1 || lines[0].Firmware == nil {
		return nil
	}
	lines[0].Firmware.VersionResource = platform.VersionResourceOf(n.Fragments)
	return lines[0].Firmware
}

// SoftwareUpdate returns the list of components and packages that the plan installs on each device, or
// nil if the plan is not a software update.
func (p *Plan) SoftwareUpdate() *platform.SoftwareUpdate {
	if p.Prototype == nil {
		return nil
	}
	if _, lines, _ := parsePrototype(p.Prototype); len(lines) == 1 { // ParsePlan has validated the prototype
		return lines[0].Software
	}
	return nil
}

// parsePrototype parses the JSON template from which a campaign creates each device's operation. It returns
// the operation and the command lines that an LwM2M device would receive. Redacted secrets are accepted,
// because a client may send back a template exactly as the API displayed it.
func parsePrototype(raw json.RawMessage) (n platform.NewOperation, lines []command.Line, err error) {
	n, err = platform.ParsePrototype(raw)
	if err == nil {
		n, err = n.ForLwM2M()
	}
	if err == nil {
		lines, err = command.ParseBlanked(n.Text)
	}
	return n, lines, err
}

// Commands returns the command text that the plan sends to each device, or "" if the plan has no
// operation prototype.
func (p *Plan) Commands() string {
	if p.Prototype == nil {
		return ""
	}
	n, _, _ := parsePrototype(p.Prototype) // ParsePlan has validated the prototype
	return n.Text
}

// Operation returns the JSON prototype from which each device's operation is created. It returns nil if
// the plan applies a profile.
func (p *Plan) Operation() json.RawMessage {
	if p.Firmware != nil {
		return platform.Fragments{{Name: platform.FirmwareFragment, Raw: p.FirmwareUpdate().JSON()}}.Append(nil)
	}
	return p.Prototype
}

// defaultName derives a campaign name from the change that the plan makes. The name never includes
// command text, which may contain secrets.
func (p *Plan) defaultName() string {
	name := "Command"
	if list := p.SoftwareUpdate(); list != nil {
		name = "Software " + list.String()
	} else if u := p.FirmwareUpdate(); u != nil {
		name = strings.Join(strings.Fields("Firmware "+u.Name+" "+u.Version), " ")
	} else if p.Profile != nil {
		name = "Profile " + p.Profile.Name
	}
	if utf8.RuneCountInString(name) > MaxName {
		name = strings.TrimSpace(string([]rune(name)[:MaxName]))
	}
	return name
}

// Selection converts the plan's targets to the device selection of a bulk operation.
func (p *Plan) Selection() platform.BulkSelection {
	t := &p.Targets
	return platform.BulkSelection{
		Filter: t.Filter, Group: ids.Object(t.Group), Devices: objectIDs(t.Devices), FailedParent: t.FailedParent, IncludeUnknown: p.IncludeUnknown,
	}
}

// Terms returns the campaign settings that each participating device's state machine needs. The arguments id
// and started are the campaign's ID and start time.
func (p *Plan) Terms(id int64, started time.Time) campaign.Terms {
	t := campaign.Terms{
		Campaign: id, Kind: p.Kind(), Started: started,
		Watch: time.Duration(p.Watch), WatchAlarms: p.WatchAlarms, SilentAfter: time.Duration(p.SilentAfter), FailAfter: time.Duration(p.FailAfter),
	}
	for i := range p.Retries {
		t.RetryAfter = append(t.RetryAfter, time.Duration(p.RetryAfter[min(i, len(p.RetryAfter)-1)]))
	}
	if k := p.Profile; k != nil {
		t.Revision = k.Revision
		t.Keep = k.Keep != WriteOnce
		t.ReportOnly = k.Keep == KeepReported
	}
	return t
}

// NeedsChange returns a function that reports whether the campaign still has to change the device that f describes. The
// result is false only if the plan is a plain firmware update and the device already has that version. For other plans it
// is true, because f does not show whether the device already has the change.
func (p *Plan) NeedsChange() func(f *Facts) bool {
	u := p.FirmwareUpdate()
	isAlways := u == nil || u.Force || u.VersionResource != "" || u.Version == "" || p.SoftwareUpdate() != nil
	return func(f *Facts) bool { return isAlways || u.Version != f.Firmware }
}
