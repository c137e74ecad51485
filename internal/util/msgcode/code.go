// Package msgcode gives a code to each message on which the server or its clients base a decision, so that the
// wording of these messages can change (docs/formats/codes.md).
//
// Codes are stored and sent between nodes from format level 6 on. Older records and older nodes have only
// sentences. The file released.go recognizes these sentences, and holds the texts to write below level 6.
package msgcode

import "dormouse/codec/format"

// Code identifies the meaning of a message. The values are stored, so they must never change. The empty Code
// means that a message has no code.
type Code string

// The failures of an operation, or of one of its lines.
const (
	AnswerUnknown  Code = "ANSWER_UNKNOWN"  // the request was sent, and the device may have carried it out
	DeviceSilent   Code = "DEVICE_SILENT"   // the outcome of an update is corrected if the device returns
	Expired        Code = "EXPIRED"         // the operation was unfinished at its expiry; from format level 7 on
	LinesSucceeded Code = "LINES_SUCCEEDED" // other lines of the failed operation have taken effect
)

// The reasons for which a firmware job starts again.
const (
	PackageLost Code = "PACKAGE_LOST"
	JobRestored Code = "JOB_RESTORED"
	MayHaveRun  Code = "MAY_HAVE_RUN" // the restored job must check whether its update has run since the backup
)

// The pauses of campaigns and subscriptions.
const (
	MayRepeat     Code = "MAY_REPEAT"     // only an explicit rerun may resume the restored campaign
	ChecksDevices Code = "CHECKS_DEVICES" // the restored campaign must check each device before updating it
	PausedByUser  Code = "PAUSED_BY_USER"
)

// The remarks on a line of an imported file.
const (
	Differs       Code = "DIFFERS"         // the device exists with other settings
	InOtherGroups Code = "IN_OTHER_GROUPS" // the device remains in groups that the line does not name
)

// The forms of a [Rejection].
const (
	invalidField   Code = "INVALID_FIELD"
	unknownField   Code = "UNKNOWN_FIELD"
	invalidSetting Code = "INVALID_SETTING"
	rejectedValue  Code = "REJECTED_VALUE"
)

// FirstLevel is the first format level at which codes are stored and sent between nodes.
const FirstLevel = format.Sixth

// At returns the code to store or send at a format level, which is the empty Code below [FirstLevel].
func (c Code) At(level format.Level) Code {
	if level < FirstLevel {
		return ""
	}
	return c
}

// Text returns the current wording of the code's message.
func (c Code) Text() string { return texts[c] }

// TextAt returns the wording to store or send at a format level. Below [FirstLevel], the sentence alone carries
// the meaning, so TextAt returns the wording that earlier releases recognize.
func (c Code) TextAt(level format.Level) string {
	if level < FirstLevel {
		return releasedTexts[c]
	}
	return c.Text()
}
