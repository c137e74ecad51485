package subscriptions

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

const (
	// gapAlarmType is the prefix of the type of the alarm that reports lost changes. The subscription's
	// name completes the type.
	gapAlarmType = "dormouse_SubscriptionGap_"
	// gapFragment is the name of a JSON field in the alarm that reports a subscription's lost changes. The
	// field stores the affected time range in machine-readable form, so that any node can extend the range.
	gapFragment = "dormouse_Gap"
	checkEvery  = 10 * time.Second
	// alarmEvery is how often a node raises the gap alarm again while a subscription keeps losing
	// changes.
	alarmEvery = 30 * time.Second
)

// Alarms raises and updates alarms on a tenant's connector device, the inventory entry that represents
// the server.
type Alarms interface {
	// Raise raises an alarm and returns the stored alarm. If the alarm is already open, it keeps its
	// existing text and fragments.
	Raise(ctx context.Context, tenant string, a platform.Alarm) (platform.Alarm, error)
	Update(ctx context.Context, tenant, id string, c platform.AlarmChange) error
}

// gapTimes is the JSON value of the alarm fragment gapFragment: the time range in which changes were
// lost.
type gapTimes struct {
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to"`
}

func (s span) times() gapTimes {
	t := gapTimes{To: changelog.TimeOf(s.To).UTC()}
	if s.From != 0 {
		t.From = changelog.TimeOf(s.From).UTC()
	}
	return t
}

// describe returns the text and the fragments of the alarm which reports that the named subscription
// has missed the changes in this span.
func (s span) describe(subscription string) (string, platform.Fragments) {
	t := s.times()
	when := "up to " + t.To.Add(time.Second-1).Format(time.RFC3339) // rounded up to a whole second
	if s.From != 0 {
		when = "from " + t.From.Format(time.RFC3339) + " " + when
	}
	object, _ := json.Marshal(map[string]gapTimes{gapFragment: t}) // cannot fail, because the times come from rows of the change log
	fragments, _ := platform.ParseFragments(object)
	return fmt.Sprintf("The subscription %s has missed changes %s (%s).", subscription, when, s.Reason), fragments
}

// watchLosses calls checkLosses periodically, and whenever a sender has read a gap in the change log.
// It runs until ctx is done.
func (s *shared) watchLosses(ctx context.Context) {
	ticker := time.NewTicker(checkEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-s.gapRead:
		}
		s.checkLosses(ctx)
	}
}

// checkLosses detects changes that were dropped from the change log before a subscription could read them, in
// the shards that this node leads. It records each such gap and raises an alarm. Losses are thus reported
// even while the subscription is not reading the log. Any step that fails is retried by the next call.
func (s *shared) checkLosses(ctx context.Context) {
	unraised := map[feed.Reader]map[ids.Shard]span{}
	s.eachLedReader(func(at owner.Here, p feed.Place) {
		ctx, cancel := context.WithTimeout(ctx, statusTimeout)
		defer cancel()
		if !s.isCaughtUp(at.Shard(), p.Reader) {
			_ = s.countNextGap(ctx, at, p)
		}
		if l, _ := s.loadLosses(at.Shard(), p.Reader); l.unraised.To != 0 {
			if unraised[p.Reader] == nil {
				unraised[p.Reader] = map[ids.Shard]span{}
			}
			unraised[p.Reader][at.Shard()] = l.unraised
		}
	})
	for r, spans := range unraised {
		if e := s.findEntry(r); e.definition.Name != "" && time.Since(e.health.alarmed) >= alarmEvery && s.raiseLosses(ctx, &e.definition, spans) == nil {
			e.health.alarmed = time.Now()
		}
	}
}

// raiseLosses raises one alarm for all the changes that a subscription has lost. The argument spans holds the
// lost time range for each shard. Afterwards, raiseLosses records in each of these shards that its loss has
// been reported.
func (s *shared) raiseLosses(ctx context.Context, d *definition, spans map[ids.Shard]span) error {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	var all span
	for _, gap := range spans {
		all = all.join(gap)
	}
	if err := s.raiseGapAlarm(ctx, d, all); err != nil {
		return err
	}
	s.logger.Warn("a subscription has missed changes", "tenant", access.Named(d.tenant), "subscription", d.Name,
		"shards", len(spans), "to", all.times().To, "reason", all.Reason)
	return s.eachShard(func(in owner.InShard) error {
		at, led := s.o.Door.Led(in.In)
		if raised, found := spans[in.In]; found && led {
			return s.changeLosses(ctx, at, d.reader(), func(l *losses, _ feed.Place) {
				if l.unraised == raised {
					l.unraised = span{}
				}
			})
		}
		return nil
	})
}

// raiseGapAlarm raises the alarm that reports a subscription's lost changes. If the alarm is already
// open, raiseGapAlarm extends its time range to include gap.
func (s *shared) raiseGapAlarm(ctx context.Context, d *definition, gap span) error {
	text, fragments := gap.describe(d.Name)
	open, err := s.o.Alarms.Raise(ctx, d.tenant, platform.Alarm{
		Type: gapAlarmType + d.Name, Text: text, Other: fragments, Severity: series.Major, Status: series.Active, Time: time.Now(),
	})
	if err != nil || open.Count <= 1 {
		return err
	}
	var told gapTimes
	if json.Unmarshal(open.Other.Get(gapFragment), &told) == nil && !told.To.IsZero() {
		text, fragments = gap.join(spanBetween(told.From, told.To, gap.Reason)).describe(d.Name)
	}
	if text == open.Text {
		return nil
	}
	return s.o.Alarms.Update(ctx, d.tenant, open.ID, platform.AlarmChange{Text: &text, Other: fragments})
}
