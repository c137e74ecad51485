package scope

import (
	"regexp"

	"dormouse/actors/command"
	"dormouse/codec/platform"
)

// These texts replace the description and the failure reason of a redacted operation.
const (
	hiddenDescription = "Hidden command (it may concern a device outside your groups)"
	hiddenFailure     = "The reason is hidden from users who are limited to device groups."
)

// redacted returns an operation as a limited user sees it. If its commands could reach an end device through a
// gateway, only its status, times and creator remain. The operation itself stays visible, because it occupies
// a place in the device's queue.
func redacted(op platform.Operation) platform.Operation {
	if !HidesOperation(op.Text) {
		return op
	}
	shown := platform.Operation{
		ID: op.ID, Device: op.Device, DeviceName: op.DeviceName, Status: op.Status, Created: op.Created,
		Updated: op.Updated, Creator: op.Creator, Retry: op.Retry, Waiting: op.Waiting, Failure: op.Failure, Hidden: true,
		Fragments: platform.Fragments{{Name: "description", Raw: []byte(`"` + hiddenDescription + `"`)}},
	}
	if op.Failure != "" && op.Failure != "cancelled" { // a reason can quote the command or the response
		shown.Failure = hiddenFailure
	}
	return shown
}

// rawRequest matches a line that begins with the command coap.
var rawRequest = regexp.MustCompile(`(?im)^\s*coap\b`)

// HidesOperation reports whether an operation with this command text is redacted for limited users. That applies to
// the forms that checkOperation rejects because they can address an end device through its gateway. Secrets in the
// text may have been blanked.
func HidesOperation(text string) bool {
	lines, err := command.ParseBlanked(text)
	if err != nil {
		return prefixedPath.MatchString(text) || rawRequest.MatchString(text)
	}
	for i := range lines {
		if lines[i].Verb == command.Coap || usesRootPath(&lines[i]) {
			return true
		}
	}
	return false
}
