package devicepast

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/lifecycle"
	"dormouse/codec/platform"
	"dormouse/internal/domain/diary"
	"dormouse/internal/util/human"
	"dormouse/internal/util/timing"
	"dormouse/node/transport/refusals"
)

const (
	// maxListed is the number of Registers or bootstraps on one day that are listed one by one.
	maxListed = 3
	// A device may be in a reboot loop if it registers at least loopRegisters times on a day, on average more often than
	// once in loopInterval.
	loopRegisters = 10
	loopInterval  = 30 * time.Minute
)

// addDiaries adds the contents of the diaries, together with the lifecycle events that their counts do not cover.
func (b *builder) addDiaries(r *records, events []lifecycle.Event) {
	b.addHeard(r.device.HeardHours())
	for _, t := range r.device.Tallies {
		events = b.addTally(t, events)
	}
	for _, e := range events {
		shown := eventEntries[e.Type]
		b.add(span{e.At, e.At}, platform.TimelineEntry{Kind: shown.kind, Text: withDetail(shown.text, e.Text)})
	}
	b.addPeriods(r)
	b.addSilences(r)
	b.addHeldRejectionsGap(r.device.Tallies)
	since := r.completeSince(b.now)
	if since.After(r.created) {
		b.addGap(span{r.created, since}, platform.GapNotRecorded,
			"The hours in which the device was heard, the daily counts and the outages are not kept for this time.")
	}
}

// addHeldRejectionsGap adds a gap for the last minutes if the device is being rejected repeatedly, because any node may
// hold counts that it has not stored yet. The newest stored rejection can be two pauses old: it has waited for one, and
// the next write follows after another.
func (b *builder) addHeldRejectionsGap(tallies diary.Tallies) {
	for _, t := range slices.Backward(tallies) {
		if t.Kind == diary.Rejection && t.Count > 1 && b.now.Sub(t.Last) <= 2*maxPause {
			text := "The server has rejected the device repeatedly, and the newest rejections can take " + human.Duration(maxPause) + " to appear."
			b.addGap(span{timing.Max(t.First, b.now.Add(-maxPause)), b.now}, platform.GapNotRecorded, text)
			return
		}
	}
}

// addHeard adds one entry for each run of consecutive hours.
func (b *builder) addHeard(hours []time.Time) {
	hours = slices.DeleteFunc(hours, func(h time.Time) bool { return !b.overlaps(span{h, h.Add(time.Hour)}) })
	for len(hours) > 0 {
		n := 1
		for n < len(hours) && hours[n].Sub(hours[n-1]) == time.Hour {
			n++
		}
		text := "The device was heard in this hour."
		if n > 1 {
			text = fmt.Sprintf("The device was heard in each of these %d hours.", n)
		}
		b.add(span{hours[0], hours[n-1].Add(time.Hour)}, platform.TimelineEntry{Kind: platform.TimelineHeard, Count: uint64(n), Text: text})
		hours = hours[n:]
	}
}

var eventEntries = map[lifecycle.Type]struct{ kind, text string }{
	lifecycle.Registration:       {platform.TimelineRegister, "The device registered"},
	lifecycle.RegistrationUpdate: {platform.TimelineRegistration, "The device updated its registration"},
	lifecycle.DeRegistration:     {platform.TimelineRegistration, "The registration ended"},
	lifecycle.BootstrapStart:     {platform.TimelineBootstrap, "A bootstrap began"},
	lifecycle.BootstrapEnd:       {platform.TimelineBootstrap, "A bootstrap was completed"},
	lifecycle.BootstrapFailure:   {platform.TimelineBootstrap, "A bootstrap failed"},
}

var tallyEntries = map[diary.Kind]struct {
	kind, text string
	event      lifecycle.Type // the events that describe single occurrences; 0 for none
}{
	diary.Rejection:         {platform.TimelineRejection, "The server rejected the device", 0},
	diary.Bootstrap:         {platform.TimelineBootstrap, "A bootstrap began", lifecycle.BootstrapStart},
	diary.FailedBootstrap:   {platform.TimelineBootstrap, "A bootstrap failed", lifecycle.BootstrapFailure},
	diary.FullHandshake:     {platform.TimelineHandshake, "The device made a full handshake", 0},
	diary.Register:          {platform.TimelineRegister, "The device registered", lifecycle.Registration},
	diary.UnansweredRequest: {platform.TimelineUnanswered, "The device did not respond to a request", 0},
	diary.Suspension:        {platform.TimelineSuspension, "The device was suspended", 0},
	diary.Resumption:        {platform.TimelineSuspension, "The device was resumed", 0},
}

