package subscriptions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
	"dormouse/node/service/selections"
)

const (
	maxEditTries = 3           // attempts of an update that conflicts with concurrent updates
	clockSlack   = time.Minute // how far a client's clock may be ahead of the node's
	// stopPatience is how long pausing or removing a subscription waits for the shards to confirm. A
	// shard that cannot be reached applies the change by itself within refreshEvery.
	stopPatience = 2 * time.Second
)

// Create creates a subscription in the caller's tenant. It returns after every shard has started to log
// changes for the subscription.
func (s *Service) Create(ctx context.Context, by *access.Principal, c Change) (Subscription, error) {
	if err := system.CheckName(c.Name); err != nil {
		return Subscription{}, err
	}
	if c.Target == nil {
		return Subscription{}, api.Refuse(api.ErrUnprocessable, `%s: is required, for example {"type":"webhook","url":"https://example.com/hook"}.`, platform.Field("target"))
	}
	d := definition{system.Defined[record]{Name: c.Name, Record: record{ID: rand.Uint64(), Created: time.Now().UTC()}}, access.Stored(by.Tenant)}
	binder := s.use.In(ctx, d.tenant)
	newSecret, err := s.applyChange(binder, by, &d, &c)
	if err != nil {
		return Subscription{}, err
	}
	if d.Revision, err = s.o.Group.Define(ctx, by, kind.Creating(d.Name, d.Record)); err != nil {
		return Subscription{}, err
	}
	if err := s.syncShards(ctx, d.tenant, d.Revision); err != nil {
		s.undoCreate(context.WithoutCancel(ctx), &d)
		return Subscription{}, err
	}
	made := d.present(binder)
	made.Target.Secret = newSecret
	return made, nil
}

// undoCreate removes a new subscription for which some shard could not start logging, so that the
// client can retry with the same name. The leaders of the shards remove its log readers.
func (s *shared) undoCreate(ctx context.Context, d *definition) {
	ctx, cancel := context.WithTimeout(ctx, stopPatience)
	defer cancel()
	if err := kind.Remove(ctx, s.o.Group, system.NodeIn(d.tenant), d.Name, d.Revision); err != nil {
		s.logger.Warn("creating a subscription failed, and the incomplete subscription cannot be removed", "tenant", access.Named(d.tenant), "subscription", d.Name, "error", err)
	}
}

// Update changes the named subscription. If what it sends or its target changes, it returns
// after every shard has applied the new definition. For other changes, it waits at most stopPatience.
func (s *Service) Update(ctx context.Context, by *access.Principal, name string, c Change) (Subscription, error) {
	if c.Name != "" && c.Name != name {
		return Subscription{}, api.RefuseField(api.ErrUnprocessable, "name", "a subscription cannot be renamed. Create a new subscription instead.")
	}
	var newSecret string
	binder := s.use.In(ctx, access.Stored(by.Tenant))
	d, err := s.edit(ctx, by, name, func(d *definition) (err error) {
		removed := d.Record.RemovedGroups
		err = by.Must(d.Record.readPermissions())
		if err == nil {
			newSecret, err = s.applyChange(binder, by, d, &c)
		}
		if err == nil {
			err = s.noteStops(ctx, d, removed)
		}
		return err
	})
	if err != nil {
		return Subscription{}, err
	}
	if c.Kinds == nil && !c.ChangesSelector() && c.IncludeUnknown == nil && c.Attributes == nil && c.Target == nil {
		s.notifyShards(ctx, d.tenant, d.Revision)
	} else if err := s.syncShards(ctx, d.tenant, d.Revision); err != nil {
		return Subscription{}, fmt.Errorf("%w (%v)", api.Refuse(api.ErrBusy, "The change was saved, but some shards have not confirmed it yet. Send the request again."), err)
	}
	changed := d.present(binder)
	changed.Target.Secret = newSecret
	return changed, nil
}

// applyChange validates the fields that are set in c, and writes them to the subscription's record in
// d. If it generates a signing secret for a webhook, it returns that secret.
func (s *shared) applyChange(b *selections.Binder, by *access.Principal, d *definition, c *Change) (newSecret string, err error) {
	r := &d.Record
	before := d.Record
	if c.Kinds != nil {
		kinds, err := changelog.ParseKinds(c.Kinds...)
		if err != nil {
			return "", api.RefuseField(api.ErrUnprocessable, "kinds", "%v.", err)
		}
		r.Kinds, r.FormerKinds = kinds, (r.FormerKinds|r.Kinds)&^kinds
	}
	if err := s.applyChoice(b, by, r, c); err != nil {
		return "", err
	}
	if c.Filter != nil {
		r.Filter = *c.Filter
	}
	if c.RateLimit != nil {
		r.RateLimit = *c.RateLimit
	}
	switch {
	case c.Paused == nil:
	case !*c.Paused:
		r.PauseReason = ""
		r.PauseCode = ""
	case r.PauseReason == "":
		r.PauseReason = by.Actor() + " " + msgcode.PausedByUser.Text()
		r.PauseCode = msgcode.PausedByUser
	}
	if err := r.check(); err != nil {
		return "", api.Refuse(api.ErrUnprocessable, "%v.", err)
	}
	if r.Filter != before.Filter || r.Kinds != before.Kinds { // an unchanged filter must not prevent pausing or changing the target
		filter, _ := feed.ParseFilter(r.Filter) // r.check has validated the filter
		err := filter.CheckFor(r.Kinds)
		if err == nil && cmp.Or(c.Target, &r.Target).Type == target.TypeMail {
			err = filter.CheckForMail()
		}
		if err != nil {
			return "", api.RefuseField(api.ErrUnprocessable, "filter", "%v.", err)
		}
	}
	if c.Target == nil {
		return "", r.checkMail()
	}
	complete, newSecret, err := s.completeTarget(d, *c.Target, c.nullInTarget)
	if err != nil {
		return "", err
	}
	if old := &r.Target; complete.Commands && (!old.Commands || old.CommandTopic != complete.CommandTopic || old.URL != complete.URL) {
		r.CommandSession = rand.Uint32()
	}
	s.sealTarget(d, complete)
	return newSecret, r.checkMail()
}

