package telemetry

import (
	"cmp"
	"context"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/core/present"
)

// list collects the events or alarms for one page from every shard that has some of the requested
// sources, and returns them in list order. The result can be longer than the page, which shows that
// another page follows.
func (s *Service) list(ctx context.Context, f *api.ReportFilter, p api.Page, a reportArgs) (all []report, total int64, err error) {
	a = a.matching(f)
	a.Revert = !f.Revert
	a.Limit = p.Size + 1
	a.Count = p.Total
	a.Groups = f.Groups
	if selectsNothing(f.Groups) {
		return nil, 0, nil
	}
	skip := 0
	if p.Cursor == "" {
		skip = int(min(p.Skip, maxSkip+1))
		a.Limit += skip
	} else if a.After, a.Tie, err = parseCursor(p.Cursor); err != nil {
		return nil, 0, err
	}
	if skip > maxSkip {
		return nil, 0, api.Refuse(api.ErrUnprocessable, "This page is too far into the list to be requested by number. "+
			"Follow the next links, or specify a time range.")
	}
	a.Inline = inlineSize(a.Limit)
	view := s.request()
	if err := listing.ReadAll(ctx, view.State, f.Sources, view.checkSource); err != nil {
		return nil, 0, err
	}
	sources := f.Sources
	if f.Devices != nil {
		sources = f.Devices.Among(sources)
		if len(sources) == 0 {
			return nil, 0, nil
		}
	}
	all, total, err = s.gatherReports(ctx, a, s.byShard(sources))
	return all[min(skip, len(all)):], total, err
}

// Reported returns one page of the tenant's events that match the filter, including lifecycle events
// such as registrations. It implements api.Telemetry.
func (s *Service) Reported(ctx context.Context, f api.ReportFilter, p api.Page) (api.List[platform.Event], error) {
	return readPage(ctx, s, &f, p, reportArgs{}, (*Service).event)
}

// event converts a stored event to its API form, and adds the name of the event's source.
func (s *Service) event(r *report) (platform.Event, error) {
	key, _ := series.ParseID(r.At)
	stored, _, _, err := series.ParseReport(key, r.Stored)
	if err == nil && stored == nil {
		err = series.ErrRecord
	}
	if err != nil {
		return platform.Event{}, err
	}
	e, err := present.Event(key, stored)
	e.ID = r.ID // the ID of a lifecycle event differs from its key
	e.Name = r.Source
	if err == nil && e.Name == "" {
		e.Name, _, _, err = s.Sources.Source(s.tenant, key.Device)
	}
	return e, err
}

func noEvent(id string) error {
	return api.Refuse(api.ErrNotFound, "There is no event with ID %q.", id)
}

// ReportedEvent returns the event or lifecycle event with the given ID, or api.ErrNotFound. It
// implements api.Telemetry.
func (s *Service) ReportedEvent(ctx context.Context, id string) (platform.Event, error) {
	k, ok := series.ParseID(id)
	if !ok {
		e, err := s.Lives(s.tenant).Event(ctx, id)
		if kept := s.kept(); err == nil && e.Time.UnixMilli() < kept.reportCutoff(Events, e.Source, &series.Report{Type: e.Type}) {
			err = noEvent(id)
		}
		return e, err
	}
	r, err := s.readReport(ctx, k, false, noEvent(id))
	if err != nil {
		return platform.Event{}, err
	}
	return s.event(r)
}

// oneArgs are the arguments of a call that reads one event or alarm by its ID.
type oneArgs struct {
	keyArgs
	Alarm bool `json:"alarm,omitempty"`
}

var findReport = owner.New("findReport", owner.Again, onSnapshot((*Service).findReport))

// readReport reads the event with the key k. If the argument alarm is true, it instead reads the alarm with that
// key, whatever its status. If there is no such item, it returns the error that the caller passed as missing.
func (s *Service) readReport(ctx context.Context, k series.Key, alarm bool, missing error) (*report, error) {
	if err := s.checkSource(k.Device); isNotFound(err) {
		return nil, missing
	} else if err != nil {
		return nil, err
	}
	all, err := findReport.Call(ctx, s, oneArgs{keyArgs{k.ID()}, alarm})
	if err != nil || len(all.Items) == 0 {
		return nil, cmp.Or(err, missing)
	}
	return &all.Items[0], nil
}

// findReport reads one event or alarm at the leader of its shard. The result is empty if the item does
// not exist or has expired.
func (s *Service) findReport(_ context.Context, _ owner.Here, a *oneArgs) (found reports, err error) {
	k := a.key()
	p, has, err := s.place(k.Device)
	if err != nil || !has {
		return found, err
	}
	if a.Alarm {
		if k, err = p.AlarmKey(k); err != nil {
			return found, err
		}
	}
	r, err := p.Report(k, a.Alarm)
	kept := s.kept()
	switch {
	case r != nil && kept.hides(*r):
		return found, nil // expired, and will be deleted in the background
	case err != nil || r == nil:
		return found, err
	case r.Alarm != nil:
		found.Items = []report{{At: r.Key.ID(), ID: a.ID, Stored: r.Alarm.Append(nil)}}
	default:
		found.Items = []report{{At: r.Key.ID(), ID: a.ID, Stored: r.Event.Append(nil)}}
	}
	return found, nil
}

var createEvent = owner.New("createEvent", owner.Once, (*Service).createEvent)

