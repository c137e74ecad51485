package fleet

import (
	"cmp"
	"context"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/binaries"
	"dormouse/node/service/groups"
)

// maxDepth bounds how far down a cascade goes at once.
const maxDepth = 64

// DeleteObject removes an object, first what goes with it: a call that ends in between
// leaves the top, and can be made again.
func (f *Fleet) DeleteObject(ctx context.Context, id ids.Object, c api.Cascade) error {
	if err := f.prepareGroupRemoval(ctx, id, c.Children); err != nil {
		return err
	}
	return f.deleteTree(ctx, id, c, maxDepth)
}

func (f *Fleet) deleteTree(ctx context.Context, id ids.Object, c api.Cascade, depth int) error {
	m, err := f.Object(ctx, id)
	if err != nil {
		return err
	}
	if depth == 0 {
		return api.Refuse(api.ErrUnprocessable, "The children of managed object %s are nested more than %d levels deep. Delete the children first.", id, maxDepth)
	}
	if err := f.deleteEndDevices(ctx, id, c, depth-1); err != nil {
		return err
	}
	for _, r := range []platform.Relation{platform.ChildDevices, platform.ChildAssets, platform.ChildAdditions} {
		if len(m.References[r]) == 0 {
			continue
		}
		if err := f.deleteChildren(ctx, id, r, c, depth); err != nil {
			return err
		}
	}
	lost, err := f.readReferences(id)
	if err != nil {
		return err
	}
	return runToEnd(ctx, func(ctx context.Context) error {
		// The leader's list includes what was added in the meantime. It is empty if the leader's first
		// response was lost.
		final, err := removeObject.Call(ctx, f, objectArgs{ID: id, FromArchive: api.IsFromArchive(ctx)})
		if err != nil {
			return err
		}
		if len(final.Links)+len(final.Names) > 0 {
			final.tenant = lost.tenant
			lost = final
		}
		if name, _ := m.Fragments.Text("lwm2mEndpoint"); depth < maxDepth && (name != "" || m.Has("c8y_IsDevice")) {
			services.NoteDeletion(ctx, cmp.Or(name, m.Name))
		}
		f.removeReferences(ctx, lost)
		if m.Has(isGroup) {
			f.reportGroup(ctx, id)
		}
		return nil
	})
}

// deleteChildren deletes the children of a kind, or lets go of them: without a cascade, and
// where they have another parent, too.
func (f *Fleet) deleteChildren(ctx context.Context, parent ids.Object, r platform.Relation, c api.Cascade, depth int) error {
	stream := listing.Stream[ids.Object]{State: f.request().state, Shard: f.env.Shards.OfObject(parent), Class: wire.ClassRelation, Prefix: groups.Prefix(parent, r)}
	for {
		children, err := takeChunk(&stream)
		err = cmp.Or(err, ctx.Err())
		if err != nil || len(children) == 0 {
			return err
		}
		if c.Children {
			err = f.changeAll(ctx, children, func(child ids.Object) error { return unlessGone(f.cascadeTo(ctx, parent, r, child, c, depth)) })
		} else {
			_, err = f.RemoveChildren(ctx, parent, r, children, c.Consent...)
		}
		if err != nil {
			return err
		}
	}
}

// takeChunk returns the next deleteChunk IDs of a stream, or fewer at its end.
func takeChunk(stream *listing.Stream[ids.Object]) (chunk []ids.Object, err error) {
	for len(chunk) < deleteChunk {
		_, ok, err := stream.Head()
		if err != nil || !ok {
			return chunk, err
		}
		chunk = append(chunk, stream.Take())
	}
	return chunk, nil
}

// cascadeTo deletes a child together with its parent. A child that has another parent only leaves this one, unless the
// cascade is forced. If all parents are being deleted concurrently, the last one therefore deletes the child.
func (f *Fleet) cascadeTo(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object, c api.Cascade, depth int) error {
	_, unlock, err := f.cascades.Lock(ctx, child)
	if err != nil {
		return err
	}
	defer unlock()
	above, err := f.request().graph().Parents(child)
	if err != nil {
		return err
	}
	if isLast := len(above) == 1 && above[0].Other == parent; !isLast && !c.Force || c.Spares(child) {
		return f.RemoveChild(ctx, parent, r, child, c.Consent...)
	}
	unlock()
	return f.deleteTree(ctx, child, c, depth-1)
}

var removeObject = owner.New("removeObject", owner.Gone, (*Fleet).removeObject)

// removeObject removes an object in one batch with its ends of relations and names, and with
// what other services have of it. A device goes with all its records. It returns the relations and
// external IDs that the object had at that moment.
func (f *Fleet) removeObject(ctx context.Context, at owner.Here, a *objectArgs) (references, error) {
	return owner.Result(func(lost *references) error {
		return f.withObjectLocked(ctx, a.ID, func() (err error) {
			*lost, err = f.readReferences(a.ID)
			if err != nil {
				return err
			}
			return f.removeLocked(api.WithFromArchive(ctx, a.FromArchive), at, a.ID)
		})
	})
}

func (f *Fleet) removeLocked(ctx context.Context, at owner.Here, id ids.Object) error {
	if f.isConnector(id) {
		return api.Refuse(api.ErrConflict, "The connector device cannot be deleted, because it runs the tenant's commands and bulk registrations.")
	}
	c := services.Change{Kind: services.Remove, Object: id, From: f.whose.tenant}
	v := f.request()
	m, found, err := v.other(id)
	if err != nil {
		return err
	}
	if found {
		if err := f.noteAgentOperations(ctx, at, &m); err != nil {
			return err
		}
		if err := f.deleteAgentOperations(ctx, at, id); err != nil {
			return err
		}
		return f.changeOwner(ctx, at, c, func(ctx context.Context, also services.Write) error { return f.removeOther(ctx, at, &m, also) })
	}
	r, found, err := v.records(id.Endpoint())
	if err != nil || !found {
		return missing(err, found, id)
	}
	return f.changeOwner(ctx, at, c, func(ctx context.Context, also services.Write) error {
		if r.Contact.Gateway != 0 {
			return f.removeEndDevice(ctx, at, id, endpoint.Remove{Also: also})
		}
		return owner.Translate(f.credentials.In(f.whose.tenant).DeleteOwn(ctx, at, r.Record.Name, also))
	})
}

// removeOther removes an object that is no LwM2M device.
func (f *Fleet) removeOther(ctx context.Context, at owner.Here, m *platform.ManagedObject, also services.Write) error {
	tenant, key := f.whose.tenant, wire.ObjectKey(m.ID)
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		b := &fx.Batch
		groups.Drop(b, m.ID)
		b.DeleteRange(wire.ClassExternal, key, wire.PrefixEnd(key))
		b.Delete(wire.ClassObject, key)
		if tenant != "" {
			b.Delete(wire.ClassOwned, m.ID.Append(wire.OwnedPrefix(tenant, wire.ClassObject)))
		}
		if _, has := m.Binary(); has {
			if err := binaries.DropAll(f.env.State, at.Shard(), m.ID, b); err != nil {
				return err
			}
		}
		s := shard.SubjectOf(tenant, m.ID, m.Name, now)
		if also != nil {
			r, err := shard.Data().Open(tenant, m.ID, b)
			if err != nil {
				return err
			}
			r.LogAs(s)
			if err := also(now, r, b); err != nil {
				return err
			}
		}
		s.LogDeletion(b, changelog.Devices, changelog.Deletion{ID: m.ID.String(), Type: m.Type, Name: m.Name})
		return nil
	})
}