var tallyTopics = map[diary.Kind]string{diary.Suspension: platform.TopicSuspended, diary.Resumption: platform.TopicResumed}

// addTally adds the entry of a tally, unless it has few occurrences and events describe them all. It returns the events
// that remain to be listed.
func (b *builder) addTally(t diary.Tally, events []lifecycle.Event) []lifecycle.Event {
	shown := tallyEntries[t.Kind]
	isCounted := func(e lifecycle.Event) bool {
		return e.Type == shown.event && !e.At.Before(t.First) && e.At.Before(t.Last.Add(time.Second))
	}
	others := slices.DeleteFunc(slices.Clone(events), isCounted)
	if t.Count <= maxListed && uint64(len(events)-len(others)) >= t.Count {
		return events
	}
	text := shown.text + "."
	if t.Count > 1 {
		text = fmt.Sprintf("%s %d times.", shown.text, t.Count)
	}
	switch {
	case t.Kind == diary.Rejection:
		text += " " + refusals.Explain(t.Cause)
	case t.Kind == diary.Register && t.Count >= loopRegisters && t.Last.Sub(t.First) < time.Duration(t.Count-1)*loopInterval:
		text += " So many Registers in this time suggest a reboot loop, or a client that keeps losing its registration."
	}
	b.add(span{t.First, t.Last}, platform.TimelineEntry{Kind: shown.kind, Text: text, Count: t.Count, Cause: t.Cause, Topic: tallyTopics[t.Kind]})
	return others
}

// addRingGaps adds a gap for each ring of lifecycle events that has discarded its oldest events.
func (b *builder) addRingGaps(r *records) {
	for _, ring := range []struct {
		ring lifecycle.Ring
		text string
	}{
		{lifecycle.OfRegistration, "Only the newest %d registration events are kept. Earlier Registers are counted, but updates and ends of registrations are missing."},
		{lifecycle.OfBootstrap, "Only the newest %d bootstrap events are kept. Earlier bootstraps are counted, but their details are missing."},
	} {
		var oldest *lifecycle.Event
		kept := 0
		for i, e := range r.rings {
			if e.Type.Ring() == ring.ring {
				kept++
			}
			if e.Type.Ring() == ring.ring && (oldest == nil || e.Number < oldest.Number) {
				oldest = &r.rings[i]
			}
		}
		if oldest != nil && oldest.Number > 0 && (kept == lifecycle.Places || r.erased.IsZero()) {
			b.addGap(span{r.created, oldest.At}, platform.GapTooMany, fmt.Sprintf(ring.text, lifecycle.Places))
		}
	}
}

var periodGaps = map[diary.PeriodKind]struct{ reason, text string }{
	diary.UnknownOutages:      {platform.GapTooMany, "The server had so many outages that the times of some are not known."},
	diary.Restored:            {platform.GapRestored, "The server was restored from a backup, which does not contain this time."},
	diary.UncountedRejections: {platform.GapTooMany, "The server rejected so many devices that it could not count all rejections."},
}

// addPeriods adds the outages of the device's shard, and the gaps in what the shard knows.
func (b *builder) addPeriods(r *records) {
	for _, p := range r.shard.Periods {
		s := span{timing.Max(p.Begin, r.created), p.End}
		if s.length() < 0 {
			continue
		}
		if p.Kind != diary.Outage {
			b.addGap(s, periodGaps[p.Kind].reason, periodGaps[p.Kind].text)
			continue
		}
		for _, restore := range r.shard.Periods { // the old cluster may have served the device until the restore
			if restore.Kind == diary.Restored && !restore.Begin.After(s.begin) {
				s.begin = timing.Max(s.begin, restore.End)
			}
		}
		if s.length() > 0 {
			text := "The server had an outage, and could not serve the device for " + human.Duration(s.length()) + "."
			b.add(s, platform.TimelineEntry{Kind: platform.TimelineOutage, Text: text})
		}
	}
}

// withDetail returns a sentence that consists of a statement and an optional detail.
func withDetail(statement, detail string) string {
	if detail == "" {
		return statement + "."
	}
	return statement + " (" + detail + ")."
}
