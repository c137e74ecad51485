package observework

import (
	"hash/crc32"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
)

// The types of the alarms about marked resources.
const (
	NotObservedAlarm       = "c8y_LWM2MNotObserved"
	AttributesRefusedAlarm = "c8y_LWM2MAttributesRefused"
)

// alarmKinds has the order of AlarmTexts and of AutoHistory.Alarms.
var alarmKinds = [...]devicetype.MappedAlarm{
	{Type: NotObservedAlarm, Severity: "MINOR"},
	{Type: AttributesRefusedAlarm, Severity: "WARNING"},
}

// updateAlarms raises and clears the alarms about marked resources. An alarm whose text has changed is cleared and
// raised again.
func (w Work) updateAlarms(now time.Time, wanted *Wanted, steps []AutoStep, fx *agenda.Effects) {
	r := w.record()
	lacksRoom := slices.ContainsFunc(steps, func(s AutoStep) bool { return s.NoRoom })
	if r.History.IsEmpty() && !lacksRoom {
		return
	}
	// If only an alarm rule wants a resource, that rule reports the device as one that it cannot evaluate.
	statuses := Explain(wanted, r.History, steps, *r.Observations, r.attributesInEffect)
	statuses = slices.DeleteFunc(statuses, func(s AutoStatus) bool {
		return s.Refused == "" && isMarkedForRule(wanted.Marked, s.Path)
	})
	var alarms []devicetype.MappedAlarm
	for i, text := range AlarmTexts(statuses) {
		if r.UnderMaintenance {
			text = ""
		}
		sum := crc32.ChecksumIEEE([]byte(text)) // 0 for an empty text
		if h := w.history(); h == nil && sum == 0 || h != nil && h.Alarms[i] == sum {
			continue
		}
		w.editHistory().Alarms[i] = sum
		alarm := alarmKinds[i]
		alarm.At = now
		alarm.Count = 1
		alarm.Status = series.Cleared.String()
		alarms = append(alarms, alarm)
		if text != "" {
			alarm.Text = text
			alarm.Status = series.Active.String()
			alarms = append(alarms, alarm)
		}
	}
	fx.Fail(w.host.RecordAlarms(now, alarms, fx))
}

// isMarkedForRule reports whether the resource p is marked only because an alarm rule needs it.
func isMarkedForRule(marked []devicetype.Marked, p lwm2m.Path) bool {
	isResource := func(r devicetype.MarkedResource) bool { return r.ForRule && r.ID == p.Resource() }
	return slices.ContainsFunc(marked, func(m devicetype.Marked) bool {
		return m.Object == p.Object() && slices.ContainsFunc(m.Resources, isResource)
	})
}
