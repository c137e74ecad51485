package endpoint

import (
	"time"

	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/retraction"
)

// takeBack deletes the outdated results of a payload that has been decoded again, and tells archives which new readings
// replace them. An archive may also hold results that the server no longer has. Their values are unknown, so they are
// replaced only where the new results have the same series and time.
func takeBack(now time.Time, r *history.Recorder, outdated history.Outdated, newer *devicetype.MappingResult, receipt []byte, b *wire.Batch) error {
	removed, err := r.TakeBackAndList(outdated, receipt, b)
	if err != nil {
		return err
	}
	var produced []retraction.Reading
	for i := range newer.Measurements {
		m := &newer.Measurements[i]
		produced = retraction.AppendReadings(produced, m.At.UnixMilli(), &m.Shape, m.Values)
	}
	replaced, redated := retraction.Correct(removed, produced)
	missing := outdated.MeasurementTimes()
	for _, one := range produced {
		if missing[one.Time] {
			replaced = append(replaced, one.Series.MarkAll(one.Time))
		}
	}
	err = r.Retract(now, retraction.Replaced, replaced, b)
	if err != nil {
		return err
	}
	return r.Retract(now, retraction.Redated, redated, b)
}
