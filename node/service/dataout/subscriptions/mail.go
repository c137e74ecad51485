package subscriptions

import (
	"context"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/dataout/target"
)

func (r *record) isMail() bool { return r.Target.Type == target.TypeMail }

// checkMail returns an error if a mail subscription has options that mail does not support: kinds other
// than alarms, attributes, or a rate limit.
func (r *record) checkMail() error {
	switch {
	case !r.isMail():
	case r.Kinds != changelog.Alarms:
		return api.RefuseField(api.ErrUnprocessable, "kinds", "an email subscription supports only alarms.")
	case len(r.Attributes) > 0:
		return api.RefuseField(api.ErrUnprocessable, "attributes", "are not supported for email subscriptions.")
	case r.RateLimit != 0:
		return api.RefuseField(api.ErrUnprocessable, "rateLimit", "is not supported for email subscriptions, because they send one summary per period.")
	}
	return nil
}

// mailAlarms sends the alarm emails of a subscription by running an mail.Mailer until ctx is done. It is
// called only on the leader of the shard that homeOf assigns to the subscription. The Mailer's state is
// stored in that shard, together with the delivery statistics.
func (s *shared) mailAlarms(ctx context.Context, d *definition, h *health) {
	if s.o.Mail == nil {
		s.reportFromHome(d, h, mail.ErrNoServer.Error(), true)
		<-ctx.Done()
		return
	}
	home := s.homeOf(d)
	r := d.reader()
	if _, err := s.o.Log.Place(ctx, r, home); err != nil { // after this call, the store has everything that the previous leader saved
		return
	}
	saved, err := s.loadTally(home, r)
	if err != nil {
		s.reportFromHome(d, h, err.Error(), true)
		timing.Sleep(ctx, maxBackoff)
		return
	}
	filter, _ := feed.ParseFilter(d.Record.Filter) // record.check has validated the filter
	mailer := mail.Mailer{
		Server: s.o.Mail, Log: s.o.Log, Reader: r, Filter: filter, Selector: d.Record.selector(), Home: home, Attributes: s.o.Attributes,
		Subscription: mail.Subscription{Tenant: access.Named(d.tenant), Name: d.Name, To: d.Record.Target.To},
		State:        mail.State{LastMail: saved.lastMail, Delivered: saved.delivered},
		Store: func(b *wire.Batch, state mail.State) {
			b.Put(wire.ClassDeadLetter, r.Key(), tally{delivered: state.Delivered, lastMail: state.LastMail}.append(nil))
		},
		Report: func(o mail.Outcome) {
			for i := range o.Last {
				o.Last[i].Shard = home // recent messages are requested from the leader of their shard
			}
			h.addSent(time.Now(), o.Last)
			h.addUnlisted(o.Delivered - len(o.Last))
			s.reportFromHome(d, h, o.Problem, o.Failing)
		},
		ReportGap: func(ctx context.Context, gap *feed.Message) {
			_ = s.reportGap(ctx, d, gap.Shard, 0, spanOf(gap)) // the email reports the gap even if this fails
		},
		ReportAbandoned: func(ctx context.Context, to []string) { s.raiseUndelivered(ctx, d, to) },
	}
	mailer.Run(ctx)
}

// raiseUndelivered raises the alarm which reports that some recipients will never get an email. The alarm does not name
// them, because only the tenant's administrators may see a subscription's target.
func (s *shared) raiseUndelivered(ctx context.Context, d *definition, to []string) {
	_, err := s.o.Alarms.Raise(ctx, d.tenant, platform.Alarm{
		Type: "dormouse_MailUndelivered_" + d.Name, Severity: series.Major, Status: series.Active, Time: time.Now(),
		Text: "An email of the subscription " + d.Name + " has not reached all its recipients, and will not be retried.",
	})
	s.logger.Warn("an email about alarms has not reached all its recipients", "tenant", access.Named(d.tenant),
		"subscription", d.Name, "recipients", to, "alarmRaised", err == nil)
}

// addUnlisted increases the count of delivered messages without adding them to the list of recent
// messages.
func (h *health) addUnlisted(messages int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.figures.Delivered += uint64(messages)
}

// isMailing reports whether e is an active email subscription, whose mail.Mailer is running on some
// node. The stored cursors of such a subscription cannot be used to detect lost changes. They lag behind,
// because the Mailer keeps the alarms that it has read in memory until it sends the next email.
func (s *shared) isMailing(e *entry) bool {
	return e.definition.Record.isMail() && e.stop != nil && s.o.Mail != nil
}

// plannedDelay returns how long a subscription's changes may wait before the wait counts as lag. This
// is the summary period for a mail subscription, and 0 for all others.
func (s *shared) plannedDelay(r feed.Reader) time.Duration {
	if e := s.findEntry(r); !e.definition.Record.isMail() || s.o.Mail == nil {
		return 0
	}
	return s.o.Mail.Period
}
