package platform

// DeviceTimeline is the API's description of what happened to a device during a range of time.
type DeviceTimeline struct {
	From    Timestamp       `json:"dateFrom"`
	To      Timestamp       `json:"dateTo"`
	Entries []TimelineEntry `json:"entries"` // oldest first
	Gaps    []TimelineGap   `json:"gaps"`    // empty if the timeline is complete
}

// TimelineEntry is one thing that happened to a device, or a count of its repetitions on one day.
type TimelineEntry struct {
	Time  Timestamp `json:"time"`
	Until Timestamp `json:"until,omitzero"` // the end of a period, or the time of the last repetition
	Kind  string    `json:"kind"`           // one of TimelineKinds
	Text  string    `json:"text"`
	Count uint64    `json:"count,omitempty"` // the number of repetitions, or of hours for the kind heard
	Cause string    `json:"cause,omitempty"` // the cause of a rejection, such as wrong_key
	ID    string    `json:"id,omitempty"`    // of the operation, alarm or audit record
	User  string    `json:"user,omitempty"`  // who sent the command or made the change

	Topic  string `json:"topic,omitempty"`  // one of TimelineTopics, for some suspensions and changes
	Type   string `json:"type,omitempty"`   // of the alarm
	Fields string `json:"fields,omitempty"` // that a change has affected, separated by ", "
	Offset int    `json:"offset,omitempty"` // the byte of Text at which Type or Fields begins
}

// The topics of entries in a device's timeline. A suspension and the change that has caused it have the same topic.
const (
	TopicSuspended = "suspended"
	TopicResumed   = "resumed"
	TopicKey       = "key"
)

// TimelineTopics lists all topics of entries in a device's timeline.
var TimelineTopics = []string{TopicSuspended, TopicResumed, TopicKey}

// KeyChangedMember marks the audit entry of a change that has given a device's configuration a new key. The entry cannot
// show the key itself.
const KeyChangedMember = "keyChanged"

// The kinds of entries in a device's timeline.
const (
	TimelineHeard        = "heard"
	TimelineSilence      = "silence"
	TimelineRegister     = "register"
	TimelineRegistration = "registration"
	TimelineBootstrap    = "bootstrap"
	TimelineHandshake    = "handshake"
	TimelineRejection    = "rejection"
	TimelineUnanswered   = "unanswered"
	TimelineSuspension   = "suspension"
	TimelineCommand      = "command"
	TimelineFirmware     = "firmware"
	TimelineAlarm        = "alarm"
	TimelineChange       = "change"
	TimelineOutage       = "outage"
)

// TimelineKinds lists all kinds of entries in a device's timeline.
var TimelineKinds = []string{
	TimelineHeard, TimelineSilence, TimelineRegister, TimelineRegistration, TimelineBootstrap, TimelineHandshake, TimelineRejection,
	TimelineUnanswered, TimelineSuspension, TimelineCommand, TimelineFirmware, TimelineAlarm, TimelineChange, TimelineOutage,
}

// TimelineGap is a period for which entries of a device's timeline may be missing.
type TimelineGap struct {
	From   Timestamp `json:"dateFrom"`
	To     Timestamp `json:"dateTo"`
	Reason string    `json:"reason"` // one of TimelineGapReasons
	Text   string    `json:"text"`
}

// The reasons for a gap in a device's timeline.
const (
	GapNotRecorded = "not_recorded"
	GapRestored    = "restored"
	GapTooMany     = "too_many"
	GapForbidden   = "forbidden"
)

// TimelineGapReasons lists all reasons for a gap in a device's timeline.
var TimelineGapReasons = []string{GapNotRecorded, GapRestored, GapTooMany, GapForbidden}
