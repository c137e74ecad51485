package gatewaywork

import (
	"fmt"
	"strings"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
)

// The types of a gateway's alarms about its end devices.
const (
	alarmUnreadable = "dormouse_GatewayUnreadable"
	alarmRejected   = "dormouse_EndDevicesRefused"
	alarmValuesLost = "dormouse_EndDeviceValuesLost"
)

// EventAssumed is the type of the event which says that values were stored for an end device without proof.
const EventAssumed = "dormouse_EndDeviceAssumed"

func (w Work) raiseAlarm(now time.Time, alarmType, text string, fx *agenda.Effects) {
	w.recordAlarm(now, alarmType, text, "ACTIVE", fx)
}

func (w Work) clearAlarm(now time.Time, alarmType string, fx *agenda.Effects) {
	if w.host.MayHaveAlarm(alarmType) {
		w.recordAlarm(now, alarmType, "", series.Cleared.String(), fx)
	}
}

func (w Work) recordAlarm(now time.Time, alarmType, text, status string, fx *agenda.Effects) {
	alarm := devicetype.MappedAlarm{
		Time: devicetype.Time{At: now}, Type: alarmType, Text: text,
		Severity: "MAJOR", Status: status, Count: 1, Lasting: true,
	}
	fx.Fail(w.host.Record(now, &devicetype.MappingResult{Alarms: []devicetype.MappedAlarm{alarm}}, fx))
}

// reportRejected raises the alarm for the instances of /25 that the server has rejected, or clears it if there are none.
func (w Work) reportRejected(now time.Time, rejected []gateway.Refusal, fx *agenda.Effects) {
	if len(rejected) == 0 {
		w.clearAlarm(now, alarmRejected, fx)
		return
	}
	text := fmt.Sprintf("Some end devices were rejected, so their values are not stored (%d in total). The first is %s.",
		len(rejected), rejected[0])
	w.raiseAlarm(now, alarmRejected, text, fx)
}

func (w Work) reportAssumedOwners(now, since time.Time, deviceIDs []string, fx *agenda.Effects) {
	text := fmt.Sprintf("The gateway reported a change of its end devices while values had been waiting since %s. "+
		"If the gateway reassigned a prefix in that time, values may have been stored for the wrong end device. "+
		"Affected end devices: %.500s.",
		since.UTC().Format(time.RFC3339), strings.Join(deviceIDs, ", "))
	event := devicetype.MappedEvent{Time: devicetype.Time{At: now}, Path: gateway.Path, Type: EventAssumed, Text: text}
	fx.Fail(w.host.Record(now, &devicetype.MappingResult{Events: []devicetype.MappedEvent{event}}, fx))
}

func (w Work) reportLostValues(now time.Time, prefix, why string, fx *agenda.Effects) {
	text := fmt.Sprintf("Values that the gateway sent for the end device prefix %.80q were not stored: %s.", prefix, why)
	fx.Fail(w.host.ReportLoss(now, alarmValuesLost, text, fx))
}
