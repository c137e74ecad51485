package fleet

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/nodeenv"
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
func (f *Fleet) AddChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object, consent ...string) error {
	return f.AddChildren(ctx, parent, r, []ids.Object{child}, consent...)
}

// AddChildren implements api.Relations.
func (f *Fleet) AddChildren(ctx context.Context, parent ids.Object, r platform.Relation, children []ids.Object, consent ...string) error {
	return f.changeChildren(ctx, parent, r, children, true, consent, func(ctx context.Context, child ids.Object) error {
		return f.changeParent(ctx, parent, r, child, true, func() error { return f.addChild(ctx, parent, r, child) })
	})
}

// AddMembers is like AddChildren for a group, but passes each failure to onFailure, and continues if that returns nil.
// It calls onFailure concurrently.
func (f *Fleet) AddMembers(ctx context.Context, group ids.Object, members []ids.Object, onFailure func(ids.Object, error) error, consent ...string) error {
	const relation = platform.ChildAssets
	return f.changeChildren(ctx, group, relation, members, true, consent, func(ctx context.Context, member ids.Object) error {
		err := f.changeParent(ctx, group, relation, member, true, func() error { return f.addChild(ctx, group, relation, member) })
		if err != nil {
			return onFailure(member, err)
		}
		return nil
	})
}

// changeChildren calls change once for each child that joins or leaves a parent, unless that would let data expire.
func (f *Fleet) changeChildren(ctx context.Context, parent ids.Object, r platform.Relation, children []ids.Object, joins bool,
	consent api.Consent, change func(context.Context, ids.Object) error) error {
	children = slices.Compact(slices.Sorted(slices.Values(children)))
	links := make([]api.ConfigLink, len(children))
	for i, child := range children {
		links[i] = api.ConfigLink{Group: parent, Member: child, Removed: !joins}
	}
	return f.protectData(ctx, r, links, consent, func(ctx context.Context) error {
		return f.changeAll(ctx, children, func(child ids.Object) error { return change(ctx, child) })
	})
}

// AssignNewDevice is AddChild for a group and a device that has just been registered. Such a device is no group and no
// ancestor, so the checks before the writes are unnecessary.
func (f *Fleet) AssignNewDevice(ctx context.Context, group, device ids.Object) error {
	return f.changeChildren(ctx, group, platform.ChildAssets, []ids.Object{device}, true, nil, func(ctx context.Context, device ids.Object) error {
		_, err := f.link(ctx, group, platform.ChildAssets, device, handover{})
		return err
	})
}

func (f *Fleet) addChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object) error {
	if err := f.noCircle(parent, child); err != nil {
		return err
	}
	_, err := f.link(ctx, parent, r, child, handover{})
	return err
}

// link writes both ends of a relation. It removes them again if they have closed a cycle, or if the parent is gone.
func (f *Fleet) link(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object, with handover) (isHandedOver bool, err error) {
	up := groups.Link{Object: child, Relation: r.Reverse(), Other: parent}
	stamp := groups.NewStamp(time.Now(), f.env.Random())
	if _, err := relate.Call(ctx, f, relateArgs{linkArgs: linkArgs{up.Reverse(), stamp}}); err != nil {
		return false, err
	}
	end, err := relate.Call(ctx, f, relateArgs{linkArgs{up, stamp}, with})
	if errors.Is(err, api.ErrNotFound) || errors.Is(err, api.ErrLimit) { // the child's end is surely not there
		f.tidy(context.WithoutCancel(ctx), up.Reverse(), stamp)
	}
	if err != nil {
		return false, err // the parent's end alone is no relation, and goes with the sweep
	}
	if there := end.Stamp; there != stamp { // they were related already, by the stamp that both ends should have
		_, err := relate.Call(ctx, f, relateArgs{linkArgs: linkArgs{up.Reverse(), there}})
		return false, err
	}
	graph := f.request().graph()
	hasChildren, err := graph.HasChildren(child)
	if hasChildren { // a concurrent call that makes it a parent writes that end first
		err = f.noCircle(parent, child)
	}
	if err == nil {
		var left groups.Stamp
		if left, err = graph.Stamp(up.Reverse()); err == nil && left == 0 {
			err = noObject(parent)
		}
	}
	if errors.Is(err, api.ErrConflict) || errors.Is(err, api.ErrNotFound) {
		return false, errors.Join(err, f.removeChild(ctx, parent, r, child))
	}
	return end.IsHandedOver, err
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
func (f *Fleet) RemoveChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object, consent ...string) error {
	return f.changeChildren(ctx, parent, r, []ids.Object{child}, false, consent, func(ctx context.Context, child ids.Object) error {
		return f.changeParent(ctx, parent, r, child, false, func() error { return f.removeChild(ctx, parent, r, child) })
	})
}

