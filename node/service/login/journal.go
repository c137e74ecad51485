package login

import (
	"context"
	"slices"
	"sync"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

const (
	// maxDeeds bounds the changes that wait for their audit entries at a node; who makes
	// another one waits.
	maxDeeds = 4096
	// queueWithin limits how long a change waits for a place among those.
	queueWithin = 30 * time.Second
	// together is how many entries are written in one turn at most.
	together = 256
	// writeWithin bounds one try to write them, and lastWords what is written when the
	// node stops.
	writeWithin = 10 * time.Second
	lastWords   = 2 * time.Second
)

// Record has an entry written in the audit of the tenant that he acts in, soon, for a
// change that others made: the two lie in different shards, and what a crash leaves
// between them is a change without an entry. Keep writes it, and once Keep has
// ended, Record does so itself.
//
// Record ignores the end of its context, because the change has been made even if its request has been cancelled since.
func (s *Service) Record(ctx context.Context, by *access.Principal, r access.Record) error {
	r.Before, r.After = raw(r.Before), raw(r.After)
	select {
	case s.deeds <- access.Deed{By: *by, Record: r}:
		if s.hasStopped.Load() { // a node that stops still finishes its requests
			s.writeRest(ctx)
		}
		return nil
	case <-time.After(queueWithin):
		return api.Refuse(api.ErrBusy, "The server is busy: changes are being made faster than the audit log can be written.")
	}
}

// RecordFirst implements api.Access.
func (s *Service) RecordFirst(ctx context.Context, by *access.Principal, records []access.Record) error {
	for some := range slices.Chunk(records, together) {
		var list []access.Deed
		for _, r := range some {
			r.Before = raw(r.Before)
			r.After = raw(r.After)
			list = append(list, access.Deed{By: *by, Record: r})
		}
		err := writeAudit.Do(ctx, s, by, shapeOfDeeds(list))
		if err != nil {
			return err
		}
	}
	return nil
}

// raw is what an entry shows of a record, taken now: the record is the caller's.
func raw(record any) any {
	if shown := access.Shown(record); shown != nil {
		return shown
	}
	return nil
}

// writeAudit writes audit entries, each in the tenant that it was done in.
func (s *Service) writeAudit(ctx context.Context, at owner.Here, _ *access.Principal, list *[]deedShape) error {
	return s.turn(ctx, at, nil, func(c *change) error {
		for i := range *list {
			d := (*list)[i].deed()
			c.By = &d.By
			if _, known, err := c.tenant(d.By.Tenant); err != nil {
				return err
			} else if !known {
				continue // it was removed meanwhile, with its audit
			}
			if err := c.Note(d.By.Tenant, d.Activity, d.What, d.Before, d.After); err != nil {
				return err
			}
		}
		return nil
	})
}

// Keep writes what Record was given, many at a time, until ctx is done and nothing is
// left. What cannot be written is told by the log.
func (s *Service) Keep(ctx context.Context) {
	var background sync.WaitGroup
	defer background.Wait()
	background.Go(func() { s.keepLogins(ctx) })
	for {
		select {
		case d := <-s.deeds:
			s.write(context.WithoutCancel(ctx), s.gather(d), writeWithin)
		case <-ctx.Done():
			s.hasStopped.Store(true)
			s.writeRest(ctx)
			return
		}
	}
}

// writeRest writes the entries that are waiting. It may be called concurrently.
func (s *Service) writeRest(ctx context.Context) {
	for {
		select {
		case d := <-s.deeds:
			s.write(context.WithoutCancel(ctx), s.gather(d), lastWords)
		default:
			return
		}
	}
}

func (s *Service) gather(first access.Deed) []access.Deed {
	list := []access.Deed{first}
	for len(list) < together {
		select {
		case d := <-s.deeds:
			list = append(list, d)
		default:
			return list
		}
	}
	return list
}

func (s *Service) write(ctx context.Context, list []access.Deed, within time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	if err := writeAudit.Do(ctx, s, nil, shapeOfDeeds(list)); err != nil {
		for _, d := range list {
			s.o.Log.Error("writing to the audit log failed; the entry for this change may be missing", "who", d.By.Actor(), "tenant", d.By.Tenant, "did", d.Activity, "to", d.What, "error", err)
		}
	}
}
