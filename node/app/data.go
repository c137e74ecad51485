package app

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/actors/shell"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/config"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/doctor"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/settings"
	"dormouse/node/transport/refusals"
	"dormouse/persistence/store"
	"dormouse/persistence/timers"
)

// leastCache is the size of the default block cache while the fleet is small.
const leastCache = 64 << 20

// openStore opens the data within the memory that the node may use.
func (a *App) openStore(o Options) error {
	memory, err := config.ApplyMemory(a.config.Cache, a.logger)
	if err != nil {
		return err
	}
	a.memory = memory
	if o.OwnsProcess {
		config.UseHugePages()
		config.LimitHeadroom()
		config.RelaxTimers()
	}
	options := store.Options{
		Dir: a.config.Data, CacheBytes: memory.Cache, MemTableBytes: memory.MemTable,
		Shards: ids.Shards(a.config.Shards), LowSpace: int64(a.config.LowSpace), FullSpace: int64(a.config.FullSpace),
		Logger: a.logger, Events: a.storeEvents(), Context: a.starts, Admit: a.admitData,
	}
	if a.config.Cache == 0 && memory.Limit == 0 { // nobody has set memory aside for the node
		options.LeastCacheBytes = leastCache
	}
	if a.config.Cluster != "" && options.Shards == defaultShards {
		options.Shards = 0 // a node that has joined without --shards has the cluster's number
	}
	var joinErr error // store.Open would present it as a problem of the data directory
	if a.config.Cluster != "" && len(a.config.Join) > 0 {
		options.Create = func() (shards ids.Shards, key ids.Key, _ error) {
			shards, key, joinErr = a.join()
			return shards, key, joinErr
		}
	}
	if err := backup.CheckStart(a.config.Data, options.Create != nil && !a.mayFound()); err != nil {
		return err
	}
	if why, refused := doctor.StartRefusal(a.config.Data); refused {
		return why
	}
	if a.config.Replace && options.Create == nil {
		options.Create = func() (ids.Shards, ids.Key, error) { return 0, ids.Key{}, errReplaceAlone }
	}
	a.protectMembership(&options)
	if o.Store != nil {
		o.Store(&options)
	}
	if a.store, err = store.Open(options); err != nil {
		if errors.Is(err, store.ErrFull) {
			return errors.Join(a.interrupted(), err)
		}
		return cmp.Or(joinErr, err)
	}
	a.logger.Info("opened the data directory", "dir", a.config.Data, "shards", int(a.store.Shards()))
	if a.store.Shards() > feed.MaxTextShards {
		a.logger.Warn("the cluster has too many shards for clients to resume their event streams; only a new cluster can have fewer",
			"shards", int(a.store.Shards()), "limit", feed.MaxTextShards)
	}
	a.logMemory()
	return nil
}

// admitData rejects data that this node must not open, before any file changes.
func (a *App) admitData(records store.Records) error {
	err := a.checkMigration(records)
	if err != nil {
		return err
	}
	return a.sealKeys.Admit(records)
}

// logMemory tells the operator how large the node's caches may become, and which memory limit applies.
func (a *App) logMemory() {
	limit := "none"
	if a.memory.Limit > 0 {
		limit = inMebibytes(a.memory.Limit)
	}
	a.logger.Info("the caches grow as needed, up to these sizes (see --cache)",
		"database_cache", inMebibytes(a.memory.Cache), "device_cache", inMebibytes(a.memory.Contacts), "memory_limit", limit)
}

// inMebibytes formats a number of bytes as the settings do, rounded up to whole MiB.
func inMebibytes(bytes int64) string {
	const mebibyte = 1 << 20
	return config.Size((bytes + mebibyte - 1) / mebibyte * mebibyte).String()
}

// obeyed is what endpoints obey of a configuration.
func obeyed(c config.Config) (endpoint.Config, error) {
	profiles := make(map[string]link.ObjectList, len(c.Profiles))
	for id, text := range c.Profiles {
		list, err := link.ParseObjects([]byte(text))
		if err != nil {
			return endpoint.Config{}, fmt.Errorf("the object list of the profile %q is not valid: %w", id, err)
		}
		profiles[id] = list
	}
	return endpoint.Config{
		AcceptUnknown: c.AcceptUnknown, UnknownTenant: c.UnknownTenant, AwakeTime: c.AwakeTime,
		ReadAfterRegister: c.ReadAfterRegister, RequestTimeout: c.RequestTimeout, MaxRequestTimeout: c.MaxRequestTimeout,
		LifetimeGrace: c.LifetimeGrace, MaxPending: c.MaxPendingOperations, MaxQueued: c.MaxQueuedOperations,
		StarvedAfter: c.StarvedAfter, RepairEvery: c.RepairEvery, FirmwareProbation: c.FirmwareProbation, Profiles: profiles, ServerKnown: c.PublicHost != "",
		Off:       provision.Listeners{CoAP: len(c.CoAP) == 0, CoAPS: len(c.CoAPS) == 0, BootstrapCoAP: len(c.BootstrapCoAP) == 0, BootstrapCoAPS: len(c.BootstrapCoAPS) == 0},
		Bootstrap: bootstrapAddresses(c), PlainBootstrapAlways: c.PlainBootstrapAlways,
	}, nil
}