// CreateEvent stores an event and returns the event with its ID. It rejects an event that has already
// expired under the retention rules. The method implements api.Telemetry.
func (s *Service) CreateEvent(ctx context.Context, e platform.Event) (platform.Event, error) {
	kept := s.kept()
	if e.Time.UnixMilli() < kept.Of(Events, e.Source, e.Type, func(fragment string) bool { return e.Other.Get(fragment) != nil }) {
		return e, tooOld(e.Time)
	}
	made, err := createEvent.Call(ctx, s, newArgs{Device: e.Source, New: raws(platform.AppendEvent(nil, &e, ""))})
	if err != nil {
		return e, err
	}
	return s.event(&made)
}

func (s *Service) createEvent(ctx context.Context, at owner.Here, a *newArgs) (made report, err error) {
	if len(a.New) != 1 {
		return made, api.ErrBadRequest
	}
	e, err := platform.ParseNewEvent(a.New[0])
	if err != nil {
		return made, api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	stored := series.Event{Report: series.Report{Type: e.Type, Text: e.Text}}
	if len(e.Other) > 0 {
		stored.Other = e.Other.Append(nil)
	}
	return owner.Result(func(made *report) error {
		return s.write(ctx, at, a.Device, asNew, func(now time.Time, r *history.Recorder, b *wire.Batch) error {
			stored.Created = now
			stored.Updated = now
			k, _, err := r.Happened(e.Time, false, &stored, b)
			*made = report{At: k.ID(), ID: k.ID(), Stored: stored.Append(nil)}
			return err
		})
	})
}

// changeArgs are the arguments of a call that changes one event, or deletes the event if Change is nil.
type changeArgs struct {
	keyArgs
	Change *platform.EventChange `json:"change,omitempty"`
	If     *reportArgs           `json:"if,omitempty"` // if set, an event that does not match is treated as missing
}

var changeEvent = owner.New("changeEvent", owner.Again, (*Service).changeEvent)

func (s *Service) changeEvent(ctx context.Context, at owner.Here, a *changeArgs) (made report, err error) {
	k := a.key()
	ctx, unlock, err := s.locks.events.Lock(ctx, k)
	if err != nil {
		return report{}, err
	}
	defer unlock()
	made, err = owner.Result(func(made *report) error {
		return s.write(ctx, at, k.Device, asEventChange, func(now time.Time, r *history.Recorder, b *wire.Batch) error {
			e, err := r.ChangeEvent(k, func(e *series.Event) (keep bool, err error) {
				if a.If != nil && !(a.If.coversTime(k.Time) && a.If.matchesEvent(e)) {
					return true, noEvent(a.ID)
				}
				if a.Change == nil {
					dropFile(b, k.Device, e)
					return false, nil
				}
				if a.Change.Text != nil {
					e.Text = *a.Change.Text
				}
				e.Updated = now
				e.Other, err = merged(e.Other, a.Change.Other)
				return true, err
			}, b)
			if e != nil {
				*made = report{At: a.ID, ID: a.ID, Stored: e.Append(nil)}
			}
			return err
		})
	})
	if err == nil && made.Stored == nil {
		err = noEvent(a.ID)
	}
	return made, err
}

// merged applies an update to the stored custom JSON fields (fragments) of an event or alarm. It returns the
// new JSON, or nil if no field is left. A field whose new value is null is removed. It returns an error if
// the result grows beyond platform.MaxBody.
func merged(stored []byte, change platform.Fragments) ([]byte, error) {
	var members platform.Fragments
	if stored != nil {
		var err error
		if members, err = platform.ParseFragments(stored); err != nil {
			return nil, err
		}
	}
	members = members.Merge(change)
	if len(members) == 0 {
		return nil, nil
	}
	all := members.Append(nil)
	if len(all) > max(len(stored), platform.MaxBody) {
		return nil, api.Refuse(api.ErrTooLarge, "The fragments would exceed the limit of %d bytes in total.", platform.MaxBody)
	}
	return all, nil
}

// UpdateEvent changes the text or fragments of an event, and returns the updated event. Lifecycle
// events cannot be changed. The method implements api.Telemetry.
func (s *Service) UpdateEvent(ctx context.Context, id string, c platform.EventChange) (platform.Event, error) {
	if err := s.changeable(ctx, id); err != nil {
		return platform.Event{}, err
	}
	made, err := changeEvent.Call(ctx, s, changeArgs{keyArgs: keyArgs{id}, Change: &c})
	if err != nil {
		return platform.Event{}, err
	}
	return s.event(&made)
}

// DeleteEvent deletes an event together with its attached file. Lifecycle events cannot be deleted. The
// method implements api.Telemetry.
func (s *Service) DeleteEvent(ctx context.Context, id string) error {
	if err := s.changeable(ctx, id); err != nil {
		return err
	}
	return changeEvent.Do(ctx, s, changeArgs{keyArgs: keyArgs{id}})
}

// changeable returns an error unless id has the form of an event that can be changed. Lifecycle events,
// which record registrations and bootstraps, are read-only.
func (s *Service) changeable(ctx context.Context, id string) error {
	if _, ok := series.ParseID(id); ok {
		return nil
	}
	if _, err := s.Lives(s.tenant).Event(ctx, id); err != nil {
		return err
	}
	return api.Refuse(api.ErrUnprocessable, "Registration and bootstrap events cannot be changed.")
}
