package app

import (
	"context"
	"errors"
	"fmt"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// resealOperations encrypts the commands of a shard's unfinished operations with the current seal key. It returns the
// number of devices that had a command with an older key.
func (a *App) resealOperations(ctx context.Context, shard ids.Shard) (count int, err error) {
	outdated := map[ids.Endpoint]bool{}
	const endpointBytes = 8 // the key of a queue entry continues with the key of the operation
	scanErr := a.store.Scan(shard, wire.ClassActive, nil, nil, false, func(key, _ []byte) bool {
		var record []byte
		record, _, err = a.store.Get(shard, wire.ClassOperation, key[endpointBytes:], nil)
		op, malformed := operations.Parse(record) // an operation that is missing or malformed is never sent
		if malformed == nil && op.Encrypted != "" && !a.ring.Current([]byte(op.Encrypted)) {
			outdated[op.Endpoint] = true
		}
		return err == nil
	})
	err = errors.Join(err, scanErr)
	if err != nil {
		return 0, err
	}
	for id := range outdated {
		err = a.resealOne(ctx, id)
		if err != nil {
			return count, fmt.Errorf("cannot re-encrypt the commands of endpoint %016x: %w", uint64(id), err)
		}
		count++
	}
	return count, nil
}

func postOperationsPlace(tenant string) []byte {
	return endpoint.SealPlace(wire.ClassDefinition, []byte(tenant+"\x00postOperations"))
}

// recordOf returns the record that stores a tenant's post-registration commands. If they write a secret, the record has
// a redacted text and the encrypted original.
func (p postOperations) recordOf(tenant, text string, registry *model.Registry) postOperationsRecord {
	r := postOperationsRecord{Text: text, Secrets: command.SecretsToRemember(text, registry)}
	redacted := command.Blank(text, registry)
	if redacted != text && p.a.env.SealsCommands() {
		r.Text = redacted
		r.Sealed = p.a.env.Seal.Seal(nil, []byte(text), postOperationsPlace(tenant))
	}
	return r
}

// textOf returns the real commands of a record.
func (p postOperations) textOf(tenant string, r *postOperationsRecord) (string, error) {
	if r.Sealed == nil {
		return r.Text, nil
	}
	text, err := p.a.env.Seal.Open(nil, r.Sealed, postOperationsPlace(tenant))
	if err != nil {
		return "", fmt.Errorf("cannot decrypt the commands that tenant %s runs after each registration, so enter them again: %w", tenant, err)
	}
	return string(text), nil
}

// reseal encrypts the post-registration commands of the given tenants with the current seal key. It returns the number of
// tenants whose commands had an older key.
func (p postOperations) reseal(ctx context.Context, tenants []string) (count int, err error) {
	for _, stored := range tenants {
		tenant := access.Named(stored)
		d, _, err := postOperationsKind.Get(p.a.access.System(), tenant, postOperationsName)
		if err != nil {
			return count, err
		}
		if d.Record.Sealed == nil || p.a.env.Seal.Current(d.Record.Sealed) {
			continue
		}
		text, err := p.textOf(tenant, &d.Record)
		if err != nil {
			return count, err
		}
		d.Record.Sealed = p.a.env.Seal.Seal(nil, []byte(text), postOperationsPlace(tenant))
		_, err = postOperationsKind.Put(ctx, p.a.access.System(), system.NodeIn(tenant), postOperationsName, d.Record, d.Revision)
		hasChanged := errors.Is(err, api.ErrConflict) || errors.Is(err, api.ErrNotFound)
		if err != nil && !hasChanged {
			return count, err
		}
		count++
	}
	return count, nil
}
