package fleet

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/inventory"
)

// Bounds of one Migrate of a shard: it is a part of a long work.
const (
	migrateLook  = 4096 // records that are looked at
	migrateWrite = 128  // objects whose records are written
)

// Migration asks for records that this release would write otherwise to be written again,
// at the level in force: those of one object, or of a part of a shard.
type Migration struct {
	Object            ids.Object `json:"object"` // counts where One is set
	One               bool       `json:"one,omitempty"`
	In                ids.Shard  `json:"shard"`
	After             []byte     `json:"after,omitempty"`             // Next of the part before, nil at the beginning
	SkipRegistrations bool       `json:"skipRegistrations,omitempty"` // what clients said with their registration stays as it was written
}

// Migrated is what became of it.
type Migrated struct {
	Next    []byte           `json:"next,omitempty"` // nil: this was the last part
	Objects []MigratedObject `json:"objects,omitempty"`
}

// MigratedObject is one whose records were looked at by name, or written.
type MigratedObject struct {
	ID      ids.Object `json:"id"`
	Name    string     `json:"name,omitempty"`
	Written int        `json:"written,omitempty"` // records
	Fault   string     `json:"fault,omitempty"`   // why not, a sentence for people
}

// Shard implements owner.Args.
func (m Migration) Shard(env *nodeenv.Base) ids.Shard {
	if m.One {
		return env.Shards.OfObject(m.Object)
	}
	return m.In
}

var migrate = owner.New("migrate", owner.Again, (*Fleet).migrate)

// Migrate leaves alone what is not the view's.
func (f *Fleet) Migrate(ctx context.Context, m Migration) (Migrated, error) {
	return migrate.Call(ctx, f, m)
}

func (f *Fleet) migrate(ctx context.Context, at owner.Here, m *Migration) (Migrated, error) {
	if m.One {
		o, err := f.migrateObject(ctx, at, m.Object, m.SkipRegistrations)
		return Migrated{Objects: []MigratedObject{o}}, err
	}
	old, next, err := f.outdated(m)
	if err != nil {
		return Migrated{}, err
	}
	done := Migrated{Next: next}
	for _, id := range old {
		o, err := f.migrateObject(ctx, at, id, m.SkipRegistrations)
		if errors.Is(err, endpoint.ErrElsewhere) || ctx.Err() != nil {
			return Migrated{}, err // the whole part is done again: what is written needs nothing more
		}
		if errors.Is(err, api.ErrNotFound) { // another tenant's, or gone
			continue
		}
		if err != nil {
			_, o.Fault = api.Describe(err)
		}
		done.Objects = append(done.Objects, o)
	}
	return done, nil
}

// outdated are the objects with records to write in the next part of a shard.
func (f *Fleet) outdated(m *Migration) (old []ids.Object, next []byte, err error) {
	classes := append(slices.Clone(endpoint.MigratedClasses(m.SkipRegistrations)), wire.ClassObject)
	var from []byte
	if len(m.After) > 0 {
		classes = classes[max(slices.Index(classes, wire.Class(m.After[0])), 0):]
		from = append(bytes.Clone(m.After[1:]), 0)
	}
	level, looked := f.env.FormatLevel(), 0
	for _, class := range classes {
		var failed error
		err := f.env.State.Scan(m.In, class, from, nil, false, func(key, value []byte) bool {
			if looked == migrateLook || len(old) == migrateWrite {
				return false
			}
			looked++
			next = append([]byte{byte(class)}, key...)
			var is bool
			if is, failed = isOutdated(level, class, value); is && len(key) == 8 {
				id, _ := ids.ParseEndpoint(key) // there are 8 bytes
				if !slices.Contains(old, id.Object()) {
					old = append(old, id.Object())
				}
			}
			return failed == nil
		})
		if err = errors.Join(err, failed); err != nil {
			return nil, nil, err
		}
		if looked == migrateLook || len(old) == migrateWrite {
			return old, next, nil
		}
		from = nil
	}
	return old, nil, nil
}

func isOutdated(level format.Level, class wire.Class, value []byte) (bool, error) {
	if class != wire.ClassObject {
		return endpoint.Outdated(level, class, value)
	}
	_, value = sealedrecord.Cut(value)
	m, tenant, err := parseObject(0, value)
	return err == nil && !bytes.Equal(appendObject(nil, &m, tenant), value), err
}

// migrateObject writes the records of a device, or of another object.
func (f *Fleet) migrateObject(ctx context.Context, at owner.Here, id ids.Object, skip bool) (o MigratedObject, err error) {
	o.ID = id
	r, found, err := f.records(id.Endpoint())
	if err != nil {
		return o, err
	}
	if !found {
		c, there, err := f.reader().Credentials(id.Endpoint())
		if err != nil || !there {
			return f.migrateOther(ctx, at, o, err)
		}
		o.Name = c.Endpoint
	} else {
		o.Name = r.Record.Name
	}
	o.Written, err = owner.Result(func(written *int) error {
		return at.Tell(ctx, id.Endpoint(), func(reply func(error)) endpoint.Event {
			return &endpoint.Migrate{SkipRegistration: skip, Reply: func(n int, err error) { *written = n; reply(err) }}
		})
	})
	return o, err
}

// migrateOther writes the record of an object that is no device.
func (f *Fleet) migrateOther(ctx context.Context, at owner.Here, o MigratedObject, err error) (MigratedObject, error) {
	if err != nil {
		return o, err
	}
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(o.ID))
	if err != nil {
		return o, err
	}
	defer unlock()
	value, found, err := f.get(f.env.Shards.OfObject(o.ID), wire.ClassObject, wire.ObjectKey(o.ID))
	if err != nil {
		return o, err
	}
	value = inventory.OpenObject(f.env.Seal, o.ID, value)
	m, tenant, err := parseObject(o.ID, value)
	if !found || err == nil && !f.whose.has(tenant) {
		return o, noObject(o.ID)
	}
	o.Name = m.Name
	if err != nil || bytes.Equal(appendObject(nil, &m, tenant), value) {
		return o, err
	}
	o.Written = 1
	return o, f.writeObject(ctx, at, &m, nil)
}
