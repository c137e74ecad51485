package fleet

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

// AddChild implements api.Relations: the parent's end first, then the child's, then a
// look whether that closed a circle or the parent went meanwhile. Of two calls that
// close one together at least one sees what the other wrote.
func (f *Fleet) AddChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object) error {
	return f.protectData(ctx, r, api.ConfigLink{Group: parent, Member: child}, func(ctx context.Context) error {
		return f.changeParent(ctx, parent, r, child, true, func() error { return f.addChild(ctx, parent, r, child) })
	})
}

func (f *Fleet) addChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object) error {
	up := groups.Link{Object: child, Relation: r.Reverse(), Other: parent}
	if err := f.noCircle(parent, child); err != nil {
		return err
	}
	stamp := groups.NewStamp(time.Now(), f.env.Random())
	if _, err := relate.Call(ctx, f, linkArgs{up.Reverse(), stamp}); err != nil {
		return err
	}
	end, err := relate.Call(ctx, f, linkArgs{up, stamp})
	if errors.Is(err, api.ErrNotFound) || errors.Is(err, api.ErrLimit) { // the child's end is surely not there
		f.tidy(context.WithoutCancel(ctx), up.Reverse(), stamp)
	}
	if err != nil {
		return err // the parent's end alone is no relation, and goes with the sweep
	}
	if there := end.Stamp; there != stamp { // they were related already, by the stamp that both ends should have
		_, err := relate.Call(ctx, f, linkArgs{up.Reverse(), there})
		return err
	}
	err = f.noCircle(parent, child)
	if err == nil {
		var left groups.Stamp
		if left, err = f.request().graph().Stamp(up.Reverse()); err == nil && left == 0 {
			err = noObject(parent)
		}
	}
	if errors.Is(err, api.ErrConflict) || errors.Is(err, api.ErrNotFound) {
		return errors.Join(err, f.removeChild(ctx, parent, r, child))
	}
	return err
}

// noCircle refuses a child that is the parent or above it.
func (f *Fleet) noCircle(parent, child ids.Object) error {
	up := groups.Climb{Graph: f.request().graph()}
	switch above, full, err := up.Reaches(parent, child); {
	case err != nil:
		return err
	case above:
		return api.Refuse(api.ErrConflict, "The managed object %s cannot be a child of %s, because it would become its own ancestor.", child, parent)
	case full:
		return api.Refuse(api.ErrLimit, "The limit of %d ancestors is exceeded for the managed object %s.", groups.MaxAbove, parent)
	}
	return nil
}

// RemoveChild implements api.Relations.
func (f *Fleet) RemoveChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object) error {
	return f.protectData(ctx, r, api.ConfigLink{Group: parent, Member: child, Removed: true}, func(ctx context.Context) error {
		return f.changeParent(ctx, parent, r, child, false, func() error { return f.removeChild(ctx, parent, r, child) })
	})
}

func (f *Fleet) removeChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object) error {
	up := groups.Link{Object: child, Relation: r.Reverse(), Other: parent}
	before, err := f.request().graph().Stamp(up)
	if err == nil {
		err = f.keepsEndDevice(parent, r, child)
	}
	if err != nil {
		return err
	}
	end, err := unrelate.Call(ctx, f, linkArgs{Link: up})
	if err != nil {
		return err
	}
	stamp := end.Stamp
	if stamp == 0 { // an earlier try did it, and its answer was lost
		stamp = before
	}
	f.tidy(ctx, up.Reverse(), stamp)
	return nil
}

// tidy removes the parent's end of what is no relation any more; the sweep does else.
func (f *Fleet) tidy(ctx context.Context, l groups.Link, s groups.Stamp) {
	if _, err := unrelate.Call(ctx, f, linkArgs{l, s}); err != nil {
		f.logger.Debug("cannot remove the parent's side of a relation; the periodic cleanup will remove it", "object", l.Object, "error", err)
	}
}

// linkArgs are one end of a relation.
type linkArgs struct {
	Link  groups.Link  `json:"link"`
	Stamp groups.Stamp `json:"stamp,omitempty"`
}

func (a linkArgs) Shard(env *endpoint.Env) ids.Shard { return env.Shards.OfObject(a.Link.Object) }

// stampResult is the stamp that an end has, or had.
type stampResult struct {
	Stamp groups.Stamp `json:"stamp,omitempty"`
}

// The steps of a relation.
var (
	relate   = owner.New("relate", owner.Again, (*Fleet).relate)
	unrelate = owner.New("unrelate", owner.Gone, (*Fleet).unrelate)
)

// relate writes one end of a relation: at the parent's end the stamp, at the child's,
// too, unless there is one already, and says which is there then. ErrNotFound where
// there is no such object.
func (f *Fleet) relate(ctx context.Context, at owner.Here, a *linkArgs) (stampResult, error) {
	l, s := a.Link, a.Stamp
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(l.Object))
	if err != nil {
		return stampResult{}, err
	}
	defer unlock()
	if _, found, err := f.object(l.Object, time.Now()); err != nil || !found {
		return stampResult{}, missing(err, found, l.Object)
	}
	if l.Relation.Parents() {
		before, err := f.graph().Stamp(l)
		if err != nil || before != 0 {
			return stampResult{before}, err
		}
		parents, err := f.graph().Parents(l.Object)
		if err != nil {
			return stampResult{}, err
		}
		if len(parents) >= groups.MaxParents {
			return stampResult{}, api.Refuse(api.ErrLimit, "The managed object %s has reached its limit of %d parents.", l.Object, len(parents))
		}
	}
	return stampResult{s}, f.writeAbout(ctx, at, l.Object, func(b *wire.Batch, child *changelog.Subject) {
		b.Put(wire.ClassRelation, l.Key(), s.Append(nil))
		logRelation(b, child, changelog.RelationAdded, l)
	})
}

// missing is why an object was not had. One that could not be read is not one that is gone:
// what is related to those is removed.
func missing(err error, found bool, id ids.Object) error {
	if err != nil || found {
		return err
	}
	return noObject(id)
}

// unrelate removes one end, and says what its stamp was: at the parent's end only the
// one that is given. ErrNotFound where there is none at the child's.
func (f *Fleet) unrelate(ctx context.Context, at owner.Here, a *linkArgs) (stampResult, error) {
	l, s := a.Link, a.Stamp
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(l.Object))
	if err != nil {
		return stampResult{}, err
	}
	defer unlock()
	if !f.whose.all { // the sweep may remove what is left of an object
		if _, found, err := f.object(l.Object, time.Now()); err != nil || !found {
			return stampResult{}, err
		}
	}
	before, err := f.graph().Stamp(l)
	switch {
	case err != nil, !l.Relation.Parents() && before != s:
		return stampResult{}, err
	case before == 0:
		return stampResult{}, api.Refuse(api.ErrNotFound, "The managed object %s is not one of the %s of %s.", l.Object, l.Relation.Reverse(), l.Other)
	}
	return stampResult{before}, f.writeAbout(ctx, at, l.Object, func(b *wire.Batch, child *changelog.Subject) {
		b.Delete(wire.ClassRelation, l.Key())
		logRelation(b, child, changelog.RelationRemoved, l)
	})
}
