package services

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/internal/domain/records"
	"dormouse/node/core/owner"
)

// TenantRecords deletes those records of a removed tenant whose rows leave the Drop to generic code.
type TenantRecords struct {
	door   *owner.Door
	tenant string
}

// NewTenantRecords returns the service, which works with the table in the door's environment.
func NewTenantRecords(door *owner.Door) *TenantRecords { return &TenantRecords{door: door} }

// Door implements owner.Service.
func (t *TenantRecords) Door() (*owner.Door, string) { return t.door, t.tenant }

// In implements owner.Service. The tenant has its stored name.
func (t *TenantRecords) In(tenant string) *TenantRecords { return &TenantRecords{t.door, tenant} }

// dropTenantRecords has the name under which release 0.7.0 deletes the records of wire.ClassDeletion.
var dropTenantRecords = owner.NewVoid("dropDeletions", owner.Again, (*TenantRecords).drop)

// Drop deletes the records of a tenant, which is given by its stored name, from all shards.
func (t *TenantRecords) Drop(ctx context.Context, tenant string) error {
	_, err := owner.AskShards(t.door.Env.Shards, func(shard ids.Shard) (owner.Nothing, error) {
		return dropTenantRecords.Call(ctx, t.In(tenant), owner.In(shard))
	})
	return err
}

func (t *TenantRecords) drop(ctx context.Context, at owner.Here, _ *owner.InShard) error {
	env := t.door.Env
	for row := range env.Records.Generic(records.RemoveTenant, records.Drop) {
		if err := at.DeletePrefix(ctx, env.State, row.Class, row.Prefix(append([]byte(t.tenant), 0))); err != nil {
			return err
		}
	}
	return nil
}
