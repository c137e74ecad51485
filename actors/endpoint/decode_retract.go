package endpoint

import (
	"time"

	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/retraction"
)

// takeBack deletes the outdated results of a payload that has been decoded again, and tells archives to remove them too.
// An archive may also hold results that the server no longer has. Their values are unknown, so they are retracted only
// where the new results have the same series and time.
func takeBack(now time.Time, r *history.Recorder, outdated history.Outdated, newer *devicetype.MappingResult, receipt []byte, b *wire.Batch) error {
	err := r.TakeBackAndRetract(now, outdated, receipt, b)
	if err != nil {
		return err
	}
	missing := outdated.MeasurementTimes()
	var marks []retraction.Mark
	for i := range newer.Measurements {
		m := &newer.Measurements[i]
		if !missing[m.At.UnixMilli()] {
			continue
		}
		for _, name := range retraction.PrintsOf(&m.Shape) {
			marks = append(marks, name.MarkAll(m.At.UnixMilli()))
		}
	}
	return r.Retract(now, marks, b)
}
