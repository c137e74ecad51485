package firmware

import (
	"fmt"

	"dormouse/internal/participant"
)

// Values of /5/0/5.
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
	resultConflict   // only of a component
	resultDependency // likewise

	resultDeviceError = 57 // only of a package
	resultNotRemoved  = 59 // likewise
)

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
		return fmt.Sprintf("The device reports result %d, which object %d does not have.", code, t.layout().object)
	}
	meaning, _ := cause.Text()
	return fmt.Sprintf("%s (result %d).", meaning, t.kind.reported(code))
}

// resultAdvice says what an operator can do about a result, "" if nothing is known.
func (t target) resultAdvice(code int) (advice string) {
	if cause := t.kind.causeOf(code); cause != participant.UnknownResult {
		_, advice = cause.Text()
	}
	return advice
}
