package app

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	actors "dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/system"
)

// upkeep implements backend.Upkeep with definitions in the system group.
type upkeep struct{ a *App }

type sweepRecord struct {
	Enabled bool `json:"enabled"`
}

const (
	sweepName = "all" // a tenant has one record
	// maxAsides bounds the problems that a tenant has put aside.
	maxAsides = 1000
)

var (
	sweepKind = system.NewKind("operationSweep", actors.DeviceAdmin, 1, func(*sweepRecord) error { return nil })
	asideKind = system.NewKind("problemAside", actors.InventoryWrite, maxAsides, func(*backend.Aside) error { return nil })
)

// sweeps says whether the starved operations of a tenant are failed; by default they are.
func (a *App) sweeps(tenant string) (bool, error) {
	d, found, err := sweepKind.Get(a.access.System(), tenant, sweepName)
	return err == nil && (!found || d.Record.Enabled), err
}

// keepsStarved is for endpoint.Env. Where the switch cannot be read, nothing is failed.
func (a *App) keepsStarved(stored string) bool {
	enabled, err := a.sweeps(actors.Named(stored))
	if err != nil {
		a.logger.Warn("reading the sweep setting of a tenant", "tenant", actors.Named(stored), "error", err)
	}
	return !enabled
}

func (u upkeep) Sweep(by *actors.Principal) (backend.Sweep, error) {
	enabled, err := u.a.sweeps(by.Tenant)
	return backend.Sweep{Enabled: enabled, StarvedAfter: int64(u.a.env.Settings().StarvedAfter / time.Second)}, err
}

func (u upkeep) SetSweep(ctx context.Context, by *actors.Principal, enabled bool) error {
	_, err := sweepKind.Put(ctx, u.a.access.System(), by, sweepName, sweepRecord{enabled}, 0)
	return err
}

// asideName is the name of the record of a problem: its ID, or a hash of a long one.
func asideName(id string) string {
	if len(id) > 200 {
		return fmt.Sprintf("%x", sha256.Sum256([]byte(id)))
	}
	return id
}

func asideOver(a backend.Aside) bool { return !a.Until.IsZero() && time.Now().After(a.Until) }

func (u upkeep) Asides(by *actors.Principal) (func(id string) *backend.Aside, error) {
	all, _, err := asideKind.All(u.a.access.System(), by.Tenant, nil)
	return func(id string) *backend.Aside {
		if d, found := all[asideName(id)]; found && !asideOver(d.Record) {
			return &d.Record
		}
		return nil
	}, err
}

func (u upkeep) SetAside(ctx context.Context, by *actors.Principal, id string, aside *backend.Aside) error {
	group, name := u.a.access.System(), asideName(id)
	if aside == nil {
		return asideKind.Remove(ctx, group, by, name, 0)
	}
	all, _, err := asideKind.All(group, by.Tenant, nil)
	if err != nil {
		return err
	}
	var edits []system.Edit
	for other, d := range all {
		if len(all) >= maxAsides && other != name && asideOver(d.Record) { // it makes room
			edits = append(edits, asideKind.Removing(other, 0))
			break
		}
	}
	_, err = group.Define(ctx, by, append(edits, asideKind.Storing(name, *aside, 0))...)
	return err
}
