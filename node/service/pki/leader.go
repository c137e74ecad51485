package pki

import (
	"context"
	"fmt"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

const (
	// catchUpTimeout is the maximum time that a handshake waits for this node's replica of the system
	// group to catch up.
	catchUpTimeout = 3 * time.Second
	// countShare limits how often a tenant's devices are counted for the quota check. A count is reused for
	// countShare times as long as it took to compute, so counting takes at most 1/countShare of the time.
	countShare = 10
)

// leaderArgs holds the arguments of this package's calls to the leader of the system group.
type leaderArgs struct {
	Tenant   string `json:"tenant,omitempty"`
	Endpoint string `json:"endpoint,omitempty"`
}

// Shard implements owner.Args.
func (leaderArgs) Shard(*nodeenv.Base) ids.Shard { return ids.System }

var readDefinitionsMark = owner.New("readDefinitionsMark", owner.Again, func(s *Service, ctx context.Context, at owner.Here, _ *leaderArgs) (mark []byte, err error) {
	err = s.o.Group.Turn(ctx, at, nil, func(c *system.Change) error { // a transaction sees everything that was committed
		text, err := c.DefinitionsMark()
		mark = []byte(text)
		return err
	})
	return mark, err
})

// catchUp waits until this node has replicated the current trust settings and other tenant definitions from
// the system group's leader. Without the wait, a restarted node could miss certificates that were revoked
// while it was down. Once catchUp has succeeded, later calls return immediately.
func (s *Service) catchUp() error {
	if s.caughtUp.Load() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), catchUpTimeout)
	defer cancel()
	select {
	case s.catchingUp <- struct{}{}:
		defer func() { <-s.catchingUp }()
	case <-ctx.Done():
	}
	for !s.caughtUp.Load() {
		var wanted []byte
		err := ctx.Err()
		if err == nil {
			wanted, err = readDefinitionsMark.Call(ctx, s, leaderArgs{})
		}
		if err != nil {
			return fmt.Errorf("this node may not know the latest revocations yet: %w", err)
		}
		system.AwaitLocal(ctx, func() bool {
			if mark, err := s.o.Group.DefinitionsMark(); err == nil && mark == string(wanted) {
				s.caughtUp.Store(true)
			}
			return s.caughtUp.Load()
		})
	}
	return nil
}

// deviceCount caches, on the system group's leader, the number of devices of a tenant that has a device
// quota.
type deviceCount struct {
	turn    chan struct{} // a lock that guards the fields below
	devices int64         // the last count, plus the devices registered here since
	expires time.Time
}

// registerDevice automatically adds a previously unknown device to a tenant. If the tenant has a device
// quota, all such requests go to one node, the system group's leader, which handles them one at a time.
// Otherwise several nodes could each admit a device and together exceed the quota.
func (s *Service) registerDevice(ctx context.Context, tenant, name string) error {
	if quota, err := s.o.DeviceQuota(tenant); err != nil {
		return err
	} else if quota > 0 {
		return registerWithinQuota.Do(ctx, s, leaderArgs{tenant, name})
	}
	return s.o.Register(ctx, tenant, newDevice(name))
}

func newDevice(name string) provision.Device {
	return provision.Device{Endpoint: name, Mode: provision.X509}
}

var registerWithinQuota = owner.NewVoid("registerWithinQuota", owner.Once, func(s *Service, ctx context.Context, _ owner.Here, a *leaderArgs) error {
	stored, _ := s.counts.LoadOrStore(a.Tenant, &deviceCount{turn: make(chan struct{}, 1)})
	c := stored.(*deviceCount)
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	// Hold the lock until the outcome is known, even if the handshake times out.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 4*registerTimeout)
	defer cancel()
	quota, err := s.o.DeviceQuota(a.Tenant)
	if err != nil {
		return err
	}
	if begun := time.Now(); !begun.Before(c.expires) {
		if c.devices, err = s.o.CountDevices(ctx, a.Tenant); err != nil {
			return err
		}
		c.expires = begun.Add(countShare * time.Since(begun))
	}
	if quota > 0 && c.devices >= quota {
		return api.Refuse(api.ErrLimit, "Cannot add the device: the tenant has %d devices, and its quota is %d.", c.devices, quota)
	}
	if err = s.o.Register(ctx, a.Tenant, newDevice(a.Endpoint)); err != nil {
		c.expires = time.Time{} // force a recount: the device may have been registered despite the error
	}
	c.devices++
	return err
})