// edit loads the named subscription, lets change modify it, and stores the result. If the subscription
// was changed concurrently or this node's copy was outdated, edit starts again, for at most
// maxEditTries attempts.
func (s *Service) edit(ctx context.Context, by *access.Principal, name string, change func(*definition) error) (d definition, err error) {
	tenant := access.Stored(by.Tenant)
	for range maxEditTries {
		d, err = s.find(tenant, name)
		if err == nil {
			err = change(&d)
		}
		if err != nil {
			return d, err
		}
		d.Revision, err = kind.Put(ctx, s.o.Group, by, name, d.Record, d.Revision)
		if !errors.Is(err, api.ErrConflict) || s.catchUp(ctx, tenant) != nil {
			break
		}
	}
	return d, err
}

// Removal is the plan for deleting a subscription.
type Removal struct {
	api.Plan
	definition definition
	unsent     unsent
}

// PlanRemoval counts the messages that the target would never receive if the named subscription were removed.
func (s *Service) PlanRemoval(ctx context.Context, by *access.Principal, name string) (*Removal, error) {
	d, err := s.findFor(by, name)
	if err != nil {
		return nil, err
	}
	n := s.countUnsent(ctx, &d, unsentScope{})
	return &Removal{d.planDiscarding(n, "Removing the subscription "+name+" discards %s."), d, n}, nil
}

// Remove deletes a subscription and its dead letters. The audit entry counts the messages that the
// target has not received.
func (s *Service) Remove(ctx context.Context, by *access.Principal, p *Removal) error {
	d := &p.definition
	revision, err := s.o.Group.Define(ctx, by, kind.Removing(d.Name, 0).WithDetails(p.unsent))
	if err == nil {
		s.notifyShards(ctx, d.tenant, revision)
	}
	return err
}

// Move is the plan for moving a subscription's position in the change log.
type Move struct {
	api.Plan
	definition definition
	to         time.Time
	skipped    unsent
}

// PlanRewind counts the waiting messages that the named subscription would skip if its delivery continued with the changes
// that were committed at or after the time to.
func (s *Service) PlanRewind(ctx context.Context, by *access.Principal, name string, to time.Time) (*Move, error) {
	d, err := s.findFor(by, name)
	if err != nil {
		return nil, err
	}
	if to.After(time.Now().Add(clockSlack)) || to.Unix() < 0 {
		return nil, api.RefuseField(api.ErrUnprocessable, "time", "must not be before 1970 or in the future.")
	}
	n := s.countUnsent(ctx, &d, unsentScope{Before: max(changelog.NumberAt(to), 1)})
	n.DeadLetters = 0 // they stay
	message := "This time lies after the position of the subscription " + name + ", so it skips %s for good. The target gets a gap message instead."
	return &Move{d.planDiscarding(n, message), d, to, n}, nil
}

// Rewind moves a subscription's position in the change log. What it skips is reported as a gap.
func (s *Service) Rewind(ctx context.Context, by *access.Principal, p *Move) (Subscription, error) {
	d := p.definition
	to := p.to
	s.findGaps(ctx, &d, max(changelog.NumberAt(to), 1)) // after the move, these gaps could not be detected
	// Continue even if Seek fails: the shards that did move must restart their delivery, whether or not
	// the others moved.
	seekErr := s.o.Log.Seek(ctx, d.reader(), to, p.skipped.firstRows)
	d, err := s.edit(ctx, by, d.Name, func(d *definition) error { d.Record.RewoundTo = to.UTC(); return nil })
	if err == nil {
		s.notifyShards(ctx, d.tenant, d.Revision)
	}
	return d.present(s.use.In(ctx, d.tenant)), errors.Join(seekErr, err)
}

// pauseForTarget pauses a subscription because its target has reported that it accepts no more
// messages. It does nothing if the subscription has been changed since d was read.
func (s *shared) pauseForTarget(ctx context.Context, d definition, reason string) {
	d.Record.PauseReason = reason
	d.Record.PauseCode = ""
	_, err := kind.Put(ctx, s.o.Group, system.NodeIn(d.tenant), d.Name, d.Record, d.Revision)
	if err != nil && ctx.Err() == nil && !errors.Is(err, api.ErrConflict) && !errors.Is(err, api.ErrNotFound) {
		s.logger.Warn("a subscription cannot be paused", "tenant", access.Named(d.tenant), "subscription", d.Name, "error", err)
	}
}

// RemoveTenant removes all subscriptions of a tenant that is being deleted. It must be called before
// the tenant's change log is deleted, because the leaders of the shards would otherwise recreate the
// log readers.
func (s *Service) RemoveTenant(ctx context.Context, tenant string) error {
	list, err := s.definitionsOf(tenant)
	if err != nil || len(list) == 0 {
		return err
	}
	var edits []system.Edit
	for _, d := range list {
		edits = append(edits, kind.Removing(d.Name, 0))
	}
	revision, err := s.o.Group.Define(ctx, system.NodeIn(tenant), edits...)
	if err == nil {
		s.notifyShards(ctx, tenant, revision)
	}
	return err
}

// IsPausedByPerson reports whether a user, rather than the server, has paused the subscription.
func IsPausedByPerson(s *Status) bool {
	return msgcode.OfSubscriptionPause(msgcode.Code(s.PauseCode), s.PauseReason) == msgcode.PausedByUser
}