// RemoveChildren implements api.Relations.
func (f *Fleet) RemoveChildren(ctx context.Context, parent ids.Object, r platform.Relation, children []ids.Object, consent ...string) (removed []ids.Object, err error) {
	var mu sync.Mutex // guards removed
	err = f.changeChildren(ctx, parent, r, children, false, consent, func(ctx context.Context, child ids.Object) error {
		stamp, err := f.request().graph().Stamp(groups.Link{Object: child, Relation: r.Reverse(), Other: parent})
		if err != nil || stamp == 0 {
			return err
		}
		err = f.changeParent(ctx, parent, r, child, false, func() error { return f.removeChild(ctx, parent, r, child) })
		if err != nil {
			return unlessGone(err)
		}
		mu.Lock()
		defer mu.Unlock()
		removed = append(removed, child)
		return nil
	})
	slices.Sort(removed)
	return removed, err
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

func (a linkArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Link.Object) }

// relateArgs are one end of a new relation, and what changes with a device's end.
type relateArgs struct {
	linkArgs
	handover
}

// stampResult is the stamp that an end has, or had.
type stampResult struct {
	Stamp groups.Stamp `json:"stamp,omitempty"`

	IsHandedOver bool `json:"handedOver,omitempty"` // the call has made the changes of its handover
}

// The steps of a relation.
var (
	relate   = owner.New("relate", owner.Again, (*Fleet).relate)
	unrelate = owner.New("unrelate", owner.Gone, (*Fleet).unrelate)
)

// lockEnd locks one end of a relation. A child is locked as a whole, because its parents are counted. A parent only has
// to stay in existence, so the relations to its children can change concurrently, and share commits.
func (f *Fleet) lockEnd(ctx context.Context, l groups.Link) (locked context.Context, unlock func(), err error) {
	if l.Relation.Parents() {
		return f.objects.Lock(ctx, objectLock(l.Object))
	}
	ctx, unlockParent, err := f.objects.Share(ctx, objectLock(l.Object))
	if err != nil {
		return ctx, nil, err
	}
	ctx, unlockLink, err := f.links.Lock(ctx, l)
	if err != nil {
		unlockParent()
		return ctx, nil, err
	}
	return ctx, func() {
		unlockLink()
		unlockParent()
	}, nil
}

// exists reports whether the view has a managed object, without building the object's API form.
func (v view) exists(id ids.Object) (bool, error) {
	return v.reader().Exists(id)
}

// relate writes one end of a relation: at the parent's end the stamp, at the child's,
// too, unless there is one already, and says which is there then. ErrNotFound where
// there is no such object.
func (f *Fleet) relate(ctx context.Context, at owner.Here, a *relateArgs) (stampResult, error) {
	l, s := a.Link, a.Stamp
	ctx, unlock, err := f.lockEnd(ctx, l)
	if err != nil {
		return stampResult{}, err
	}
	defer unlock()
	v := f.request()
	if found, err := v.exists(l.Object); err != nil || !found {
		return stampResult{}, missing(err, found, l.Object)
	}
	if l.Relation.Parents() {
		parents, err := v.graph().Parents(l.Object)
		if err != nil {
			return stampResult{}, err
		}
		if slices.Contains(parents, l) {
			before, err := v.graph().Stamp(l)
			if err != nil || before != 0 {
				return stampResult{Stamp: before}, err
			}
		}
		if len(parents) >= groups.MaxParents {
			return stampResult{}, api.Refuse(api.ErrLimit, "The managed object %s has reached its limit of %d parents.", l.Object, len(parents))
		}
	}
	return stampResult{Stamp: s, IsHandedOver: true}, f.writeWithHandover(ctx, at, l.Object, a.handover, func(b *wire.Batch, child *changelog.Subject) {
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
	ctx, unlock, err := f.lockEnd(ctx, l)
	if err != nil {
		return stampResult{}, err
	}
	defer unlock()
	v := f.request()
	if !f.whose.all { // the sweep may remove what is left of an object
		if found, err := v.exists(l.Object); err != nil || !found {
			return stampResult{}, err
		}
	}
	before, err := v.graph().Stamp(l)
	switch {
	case err != nil, !l.Relation.Parents() && before != s:
		return stampResult{}, err
	case before == 0:
		return stampResult{}, api.Refuse(api.ErrNotFound, "The managed object %s is not one of the %s of %s.", l.Object, l.Relation.Reverse(), l.Other)
	}
	return stampResult{Stamp: before}, f.writeAbout(ctx, at, l.Object, func(b *wire.Batch, child *changelog.Subject) {
		b.Delete(wire.ClassRelation, l.Key())
		logRelation(b, child, changelog.RelationRemoved, l)
	})
}
