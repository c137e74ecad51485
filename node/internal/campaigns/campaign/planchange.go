package campaign

import (
	"encoding/json"
	"strings"
	"time"
	"unicode/utf8"

	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/participant"
)

// Kind says what the plan changes. A prototype that is one update of firmware or software is Firmware.
func (p *Plan) Kind() participant.Kind {
	switch {
	case p.Profile != nil:
		return participant.Profile
	case p.FirmwareUpdate() != nil:
		return participant.Firmware
	}
	return participant.Command
}

// FirmwareUpdate returns the update that devices get, or nil if the plan is of another kind.
func (p *Plan) FirmwareUpdate() *platform.FirmwareUpdate {
	if f := p.Firmware; f != nil {
		return &platform.FirmwareUpdate{Name: f.Name, Version: f.Version, URL: f.URL}
	}
	if p.Prototype == nil {
		return nil
	}
	n, lines, _ := parsePrototype(p.Prototype) // ParsePlan has checked it
	if len(lines) != 1 || lines[0].Firmware == nil {
		return nil
	}
	lines[0].Firmware.VersionResource = platform.VersionResourceOf(n.Fragments)
	return lines[0].Firmware
}

// SoftwareUpdate returns the list of components and packages that devices get, or nil.
func (p *Plan) SoftwareUpdate() *platform.SoftwareUpdate {
	if p.Prototype == nil {
		return nil
	}
	if _, lines, _ := parsePrototype(p.Prototype); len(lines) == 1 { // ParsePlan has checked it
		return lines[0].Software
	}
	return nil
}

// parsePrototype returns an operation, and the lines that an LwM2M device gets for it. It takes
// blanks in the place of secrets, because a client may send back what it was shown.
func parsePrototype(raw json.RawMessage) (n platform.NewOperation, lines []command.Line, err error) {
	if n, err = platform.ParsePrototype(raw); err == nil {
		n, err = n.ForLwM2M()
	}
	if err == nil {
		lines, err = command.ParseBlanked(n.Text)
	}
	return n, lines, err
}

// Commands returns the lines that each device gets, or "" if the plan has no prototype.
func (p *Plan) Commands() string {
	if p.Prototype == nil {
		return ""
	}
	n, _, _ := parsePrototype(p.Prototype) // ParsePlan has checked it
	return n.Text
}

// Operation returns the prototype of each device's operation, or nil for a profile.
func (p *Plan) Operation() json.RawMessage {
	if p.Firmware != nil {
		return platform.Fragments{{Name: platform.FirmwareFragment, Raw: p.FirmwareUpdate().JSON()}}.Append(nil)
	}
	return p.Prototype
}

// defaultName names a campaign by its change. It has no text of a command, which may hold secrets.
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

// Selection names the targets as a bulk operation does.
func (p *Plan) Selection() platform.BulkSelection {
	t := &p.Targets
	return platform.BulkSelection{Filter: t.Filter, Group: ids.Object(t.Group), Devices: objectIDs(t.Devices), FailedParent: t.FailedParent}
}

// Terms returns what endpoints must know of the campaign with this ID.
func (p *Plan) Terms(id int64, started time.Time) participant.Terms {
	t := participant.Terms{
		Campaign: id, Kind: p.Kind(), Started: started,
		Watch: time.Duration(p.Watch), WatchAlarms: p.WatchAlarms, SilentAfter: time.Duration(p.SilentAfter), FailAfter: time.Duration(p.FailAfter),
	}
	for i := range p.Retries {
		t.RetryAfter = append(t.RetryAfter, time.Duration(p.RetryAfter[min(i, len(p.RetryAfter)-1)]))
	}
	if k := p.Profile; k != nil {
		t.Revision, t.Keep, t.ReportOnly = k.Revision, k.Keep != WriteOnce, k.Keep == KeepReported
	}
	return t
}

// NeedsChange reports that the device does not have the change, as far as its facts tell. They
// tell only the version of its firmware.
func (p *Plan) NeedsChange(f *Facts) bool {
	u := p.FirmwareUpdate()
	return u == nil || u.Force || u.VersionResource != "" || u.Version == "" || u.Version != f.Firmware || p.SoftwareUpdate() != nil
}
