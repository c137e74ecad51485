package feed

import (
	"bytes"
	"encoding/binary"
	"slices"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/core/present"
	"dormouse/node/service/groups"
)

// These constants are the first byte of encoded facts (docs/formats/changes.md).
const (
	ofDevice  = 1
	ofGroup   = 2
	forgotten = 3 // the facts of that time are no longer known
)

// facts has what a selection can test of an LwM2M device or a group. The zero value stands for any other object, and for one
// that does not exist. A group has only the fields Name, Groups and created.
type facts struct {
	search.Device
	form    byte
	created int64  // Unix milliseconds
	tenant  string // not encoded
}

func (f *facts) texts() []*string {
	return []*string{&f.Name, &f.Endpoint, &f.Serial, &f.Type, &f.Firmware, &f.Hardware, &f.Revision, &f.Cell, (*string)(&f.Attributes)}
}

func (f *facts) encode() []byte {
	b := binary.AppendUvarint(append(make([]byte, 0, 128), f.form), uint64(f.created))
	for _, text := range f.texts() {
		b = wire.AppendText(b, *text)
	}
	b = binary.AppendUvarint(b, uint64(len(f.Predecessors)))
	for _, p := range f.Predecessors {
		b = wire.AppendText(wire.AppendText(p.ID.Append(b), p.Endpoint), p.Serial)
	}
	for _, group := range f.Groups {
		b = group.Append(b)
	}
	return b
}

func parseFacts(id ids.Object, b []byte) (f facts, err error) {
	fields := wire.NewFields(b)
	f.ID = id
	f.form = fields.Byte()
	f.created = int64(fields.Uvarint())
	for _, text := range f.texts() {
		*text = fields.Text()
	}
	for n := fields.Uvarint(); n > 0 && !fields.CutOff(); n-- {
		f.Predecessors = append(f.Predecessors, search.Predecessor{ID: ids.Object(fields.Uint64()), Endpoint: fields.Text(), Serial: fields.Text()})
	}
	for fields.Len() > 0 && !fields.CutOff() {
		f.Groups = append(f.Groups, ids.Object(fields.Uint64()))
	}
	return f, fields.Err()
}

// describeRecord returns the facts in a registration or in the record of another managed object, which lack the object's
// groups. A damaged record has no facts.
func describeRecord(id ids.Object, class wire.Class, record []byte) (f facts) {
	if class == wire.ClassObject {
		m, tenant, err := present.Object(id, record)
		if err == nil && m.Has("c8y_IsDeviceGroup") {
			f = facts{Device: search.Device{Name: m.Name}, form: ofGroup, created: m.Created.UnixMilli(), tenant: tenant}
		}
		return f
	}
	var g endpoint.Glimpse
	if g.Parse(record) == nil {
		f = facts{Device: search.DescribeDevice(g.Name, g.Fragments), form: ofDevice, created: g.Created.UnixMilli(), tenant: string(g.Tenant)}
		f.Predecessors = g.Predecessors()
	}
	return f
}

// readRecord returns the facts in an object's committed record of one class.
func (l *Log) readRecord(shard ids.Shard, id ids.Object, class wire.Class) (facts, error) {
	record, found, err := l.env.State.Get(shard, class, wire.ObjectKey(id), nil)
	if err != nil || !found {
		return facts{}, err
	}
	return describeRecord(id, class, record), nil
}

// readFacts returns the committed facts of an object. It looks for a record of the likely class first.
func (l *Log) readFacts(shard ids.Shard, id ids.Object, likely wire.Class) (f facts, err error) {
	f, err = l.readRecord(shard, id, likely)
	if err == nil && f.form == 0 && likely == wire.ClassRegistration {
		f, err = l.readRecord(shard, id, wire.ClassObject)
	}
	if err != nil || f.form == 0 {
		return f, err
	}
	prefix := groups.Prefix(id, platform.AssetParents)
	err = groups.EachMembership(l.env.State, shard, prefix, wire.PrefixEnd(prefix), func(_, group ids.Object) {
		f.Groups = append(f.Groups, group)
	})
	return f, err
}

// findFormerFacts implements endpoint.Env.FindFormerFacts. It examines the writes themselves, so that no feature that changes a
// device or a group has to know about it.
//
// The committed facts lack the batches that are still in flight. Nobody has been told of those yet, so the changes that
// were logged meanwhile can count as earlier.
func (l *Log) findFormerFacts(shard ids.Shard, b *wire.Batch) (formers []changelog.Former) {
	_ = b.Each(func(w wire.Write) error { // a locally built batch is never malformed
		if w.Class != wire.ClassRegistration && w.Class != wire.ClassObject && w.Class != wire.ClassRelation || len(w.Key) < 8 {
			return nil
		}
		former, err := l.formerFactsOf(shard, w)
		if err != nil {
			l.Options.Door.Logger.Error("cannot read the facts of an object for the change log", "shard", shard, "error", err)
		}
		if former.Facts == nil {
			return nil
		}
		i := slices.IndexFunc(formers, func(f changelog.Former) bool { return f.Object == former.Object })
		if i < 0 {
			formers = append(formers, former)
		} else {
			formers[i].Leaves = formers[i].Leaves || former.Leaves
		}
		return nil
	})
	return formers
}

// formerFactsOf returns the facts that one write changes. The result has no Facts if the write changes none.
func (l *Log) formerFactsOf(shard ids.Shard, w wire.Write) (former changelog.Former, err error) {
	former.Object = ids.Object(binary.BigEndian.Uint64(w.Key))
	class := w.Class
	if class == wire.ClassRelation {
		link, _ := groups.ParseKey(w.Key)
		if w.Kind != wire.DeleteRange && link.Relation != platform.AssetParents {
			return former, nil
		}
		class = wire.ClassRegistration
	} else {
		before, err := l.readRecord(shard, former.Object, class)
		if err != nil || before.form == 0 {
			return former, err
		}
		var after facts
		if w.Kind == wire.Put {
			after = describeRecord(former.Object, class, w.Value)
		}
		former.Leaves = after.form == 0 || after.tenant != before.tenant
		if !former.Leaves && bytes.Equal(before.encode(), after.encode()) {
			return former, nil
		}
	}
	before, err := l.readFacts(shard, former.Object, class)
	if err == nil && before.form != 0 {
		former.Tenant = before.tenant
		former.Facts = before.encode()
	}
	return former, err
}
