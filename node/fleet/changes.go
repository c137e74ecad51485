package fleet

import (
	"bytes"
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/node/owner"
	"dormouse/node/relations"
)

// This file logs changes for data out. Its functions run on the goroutine of a shard, so they
// read only the store of this node.

// localView shows the objects of all tenants in the shards of this node.
func (f *Fleet) localView() view {
	v := f.everybodys()
	v.state, v.owners = f.env.State, nil
	return v
}

// subject returns a managed object for the log, nil in a shard without readers. The object's own
// record names the tenant, because the sweep works for all of them. If that cannot be read, a
// tenant's change is logged without names, and one of the sweep is not logged.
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

// writeAbout commits a change of a managed object. put gets the batch, and the object as the log's subject.
func (f *Fleet) writeAbout(ctx context.Context, at owner.Here, id ids.Object, put func(*wire.Batch, *changelog.Subject)) error {
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		put(&fx.Batch, f.subject(now, shard, id))
		return nil
	})
}

// logObject logs an object that is no LwM2M device, unless record says what is stored already.
func (f *Fleet) logObject(b *wire.Batch, s *changelog.Subject, m platform.ManagedObject, record []byte) {
	if !s.Wants(changelog.Devices) {
		return
	}
	v, action := f.localView(), changelog.Created
	if stored, found, err := v.get(f.env.Shards.OfObject(m.ID), wire.ClassObject, wire.ObjectKey(m.ID)); found || err != nil {
		if old, tenant, err := parseObject(m.ID, stored); err == nil && bytes.Equal(appendObject(nil, &old, tenant), record) {
			return
		}
		action = changelog.Updated
	}
	if m.Fragments = m.Fragments.Without(activeAlarmsFragment); m.Has("c8y_IsDevice") {
		v.addAlarmCounts(&m, s.Tenant, nil, false)
	}
	m.References, _ = v.graph().References(m.ID) // if they cannot be read, the change is logged without them
	s.LogObject(b, action, &changelog.Object{Form: changelog.OfObject, Shown: m})
}

// logRelation logs that an end of a relation was written or deleted. Only the child's end counts.
func logRelation(b *wire.Batch, s *changelog.Subject, form changelog.Form, l relations.Link) {
	if l.Relation.Parents() && s.Wants(changelog.Devices) {
		s.LogObject(b, changelog.Updated, &changelog.Object{Form: form, Relation: l.Relation.Reverse(), Parent: l.Other})
	}
}
