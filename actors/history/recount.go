package history

import (
	"slices"

	"dormouse/codec/series"
)

// alarmKey returns the storage key of the device's open alarm of the given type. To avoid an allocation, the key uses
// the recorder's scratch buffer and is valid only until that is reused.
func (r *Recorder) alarmKey(kind string) []byte {
	return append(r.place.appendPrefix(r.scratch[:0]), kind...)
}

// alarmToRecount returns the device's open alarm of the given type, or nil, so that the caller can count another
// occurrence. It tries the cache first, and loads all of the device's open alarms on a miss.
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
