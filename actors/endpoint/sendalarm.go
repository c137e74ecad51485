package endpoint

import (
	"fmt"
	"time"

	"dormouse/codec/coap"
	"dormouse/internal/domain/devicetype"
)

// SendRejectedAlarm is the type of the alarm raised when the server rejects the content of an LwM2M Send request. A
// user must clear it, because a later valid Send does not prove that the problem is solved.
const SendRejectedAlarm = "c8y_LWM2MSendRejected"

// repeatLossAfter is the minimum time between two updates of an open alarm about lost readings. It keeps a device that
// loses every message from causing a flood of alarm changes.
const repeatLossAfter = time.Hour

// reportRejectedSend raises SendRejectedAlarm if the server has rejected a Send because of its content.
func reportRejectedSend(e *Endpoint, now time.Time, code coap.Code, reason string, fx *Effects) {
	// A gateway has alarms of its own for the end devices that it does not know.
	isOfContent := code == coap.BadRequest || code == coap.UnsupportedContentFormat || code == coap.NotFound && !e.isGateway()
	if !isOfContent {
		return
	}
	text := fmt.Sprintf("The server has rejected a Send, and has stored none of its values: %.300s. "+
		"Correct the device or its device type, and then clear this alarm.", reason)
	reportLoss(e, now, SendRejectedAlarm, "MAJOR", text, fx)
}

// reportLoss raises an alarm about readings that the server has not stored. While the alarm is open, it is repeated at
// most once per repeatLossAfter.
func reportLoss(e *Endpoint, now time.Time, kind, severity, text string, fx *Effects) {
	if e.shard.Env.Full() {
		return
	}
	for _, a := range openAlarms(e, fx) {
		if a.Type == kind && now.Sub(time.UnixMilli(a.Time)) < repeatLossAfter {
			return
		}
	}
	e.recordAlarm(now, kind, devicetype.MappedAlarm{Status: "ACTIVE", Severity: severity, Text: text}, fx)
}
