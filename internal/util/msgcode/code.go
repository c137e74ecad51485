// Package msgcode gives a code to each message on which the server or its clients base a decision, so that the
// wording of these messages can change (docs/formats/codes.md).
//
// Records from before format level 6 have only sentences, which the file released.go recognizes.
package msgcode

// Code identifies the meaning of a message. The values are stored, so they must never change. The empty Code
// means that a message has no code.
type Code string

// The failures of an operation, or of one of its lines.
const (
	AnswerUnknown  Code = "ANSWER_UNKNOWN"  // the request was sent, and the device may have carried it out
	DeviceSilent   Code = "DEVICE_SILENT"   // the outcome of an update is corrected if the device returns
	Expired        Code = "EXPIRED"         // the operation was unfinished at its expiry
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
	InvalidField   Code = "INVALID_FIELD"
	unknownField   Code = "UNKNOWN_FIELD"
	invalidSetting Code = "INVALID_SETTING"
	rejectedValue  Code = "REJECTED_VALUE"
)

// Text returns the current wording of the code's message.
func (c Code) Text() string { return texts[c] }
