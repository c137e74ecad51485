package fleet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
	"dormouse/node/service/inventory"
)

// An object whose fragments have a URL with credentials, such as a version of a firmware package, is stored in redacted
// form, together with its encrypted original record.

// sealObject returns the value to store for an object, given its plain record.
func (f *Fleet) sealObject(m platform.ManagedObject, record []byte) ([]byte, error) {
	fragments := string(m.Fragments.Append(nil))
	redacted := changelog.BlankURLs(fragments)
	if redacted == fragments || !f.env.SealsCommands() {
		return record, nil
	}
	var err error
	m.Fragments, err = platform.ParseFragments([]byte(redacted))
	if err != nil {
		return nil, err
	}
	head := sealedrecord.AppendHead(nil, f.env.Seal.Seal(nil, record, inventory.ObjectPlace(m.ID)))
	return appendObject(head, &m, f.whose.tenant), nil
}

// Reseal encrypts the objects of all tenants in a shard with the current seal key, and returns how many of them had an
// older key.
func (f *Fleet) Reseal(ctx context.Context, shard ids.Shard) (count int, err error) {
	var outdated []ids.Object
	err = f.env.State.Scan(shard, wire.ClassObject, nil, nil, false, func(key, value []byte) bool {
		sealed, _ := sealedrecord.Cut(value)
		if sealed != nil && !f.env.Seal.Current(sealed) {
			fields := wire.NewFields(key)
			outdated = append(outdated, ids.Object(fields.Uint64()))
		}
		return true
	})
	for _, id := range outdated {
		failure := f.resealObject(ctx, shard, id)
		if failure != nil {
			return count, errors.Join(err, fmt.Errorf("cannot re-encrypt the URLs of managed object %s: %w", id, failure))
		}
		count++
	}
	return count, err
}

func (f *Fleet) resealObject(ctx context.Context, shard ids.Shard, id ids.Object) error {
	at, isLed := f.door.Led(shard)
	if !isLed {
		return endpoint.ErrElsewhere
	}
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(id))
	if err != nil {
		return err
	}
	defer unlock()
	value, _, err := f.get(shard, wire.ClassObject, wire.ObjectKey(id))
	sealed, redacted := sealedrecord.Cut(value)
	if err != nil || sealed == nil { // the object has been changed or deleted meanwhile
		return err
	}
	record, err := f.env.Seal.Open(nil, sealed, inventory.ObjectPlace(id))
	if err != nil {
		return err
	}
	value = append(sealedrecord.AppendHead(nil, f.env.Seal.Seal(nil, record, inventory.ObjectPlace(id))), redacted...)
	return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Put(wire.ClassObject, wire.ObjectKey(id), value)
		return nil
	})
}
