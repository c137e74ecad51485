package firmware

import (
	"fmt"

	"dormouse/internal/domain/participant"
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
func (k kind) causeOf(code int) participant.Cause {
	switch {
	case k == componentKind && code == resultConflict:
		return participant.Conflict
	case k == componentKind && code == resultDependency:
		return participant.Dependency
	case k == packageKind && code == resultDeviceError:
		return participant.NotInstalled
	case k == packageKind && code == resultNotRemoved:
		return participant.NotRemoved
	}
	return participant.OfResult(code)
}

func (t target) resultText(code int) string {
	cause := t.kind.causeOf(code)
	if cause == participant.UnknownResult {
		return fmt.Sprintf("The device reports result %d, which is not defined for object %d.", code, t.layout().object)
	}
	meaning, _ := cause.Text()
	return fmt.Sprintf("%s (result %d).", meaning, t.kind.reported(code))
}

// resultAdvice returns advice for the operator on how to deal with a failure result code, or "" if
// there is no advice.
func (t target) resultAdvice(code int) (advice string) {
	if cause := t.kind.causeOf(code); cause != participant.UnknownResult {
		_, advice = cause.Text()
	}
	return advice
}
