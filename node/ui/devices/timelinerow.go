package devices

import (
	"cmp"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// timelineRow is an entry or a gap of a timeline as the page shows it.
type timelineRow struct {
	Time, Until string
	Look        web.Look
	Text        string
	Address     string // of the page with the details, or ""
}

// timelineLooks holds the look of each kind of entry, and of each topic. A topic takes precedence.
var timelineLooks = map[string]web.Look{
	platform.TimelineHeard:        {Icon: "s-awake", Kind: "ok", Word: "Heard"},
	platform.TimelineSilence:      {Icon: "s-late", Kind: "late", Word: "Silence"},
	platform.TimelineRegister:     {Icon: "in", Word: "Register"},
	platform.TimelineRegistration: {Icon: "devices", Word: "Registration"},
	platform.TimelineBootstrap:    {Icon: "settings", Word: "Bootstrap"},
	platform.TimelineHandshake:    {Icon: "link", Word: "Handshake"},
	platform.TimelineRejection:    {Icon: "s-failed", Kind: "bad", Word: "Rejection"},
	platform.TimelineUnanswered:   {Icon: "s-unknown", Kind: "late", Word: "No response"},
	platform.TimelineSuspension:   {Icon: "s-held", Kind: "idle", Word: "Suspension"},
	platform.TimelineCommand:      {Icon: "shell", Word: "Command"},
	platform.TimelineFirmware:     {Icon: "firmware", Word: "Firmware update"},
	platform.TimelineAlarm:        {Icon: "alarm", Kind: "late", Word: "Alarm"},
	platform.TimelineChange:       {Icon: "write", Word: "Change"},
	platform.TimelineOutage:       {Icon: "cluster", Kind: "bad", Word: "Outage of the server"},

	platform.TopicSuspended: {Icon: "s-held", Kind: "idle", Word: "Suspended"},
	platform.TopicResumed:   {Icon: "run", Kind: "ok", Word: "Resumed"},
	platform.TopicKey:       {Icon: "lock", Word: "Change of the key"},
}

func newTimelineRow(v *web.Visit, device string, e *platform.TimelineEntry) timelineRow {
	row := timelineRow{
		Time: v.Clock.Stamp(e.Time.Time), Look: cmp.Or(timelineLooks[e.Topic], timelineLooks[e.Kind]),
		Text: v.Clock.LocalTimes(timelineText(e)),
	}
	if !e.Until.IsZero() && v.Clock.Stamp(e.Until.Time) != row.Time {
		row.Until = v.Clock.Stamp(e.Until.Time)
	}
	switch e.Kind {
	case platform.TimelineCommand, platform.TimelineFirmware:
		row.Address = web.Root + "operations/" + e.ID
	case platform.TimelineAlarm:
		row.Address = web.DeviceURL(device, "alarms")
	}
	return row
}

// securityLabels names the objects into which the API nests the fields of web.RegistrationLabels.
var securityLabels = map[string]string{"serverSecurity": "Security", "bootstrapSecurity": "Security of the bootstrap"}

// timelineText returns the text of an entry with the pages' advice, and with their names for its alarm type or its fields.
func timelineText(e *platform.TimelineEntry) string {
	advice := fleetview.RejectionAdvice[e.Cause]
	message := platform.Message{Text: e.Text, Mentions: []platform.Mention{{Field: cmp.Or(e.Type, e.Fields), Offset: e.Offset}}}
	switch {
	case advice != "" && e.Count > 1:
		return "The server rejected the device " + words.Number(int64(e.Count)) + " times. " + advice
	case advice != "":
		return "The server rejected the device. " + advice
	case e.Type != "":
		return message.Reword(alarmName)
	case e.Fields != "":
		return message.Reword(fieldLabels)
	}
	return e.Text
}

func fieldLabels(fields string) string {
	var labels []string
	for field := range strings.SplitSeq(fields, ", ") {
		labels = append(labels, cmp.Or(web.RegistrationLabels[field], securityLabels[field], words.TypeName(field)))
	}
	return strings.Join(labels, ", ")
}

// alarmName returns the words that follow "the alarm" for a type, or "" if the pages have no name for it.
func alarmName(alarmType string) string {
	rule, _ := fleetview.RuleOfAlarm(alarmType)
	switch name := fleetview.AlarmTypeName(alarmType); {
	case rule != "":
		return "of the rule “" + rule + "”"
	case name != alarmType:
		return "“" + name + "”"
	}
	return ""
}

// auditDelay is how far the time of an audit entry may be from that of the suspension which it records.
const auditDelay = 10 * time.Second

// isShownAsChanges reports whether e counts suspensions or resumptions that all have their own entries among the users'
// changes. The page shows only those entries, because they also name the user.
func isShownAsChanges(e *platform.TimelineEntry, all []platform.TimelineEntry) bool {
	if e.Kind != platform.TimelineSuspension {
		return false
	}
	first := e.Time.Add(-auditDelay)
	last := cmp.Or(e.Until, e.Time).Add(auditDelay)
	var changes uint64
	for _, other := range all {
		if other.Kind == platform.TimelineChange && other.Topic == e.Topic && other.Time.After(first) && other.Time.Before(last) {
			changes++
		}
	}
	return e.Topic != "" && changes >= max(e.Count, 1)
}
