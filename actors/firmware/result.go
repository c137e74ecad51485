package firmware

import (
	"fmt"

	"dormouse/actors/campaign"
)

// Values of the Update Result resource (/5/0/5).
const (
	resultNone = iota
	resultInstalled
	resultNoRoom
	resultNoMemory
	resultConnectionLost
	resultDamaged
	resultBadType
	resultBadURI
	resultNotInstalled
	resultBadProtocol
	resultCancelled
	resultDeferred
	resultConflict   // components only
	resultDependency // components only

	resultDeviceError = 57 // software packages only
	resultNotRemoved  = 59 // software packages only
)

// causeOf returns the failure cause that corresponds to a result code from an object of kind k.
func (k kind) causeOf(code int) campaign.Cause {
	switch {
	case k == componentKind && code == resultConflict:
		return campaign.Conflict
	case k == componentKind && code == resultDependency:
		return campaign.Dependency
	case k == packageKind && code == resultDeviceError:
		return campaign.NotInstalled
	case k == packageKind && code == resultNotRemoved:
		return campaign.NotRemoved
	}
	return campaign.OfResult(code)
}

func (t target) resultText(code int) string {
	cause := t.kind.causeOf(code)
	if cause == campaign.UnknownResult {
		return fmt.Sprintf("The device reports result %d, which is not defined for object %d.", code, t.layout().object)
	}
	meaning, _ := cause.Text()
	return fmt.Sprintf("%s (result %d).", meaning, t.kind.reported(code))
}

// resultAdvice returns advice for the operator on how to deal with a failure result code, or "" if
// there is no advice.
func (t target) resultAdvice(code int) (advice string) {
	if cause := t.kind.causeOf(code); cause != campaign.UnknownResult {
		_, advice = cause.Text()
	}
	return advice
}
