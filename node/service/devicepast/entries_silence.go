package devicepast

import (
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/diary"
	"dormouse/internal/util/human"
	"dormouse/internal/util/timing"
)

// minPauses is the number of pauses between heard hours from which a device's usual pause is known.
const minPauses = 3

// addSilences adds an entry for each unusually long time in which the device was not heard, and which nothing else
// explains.
func (b *builder) addSilences(r *records) {
	hours := r.device.HeardHours()
	usual := usualPause(hours, time.Duration(min(r.contact.Lifetime, int64(diary.Retention/time.Second)))*time.Second)
	if r.contact.LastContact.IsZero() || usual == 0 {
		return
	}
	since := r.completeSince(b.now)
	if len(hours) > 0 && !since.After(r.created) {
		since = hours[0] // a new device is not silent before its first message
	}
	explained := append(explainedSpans(r, hours, b.now), span{b.now, b.now})
	slices.SortFunc(explained, func(x, y span) int { return x.begin.Compare(y.begin) })
	for _, next := range explained {
		silence := span{since, timing.Min(next.begin, b.now)}
		if silence.length() > usual+usual/4 {
			text := "Nothing from the device reached the server for " + human.Duration(silence.length()) +
				", although the server was available and did not reject it. Check the device's power, radio and network."
			b.add(silence, platform.TimelineEntry{Kind: platform.TimelineSilence, Text: text})
		}
		since = timing.Max(since, next.end)
	}
}

// usualPause returns the median time between the hours in which a device was heard. If there are too few, it returns the
// lifetime of the device's registration, which is 0 if unlimited.
func usualPause(hours []time.Time, lifetime time.Duration) time.Duration {
	if len(hours) <= minPauses {
		return lifetime
	}
	pauses := make([]time.Duration, len(hours)-1)
	for i := range pauses {
		pauses[i] = hours[i+1].Sub(hours[i])
	}
	slices.Sort(pauses)
	return pauses[(len(pauses)-1)/2]
}

// explainedSpans returns the times in which a device reached the server, could not reach it, or may have done so
// without a record.
func explainedSpans(r *records, hours []time.Time, now time.Time) (spans []span) {
	for _, h := range hours {
		spans = append(spans, span{h, h.Add(time.Hour)})
	}
	for _, p := range r.shard.Periods {
		spans = append(spans, span{p.Begin, p.End})
	}
	var switches []diary.Tally
	for _, t := range r.device.Tallies {
		switch t.Kind {
		case diary.UnansweredRequest:
			continue
		case diary.Suspension, diary.Resumption:
			switches = append(switches, t)
		}
		spans = append(spans, span{t.First, t.Last})
	}
	return append(spans, suspensions(switches, r.contact.Suspended, now)...)
}

// suspensions returns the times in which a device was suspended, given the tallies of its suspensions and resumptions.
// The zero time stands for a beginning that is no longer known.
func suspensions(switches []diary.Tally, isSuspended bool, now time.Time) (spans []span) {
	slices.SortStableFunc(switches, func(x, y diary.Tally) int { return x.Last.Compare(y.Last) })
	var begin time.Time
	for _, t := range switches {
		if t.Kind == diary.Resumption {
			spans = append(spans, span{begin, t.Last})
		}
		begin = t.Last
	}
	if isSuspended {
		spans = append(spans, span{begin, now})
	}
	return spans
}
