package mail

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/definitions"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
)

// edit implements definitions.Rules.Edit. A period that has been sent is not sent again after a change.
func (s *Reports) edit(ctx context.Context, by *access.Principal, d *definition, c *ReportChange) (definitions.Review, error) {
	if d.IsNew() {
		d.Record.ID = rand.Uint64()
	}
	return definitions.Review{Selector: c.Query, Filter: c.Filter()}, s.applyChange(ctx, by, d, c, true)
}

// checkFile implements definitions.Rules.Check.
func (s *Reports) checkFile(ctx context.Context, by *access.Principal, name string, c *ReportChange) (Report, error) {
	d := definition{Tenant: by.Tenant}
	err := s.applyChange(ctx, by, &d, c, false)
	return Report{Name: name, ReportDefinition: d.Record.ReportDefinition, Paused: d.Record.PauseReason != ""}, err
}

// applyChange writes a request's fields to d and validates them. The query and the recipients are checked only if
// they change, so that a report can be paused although its group or its domain is gone. If mustExist is false, the
// query may name groups and devices that do not exist.
func (s *Reports) applyChange(ctx context.Context, by *access.Principal, d *definition, c *ReportChange, mustExist bool) error {
	if err := by.Must(readsContent); err != nil {
		return err
	}
	r := &d.Record
	before := d.Record
	r.apply(c, by.Actor())
	if err := r.check(); err != nil {
		return invalid("%v", err)
	}
	if err := api.CheckIncludeUnknown(r.IncludeUnknown, s.o.Group.FormatLevel()); err != nil {
		return err
	}
	if !slices.Equal(r.To, before.To) {
		if err := s.o.Mail.CheckRecipients(r.To); err != nil {
			return invalidField("to", "%v", err)
		}
	}
	if c.onlyPauses() {
		return nil
	}
	names := s.Binder(ctx, d.Tenant)
	// Another group may have taken a name in the stored text, so an omitted query is bound again only if it has lost a group.
	keepsBinding := c.Query == nil && names.Check(before.selection()) == nil
	if c.Query == nil && !keepsBinding {
		r.Query = before.shownQuery(names.Show)
	}
	var err error
	isSame := r.Query == before.Query || r.Query == before.shownQuery(names.Show)
	if !isSame || r.Type != before.Type || r.Every != before.Every {
		err = s.checkQuery(ctx, d, mustExist)
	}
	if err == nil && mustExist && !keepsBinding {
		err = r.bind(names, &before)
	}
	if err == nil && mustExist && !isSame {
		err = names.Check(r.selection())
	}
	if isUserError(err) {
		return invalidField("query", "%v", api.MessageOf(err))
	}
	return err
}

func (s *Reports) checkQuery(ctx context.Context, d *definition, mustExist bool) error {
	r := &d.Record
	err := s.o.Exporters[r.Type].Check(ctx, d.Tenant, r.Query, r.Every)
	if err == nil || !mustExist && errors.Is(err, api.ErrNotFound) {
		_, err = groups.ParseSelection("", FilterOf(r.Query))
	}
	if err == nil {
		_, err = search.Parse(selectionText(r.Query))
	}
	return cmp.Or(err, search.CheckLevel(FilterOf(r.Query), s.o.Group.FormatLevel()))
}

// readsContent holds the permissions that a user needs besides access.TenantAdmin. Without them, a restricted token
// could mail data to its owner that it may not read.
const readsContent = access.InventoryRead | access.DataRead

// isUserError reports whether err describes a mistake in a query, rather than a failure of the cluster.
func isUserError(err error) bool {
	return errors.Is(err, api.ErrUnprocessable) || errors.Is(err, api.ErrBadRequest) ||
		errors.Is(err, api.ErrNotFound) || errors.Is(err, search.ErrBounds)
}

// Remove deletes the named report. No email of the report is begun after Remove has returned.
func (s *Reports) Remove(ctx context.Context, by *access.Principal, name string) error {
	if err := s.Collection.Remove(ctx, by, name); err != nil {
		return err
	}
	if err := dropProgress.Do(ctx, s, nil, by.Tenant); err != nil {
		s.logger.Warn("the progress of a removed report stays stored until the next report is removed",
			"tenant", by.Tenant, "report", name, "error", err)
	}
	return nil
}

