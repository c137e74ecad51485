package settings

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// Upkeep stores each tenant's maintenance settings, such as the problems that users have dismissed in the
// fleet overview. It implements api.Upkeep, and keeps the settings as definition records in the
// cluster-wide system group.
type Upkeep struct {
	Group *system.Group
	Env   *endpoint.Env // tells after how long an operation counts as starved
}

type sweepRecord struct {
	Enabled bool `json:"enabled"`
}

const (
	sweepName = "all" // the name of a tenant's only record
	// maxAsides is the maximum number of problems that a tenant can have dismissed in the fleet overview.
	maxAsides = 1000
)

var (
	sweepKind = system.NewKind[sweepRecord]("operationSweep", access.DeviceAdmin, 1, nil).KeptByRestore()
	asideKind = system.NewKind[api.Aside]("problemAside", access.InventoryWrite, maxAsides, nil).KeptByRestore()
)

// FailsStarvedOperations reports whether a tenant's starved operations, which have been EXECUTING for too long, are
// marked as failed automatically. The default is true.
func (u Upkeep) FailsStarvedOperations(tenant string) (bool, error) {
	d, found, err := sweepKind.Get(u.Group, tenant, sweepName)
	return err == nil && (!found || d.Record.Enabled), err
}

// Sweep implements api.Upkeep.
func (u Upkeep) Sweep(by *access.Principal) (api.Sweep, error) {
	enabled, err := u.FailsStarvedOperations(by.Tenant)
	return api.Sweep{Enabled: enabled, StarvedAfter: int64(u.Env.Settings().StarvedAfter / time.Second)}, err
}

// SetSweep implements api.Upkeep.
func (u Upkeep) SetSweep(ctx context.Context, by *access.Principal, enabled bool) error {
	_, err := sweepKind.Put(ctx, u.Group, by, sweepName, sweepRecord{enabled}, 0)
	return err
}

// asideName returns the name under which the dismissal of a fleet overview problem is stored: the problem's
// ID, or the ID's SHA-256 hash if the ID is longer than 200 bytes.
func asideName(id string) string {
	if len(id) > 200 {
		return fmt.Sprintf("%x", sha256.Sum256([]byte(id)))
	}
	return id
}

func asideOver(a api.Aside) bool { return !a.Until.IsZero() && time.Now().After(a.Until) }

// Asides implements api.Upkeep.
func (u Upkeep) Asides(by *access.Principal) (func(id string) *api.Aside, error) {
	all, _, err := asideKind.All(u.Group, by.Tenant, nil)
	return func(id string) *api.Aside {
		if d, found := all[asideName(id)]; found && !asideOver(d.Record) {
			return &d.Record
		}
		return nil
	}, err
}

// SetAside implements api.Upkeep.
func (u Upkeep) SetAside(ctx context.Context, by *access.Principal, id string, aside *api.Aside) error {
	name := asideName(id)
	if aside == nil {
		return asideKind.Remove(ctx, u.Group, by, name, 0)
	}
	all, _, err := asideKind.All(u.Group, by.Tenant, nil)
	if err != nil {
		return err
	}
	var edits []system.Edit
	for other, d := range all {
		if len(all) >= maxAsides && other != name && asideOver(d.Record) { // at the limit, delete an expired dismissal to make room
			edits = append(edits, asideKind.Removing(other, 0))
			break
		}
	}
	_, err = u.Group.Define(ctx, by, append(edits, asideKind.Storing(name, *aside, 0))...)
	return err
}
