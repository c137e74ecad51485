package fleet

import (
	"bytes"
	"context"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
	"dormouse/node/service/inventory"
)

// This file writes the change log entries that feed data forwarding. Its functions run on a shard's
// goroutine, so they read only this node's store.

// localView returns a view of all tenants' objects that reads only this node's store.
func (f *Fleet) localView() view {
	v := f.everybodys()
	v.state = f.env.State
	v.owners = nil
	return v
}

// subject returns the tenant, ID and name under which a change to a managed object is written to the change
// log. It returns nil if the shard's log has no consumers.
//
// The tenant is read from the object's record, because the caller may be the periodic cleanup, which acts for
// all tenants. If the record cannot be read, the cleanup gets nil and logs nothing, while a caller that acts
// for one tenant gets a result without names.
func (f *Fleet) subject(now time.Time, shard *endpoint.Shard, id ids.Object) *changelog.Subject {
	if !shard.Log.HasReaders() {
		return nil
	}
	v := f.localView()
	if r, found, _ := v.records(id.Endpoint()); found {
		s := shard.SubjectOf(r.Record.Tenant, id, r.Record.Name, now)
		s.Endpoint = r.Record.Name
		return s
	}
	record, _, _ := v.get(shard.ID, wire.ClassObject, wire.ObjectKey(id))
	switch m, tenant, err := parseObject(id, record); {
	case err == nil:
		return shard.SubjectOf(tenant, id, m.Name, now)
	case f.whose.all:
		return nil
	}
	return shard.SubjectOf(f.whose.tenant, id, "", now)
}

// writeAbout commits a change to a managed object. The callback put adds the writes to the batch. It also
// receives the changelog.Subject that identifies the object, so that it can log the change.
func (f *Fleet) writeAbout(ctx context.Context, at owner.Here, id ids.Object, put func(*wire.Batch, *changelog.Subject)) error {
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		put(&fx.Batch, f.subject(now, shard, id))
		return nil
	})
}

// logObject logs the creation or update of a managed object that is not an LwM2M device. It logs
// nothing if record, the object's new encoding, equals the stored record.
func (f *Fleet) logObject(b *wire.Batch, s *changelog.Subject, m platform.ManagedObject, record []byte) {
	if !s.Wants(changelog.Devices) {
		return
	}
	v := f.localView()
	action := changelog.Created
	if stored, found, err := v.get(f.env.Shards.OfObject(m.ID), wire.ClassObject, wire.ObjectKey(m.ID)); found || err != nil {
		if old, tenant, err := parseObject(m.ID, inventory.OpenObject(v.env.Seal, m.ID, stored)); err == nil && bytes.Equal(appendObject(nil, &old, tenant), record) {
			return
		}
		action = changelog.Updated
	}
	m.Fragments = m.Fragments.Without(activeAlarmsFragment)
	if m.Has("c8y_IsDevice") {
		v.addAlarmCounts(&m, s.Tenant, nil, false)
	}
	m.References, _ = v.graph().References(m.ID) // on a read error, the change is logged without references
	s.LogObject(b, action, &changelog.Object{Form: changelog.OfObject, Shown: m})
}

// logRelation adds a change log entry for a parent-child relation that was created or deleted. A relation is
// stored twice, with the parent and with the child, and only the change to the child's record is logged.
func logRelation(b *wire.Batch, s *changelog.Subject, form changelog.Form, l groups.Link) {
	if l.Relation.Parents() && s.Wants(changelog.Devices) {
		s.LogObject(b, changelog.Updated, &changelog.Object{Form: form, Relation: l.Relation.Reverse(), Parent: l.Other})
	}
}