// show returns a tenant's reports with the state of their delivery.
func (s *Reports) show(ctx context.Context, tenant string, defined []definition) (list []Report, err error) {
	list = make([]Report, len(defined))
	names := s.Binder(ctx, tenant)
	for i := range list {
		list[i], err = s.present(names, &defined[i])
		if err != nil {
			return list, err
		}
	}
	return list, nil
}

func (s *Reports) present(names *selections.Binder, d *definition) (Report, error) {
	p, err := loadProgress(s.o.Group, d)
	if err != nil {
		return Report{}, err
	}
	when, err := d.Record.schedule()
	if err != nil {
		return Report{}, err
	}
	r := Report{
		Name: d.Name, ReportDefinition: d.Record.ReportDefinition, Paused: d.Record.PauseReason != "", PauseReason: d.Record.PauseReason,
		State: ReportScheduled, LastPeriod: p.LastPeriod, LastSent: p.LastSent, LastError: p.LastError,
	}
	r.Query = d.Record.shownQuery(names.Show)
	wall := time.Now()
	now := s.door.Env.ScheduleTime(wall)
	next := p.nextTask(d, when, now)
	switch {
	case r.Paused:
		r.State = ReportPaused
	case s.isSuspended(d):
		r.State = ReportSuspended
	case p.isClaimed(now):
		r.State = ReportSending
		r.NextPeriod = p.Period
	default:
		r.NextPeriod = next.period.label
		r.NextTime = next.due.UTC()
		if stop := checkGroups(names, &d.Record); isUserError(stop) {
			_, sentence := api.Judge(stop)
			r.State = ReportFailing
			r.LastError = cmp.Or(r.LastError, newProblem(wall.UTC(), sentence))
		} else if p.isFailing() {
			r.State = ReportFailing
		} else if p.Waits > 0 && p.Period == next.period.label && p.Period != p.LastPeriod {
			r.State = ReportWaiting
		} else if s.door.Env.DistrustsClock(wall) {
			r.LastError = newProblem(wall.UTC(), nodeenv.WaitsForClock)
		}
	}
	return r, nil
}

func (s *Reports) isSuspended(d *definition) bool { return s.o.Suspended()[access.Stored(d.Tenant)] }

// SendNow sends one period of a report immediately, even if the report is paused, and returns when the SMTP server
// has responded. An empty label selects the latest period that is due. The email is an additional one: it has a new
// Message-ID, and changes neither the schedule nor the report's last period and last error.
func (s *Reports) SendNow(ctx context.Context, by *access.Principal, name, label string) (ReportSent, error) {
	if err := by.Must(access.TenantAdmin | readsContent); err != nil {
		return ReportSent{}, err
	}
	d, err := s.Find(by.Tenant, name)
	if err != nil {
		return ReportSent{}, err
	}
	when, err := d.Record.schedule()
	if err != nil {
		return ReportSent{}, err
	}
	p := when.latestDue(s.door.Env.ScheduleTime(time.Now()))
	if label != "" {
		named, ok := when.parse(label, 0)
		if !ok || named.from.Year() < 1970 || named.to.After(time.Now()) {
			return ReportSent{}, invalidField("period", "must be a %s that has ended, such as %s, not %.40q", d.Record.Every, p.label, label)
		}
		p = named
	}
	if _, busy := s.requested.LoadOrStore(by.Tenant, true); busy {
		return ReportSent{}, api.Refuse(api.ErrLimit, "This node is already sending a report on request for the tenant. "+
			"Try again when that report has been sent.")
	}
	defer s.requested.Delete(by.Tenant)
	ctx, cancel := context.WithTimeout(ctx, AttemptTimeout)
	defer cancel()
	exporting, stopExport := context.WithTimeout(ctx, exportTimeout)
	defer stopExport()
	e, err := s.prepare(exporting, &d, when, p, false)
	if isUserError(err) { // the status 404 of a removed group would wrongly say that the report does not exist
		_, message := api.Judge(err)
		return ReportSent{}, invalid("The report was not sent. %s", message)
	}
	if err != nil {
		return ReportSent{}, err
	}
	receipt, err := s.deliver(ctx, e, d.Record.To)
	if errors.Is(err, ErrUnconfirmed) {
		return ReportSent{}, api.Refuse(api.ErrUnknown, "The mail server has not confirmed the report, but may still deliver it.")
	}
	if err != nil {
		return ReportSent{}, api.Refuse(api.ErrBusy, "The report was not sent, because %v.", err)
	}
	return ReportSent{Period: p.label, Attached: e.file != nil, Warning: receipt.Problem}, nil
}
