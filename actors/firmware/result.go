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
)

func resultText(code int) string {
	cause := participant.OfResult(code)
	if cause == participant.UnknownResult {
		return fmt.Sprintf("The device reports result %d, which object 5 does not have.", code)
	}
	meaning, _ := cause.Text()
	return fmt.Sprintf("%s (result %d).", meaning, code)
}

// resultAdvice says what an operator can do about a result, "" if nothing is known.
func resultAdvice(code int) (advice string) {
	if cause := participant.OfResult(code); cause != participant.UnknownResult {
		_, advice = cause.Text()
	}
	return advice
}