// bootstrapAddresses are those of the bootstrap server as devices see them, where a
// configuration says them and no other server listens there.
func bootstrapAddresses(c config.Config) (list []string) {
	if c.PublicHost == "" {
		return nil
	}
	for _, address := range slices.Concat(c.BootstrapCoAP, c.BootstrapCoAPS) {
		if _, port, err := net.SplitHostPort(address); err == nil && port != "0" {
			list = append(list, strings.ToLower(net.JoinHostPort(c.PublicHost, port)))
		}
	}
	return list
}

// environment is what all endpoints share.
func (a *App) environment() (*endpoint.Env, error) {
	c, err := obeyed(a.config)
	if err != nil {
		return nil, err
	}
	return &endpoint.Env{
		Config: c, Records: a.records, State: a.store, Key: a.store.Key(), Shards: a.store.Shards(), Model: model.Core(),
		Random: unpredictable, Full: func() bool { return a.store.Space() == store.Full }, KeepsStarved: a.keepsStarved,
		Files: func(r endpoint.FileRequest) { a.fleet.Bring(r) },
		Seal:  a.ring, Level: a.formats.Level, Suspended: a.tenants.Suspended, Quota: a.tenants.devices.Quota,
		Decode:        func(id ids.Shard) { a.decoders.Look(id) },
		DecodesInside: func(tenant, name string) bool { return a.decoders.DecodesInside(tenant, name) },
		After:         a.tenants.After, Defaults: a.tenants.defaults.Of, Protocols: func(tenant string) *devicetype.Set { return a.protocols.Set(tenant) },
		ProtocolsChanged: func(now time.Time) time.Time {
			return timing.Max(a.protocols.LastChange(now), a.tenants.defaults.LastChange()) // both decide what is observed
		},
		Backlog:           func() int { return a.shell.Backlog() },
		WaitingHandshakes: a.waitingHandshakes,
		CheckProof:        func(now time.Time, proof []byte) (string, error) { return a.trust.CheckProof(now, proof) },
		Revision: func(tenant string, number int64) (desired.Revision, bool, error) {
			return a.revisions.Get(tenant, number)
		},
		Tracer: refusals.NewTracer(), Clock: a.clock, NodeUpSince: a.nodeUpSince, LastBackupBegan: a.lastBackupBegan,
	}, nil
}

func (a *App) nodeUpSince(n ids.Node) time.Time {
	if a.peers == nil {
		return time.Time{}
	}
	return a.peers.UpSince(n)
}

// unpredictable draws from the runtime's ChaCha8 generators, one a thread,
// seeded by the operating system.
func unpredictable() uint32 { return rand.Uint32() }

// queue is a timer queue in the shell's words.
type queue struct{ *timers.Queue }

func (q queue) Due(now time.Time, limit int) ([]shell.Due, time.Time, error) {
	due, next, err := q.Queue.Due(now, limit)
	if len(due) == 0 {
		return nil, next, err
	}
	list := make([]shell.Due, len(due))
	for i, d := range due {
		list[i] = shell.Due(d)
	}
	return list, next, err
}

func (q queue) Armed(d shell.Due) bool { return q.Queue.Armed(timers.Due(d)) }
func (q queue) Handled(d shell.Due)    { q.Queue.Handled(timers.Due(d)) }

func (a *App) upkeep() settings.Upkeep { return settings.Upkeep{Group: a.access.System(), Env: a.env} }

// keepsStarved reports whether a tenant has turned off the automatic failing of operations that have
// been EXECUTING for too long. It is a callback for endpoint.Env. If the setting cannot be read, it
// returns true, so that no operation is failed.
func (a *App) keepsStarved(stored string) bool {
	enabled, err := a.upkeep().FailsStarvedOperations(access.Named(stored))
	if err != nil {
		a.logger.Warn("cannot read a tenant's setting for failing stalled operations automatically", "tenant", access.Named(stored), "error", err)
	}
	return !enabled
}
