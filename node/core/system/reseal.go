package system

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"dormouse/actors/nodeenv"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/persistence/seal"
)

// SealedField is a field of a record that its service has encrypted with the seal key.
type SealedField struct {
	Value *[]byte // points to nil if the record has no such secret
	Place []byte  // the associated data
	// MayBeLost is true if the field must not hold up a rotation of the seal keys when its own key is gone.
	MayBeLost bool
}

// WithSealedFields declares the encrypted fields of the records, so that [Group.Reseal] gives them a new seal key. The function
// gets the tenant's name as the API shows it. WithSealedFields returns k.
func (k *Kind[T]) WithSealedFields(fields func(tenant string, d *Defined[T]) []SealedField) *Kind[T] {
	k.resealFields = func(s nodeenv.Sealer, tenant, name string, value []byte) (json.RawMessage, error) {
		d, err := k.parse(name, value)
		if err != nil {
			return nil, err
		}
		hasChanged := false
		for _, f := range fields(tenant, &d) {
			if *f.Value == nil || s.Current(*f.Value) {
				continue
			}
			secret, err := s.Open(nil, *f.Value, f.Place)
			if f.MayBeLost && errors.Is(err, seal.ErrKey) {
				continue
			}
			if err != nil {
				return nil, err
			}
			*f.Value = s.Seal(nil, secret, f.Place)
			hasChanged = true
		}
		if !hasChanged {
			return nil, nil
		}
		return json.Marshal(d.Record)
	}
	return k
}

// Reseal encrypts the secrets in the definitions of all tenants with the current seal key, and returns how many definitions
// had an older key. It goes on after a definition that fails.
func (g *Group) Reseal(ctx context.Context) (count int, err error) {
	var keys []string
	err = g.Scan(wire.ClassDefinition, nil, nil, false, func(key, value []byte) (bool, error) {
		_, k, _ := splitKey(string(key))
		if k != nil && (k.resealFields != nil || g.hasOldRedactions(value)) {
			keys = append(keys, string(key))
		}
		return true, nil
	})
	for _, key := range keys {
		wasOld, failure := g.reseal(ctx, key)
		if wasOld {
			count++
		}
		if failure != nil {
			tenant, k, name := splitKey(key)
			err = errors.Join(err, fmt.Errorf("cannot re-encrypt the secrets of the %s %q of tenant %s: %w", k.name, name, tenant, failure))
		}
	}
	return count, err
}

func (g *Group) hasOldRedactions(stored []byte) bool {
	sealed, _ := sealedrecord.Cut(stored)
	return sealed != nil && !g.o.Door.Env.Seal.Current(sealed)
}

// reseal stores one definition again if it has a secret with an older key.
func (g *Group) reseal(ctx context.Context, key string) (wasOld bool, err error) {
	tenant, k, name := splitKey(key)
	stored, found, err := g.Get(wire.ClassDefinition, []byte(key))
	if err != nil || !found {
		return false, err
	}
	value, err := g.open([]byte(key), stored)
	if err != nil {
		return true, err
	}
	var resealed json.RawMessage
	if k.resealFields != nil {
		resealed, err = k.resealFields(g.o.Door.Env.Seal, tenant, name, value)
	}
	if err != nil || resealed == nil && !g.hasOldRedactions(stored) {
		return false, err
	}
	revision, record := cutRevision(value)
	if resealed != nil {
		record = resealed
	}
	_, err = g.Define(ctx, NodeIn(tenant), Edit{request: editRequest{Kind: k.name, Name: name, Revision: revision, Record: record}})
	// A concurrent edit encrypts the redacted strings anew, but may have kept a sealed field with the older key.
	if errors.Is(err, api.ErrNotFound) || errors.Is(err, api.ErrConflict) && resealed == nil {
		return true, nil
	}
	return true, err
}
