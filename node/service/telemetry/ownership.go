package telemetry

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/binaries"
)

// ChangeOwner is the services.Hook that handles the measurements, events and alarms of a managed object that
// leaves its tenant:
//
//   - If the object moves to another tenant, the data is transferred.
//   - If the object is deleted, the data is deleted too.
//   - If the tenant only releases the device's endpoint name (a cleanup), the data stays with that tenant.
func (s *Service) ChangeOwner(ctx context.Context, at owner.Here, c services.Change, commit func(services.Write) error) error {
	if err := s.finishTransfers(ctx, at, func(t history.Transfer) bool { return t.Device == c.Object }); err != nil {
		return err
	}
	if c.Kind == services.CleanUp {
		return commit(nil)
	}
	if err := s.adoptShapes(ctx, at); err != nil {
		return err
	}
	if c.Kind == services.Move {
		return s.transfer(ctx, at, history.Transfer{Device: c.Object, From: c.From, To: c.To}, commit)
	}
	defer s.holdPacker(at.Shard())()
	_, unlock, err := s.locks.sources.Lock(ctx, c.Object) // commit waits for the outcome even if ctx is canceled
	if err != nil {
		return err
	}
	defer unlock()
	return commit(func(now time.Time, r *history.Recorder, b *wire.Batch) error {
		if api.IsFromArchive(ctx) {
			if err := r.RetractEverything(now, b); err != nil {
				return err
			}
		}
		if err := s.dropFiles(at.Shard(), wire.ObjectKey(c.Object), c.From, b); err != nil {
			return err
		}
		return r.DropAll(b)
	})
}

// dropFiles adds the deletion of a tenant's event files to b, for all sources in the shard whose keys
// begin with prefix.
func (s *Service) dropFiles(shard ids.Shard, prefix []byte, tenant string, b *wire.Batch) error {
	return binaries.EachFileOf(s.Env.State, shard, prefix, func(source ids.Object, f *binaries.File) bool {
		if f.Tenant == tenant {
			binaries.DropFile(b, source, f.Upload)
		}
		return true
	})
}

// shardArgs are the arguments of a call that concerns one whole shard.
type shardArgs struct {
	In ids.Shard `json:"shard"`
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a shardArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var dropTenantData = owner.NewVoid("dropTenantData", owner.Again, (*Service).dropTenantData)

// RemoveTenant deletes all measurements, events and alarms of a tenant. The tenant name is in its stored form
// (see access.Stored). Only shards that contain such data are contacted.
func (s *Service) RemoveTenant(ctx context.Context, tenant string) error {
	_, err := owner.AskShards(s.Env.Shards, func(shard ids.Shard) (none owner.Nothing, err error) {
		number, found, err := history.TenantOf(s.State, shard, tenant)
		if err == nil && found {
			found, err = (&history.Everyone{State: s.State, Shard: shard, Tenant: number}).HasData()
		}
		if err != nil || !found {
			return none, err
		}
		return dropTenantData.Call(ctx, s.In(tenant), shardArgs{shard})
	})
	return err
}

// dropTenantData deletes all telemetry data and event files of the tenant in one shard, after finishing
// the transfers that involve the tenant.
func (s *Service) dropTenantData(ctx context.Context, at owner.Here, _ *shardArgs) error {
	if s.tenant == "" {
		return errors.New("the management tenant cannot be removed")
	}
	if err := s.finishTransfers(ctx, at, func(t history.Transfer) bool { return t.From == s.tenant || t.To == s.tenant }); err != nil {
		return err
	}
	if err := s.adoptShapes(ctx, at); err != nil {
		return err
	}
	number, found, err := history.TenantOf(s.Env.State, at.Shard(), s.tenant)
	if err != nil || !found {
		return err
	}
	var all wire.Batch
	if err := s.dropFiles(at.Shard(), nil, s.tenant, &all); err != nil {
		return err
	}
	(&history.Everyone{Tenant: number}).DropAll(&all)
	all.Delete(wire.ClassMeta, thinnedKey(number))
	defer s.holdPacker(at.Shard())()
	return writeBatch(ctx, at, &all)
}

// writeBatch commits a batch to the shard, and waits for the outcome even if ctx is canceled.
func writeBatch(ctx context.Context, at owner.Here, b *wire.Batch) error {
	return at.Write(context.WithoutCancel(ctx), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Append(b)
		return nil
	})
}

// ForgetTenant drops the cached alarm counts of a tenant.
func (s *Service) ForgetTenant(tenant string) { s.forgetAlarmCounts(tenant) }

// adoptShapes ensures that no tenant's measurements in a shard depend on another tenant's data. A measurement
// refers to a shape, a stored description of its type and series, which may belong to another tenant (see
// history.ShapeTable). adoptShapes copies each such shape to the tenant that uses it, and must run before any
// shapes are deleted.
//
// It searches each shard only once, and records that it has finished.
func (s *Service) adoptShapes(ctx context.Context, at owner.Here) error {
	if adopted, err := history.ShapesAdopted(s.Env.State, at.Shard()); err != nil || adopted {
		return err
	}
	ctx = context.WithoutCancel(ctx) // finish even if the request is canceled, so that a retry finds the work done
	state := &s.locks.shards[at.Shard()]
	state.adopting.Lock()
	defer state.adopting.Unlock()
	var era uint32
	err := at.Write(ctx, func(_ time.Time, shard *endpoint.Shard, _ *endpoint.Effects) error { era = shard.Era; return nil })
	if err == nil && state.adoptedIn != era {
		err = s.adoptAll(ctx, at)
	}
	if err != nil {
		return err
	}
	state.adoptedIn = era
	var b wire.Batch
	history.PutShapesAdopted(&b)
	return writeBatch(ctx, at, &b)
}

func (s *Service) adoptAll(ctx context.Context, at owner.Here) error {
	borrowers, err := (&history.Keeper{State: s.Env.State, Shard: at.Shard()}).Borrowers()
	if err != nil {
		return err
	}
	for tenant, devices := range borrowers {
		for _, device := range devices {
			if err := s.In(tenant).adoptFor(ctx, at, device); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Service) adoptFor(ctx context.Context, at owner.Here, device ids.Object) error {
	p, _, err := s.place(device)
	if err != nil {
		return err
	}
	shapes, err := p.BorrowedShapes()
	if err != nil || len(shapes) == 0 {
		return err
	}
	return s.write(ctx, at, device, asRewrite, func(_ time.Time, r *history.Recorder, b *wire.Batch) error { return r.AdoptShapes(shapes, b) })
}
