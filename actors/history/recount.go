package history

import (
	"slices"

	"dormouse/codec/series"
)

// alarmKey is that of the Place, in the recorder's scratch memory.
func (r *Recorder) alarmKey(kind string) []byte {
	return append(r.place.appendPrefix(r.scratch[:0]), kind...)
}

// alarmToRecount is Alarm for one that is raised again. If the cache has it, the others are not read.
// If it returns nil, all are.
func (r *Recorder) alarmToRecount(kind string) (*series.Alarm, error) {
	if r.cachedAlarm == nil || r.mark.Alarms == 0 {
		return r.Alarm(kind)
	}
	if i := slices.IndexFunc(r.recounted, func(a *series.Alarm) bool { return a.Type == kind }); i >= 0 {
		return r.recounted[i], nil
	}
	if record, found := r.cachedAlarm(r.alarmKey(kind)); found {
		if _, a, _, err := series.ParseReport(series.Key{Device: r.place.Device}, record); err == nil && a != nil {
			r.recounted = append(r.recounted, a)
			return a, nil
		}
	}
	return r.Alarm(kind)
}
