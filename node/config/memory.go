package config

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// Memory is how the memory of a node is divided.
type Memory struct {
	Limit       int64 // of the control group in bytes, 0 for none
	GoLimit     int64 // GOMEMLIMIT, 0 for none
	Cache       int64 // blocks of the store
	Contacts    int64 // contact records of sleeping devices, outside of Go's heap
	WaitingRoom int64 // datagrams that wait under overload, outside of Go's heap
	MemTable    int64 // one memtable of the store; it keeps up to three
}

// Shares of the limit, and what they are between.
const (
	minCache, maxCache       = 8 << 20, 16 << 30
	minMemTable, maxMemTable = 4 << 20, 64 << 20
	freeCache                = 96 << 20 // where there is no limit
	freeMemTable             = 32 << 20
	cacheShare               = 8  // of the limit: one in eight
	memTableShare            = 32 // likewise, each
	contactShare             = 4  // likewise, at most
	contactsPerCache         = 3
	waitingRoomShare         = 8 // of the limit
	// maxWaitingRoom holds a million devices with five datagrams each, of one tenant.
	maxWaitingRoom = 768 << 20
)

// Plan divides limit bytes, 0 for no limit, around a cache of that size, 0 to
// derive it. The store keeps its cache and memtables outside of Go's heap
// where cgo is there, and inside where it is not; GOMEMLIMIT leaves a tenth of
// the limit to stacks of other libraries and the kernel's pages, and what is
// outside to the store. Workers for decoder scripts have no share here: each
// lowers GOMEMLIMIT while it lives, so a node without scripts loses nothing.
func Plan(limit int64, cache Size) Memory {
	m := Memory{Limit: limit, Cache: int64(cache), MemTable: freeMemTable, WaitingRoom: maxWaitingRoom}
	m.Cache = cmp.Or(m.Cache, freeCache)
	if limit <= 0 {
		m.Limit, m.Contacts = 0, contactsPerCache*m.Cache
		return m
	}
	if cache == 0 {
		m.Cache = min(max(limit/cacheShare, minCache), maxCache)
	}
	m.MemTable = min(max(limit/memTableShare, minMemTable), maxMemTable)
	excess := max(m.Cache-limit/cacheShare, 0) // of a cache that was set
	m.Contacts = max(min(contactsPerCache*m.Cache, limit/contactShare-excess), 0)
	m.WaitingRoom = min(limit/waitingRoomShare, maxWaitingRoom)
	m.GoLimit = limit - limit/10 - m.Contacts - m.WaitingRoom
	if storeOutsideHeap {
		m.GoLimit -= m.Cache + 3*m.MemTable
	}
	// A limit below a quarter would spend the processor on collecting garbage.
	m.GoLimit = max(m.GoLimit, limit/4)
	return m
}

// Without a limit, a node may share the machine with other programs and nodes, so its cache gets a smaller share.
const machineCacheShare, maxMachineCache = 32, 4 << 30

// machineCache returns the default size of the cache on a machine with so many bytes of memory and no limit.
func machineCache(total uint64) Size {
	return Size(min(max(total/machineCacheShare, freeCache), maxMachineCache))
}

// planUnlimited is Plan for a node without a memory limit.
func planUnlimited(cache Size) Memory {
	if total, err := memlimit.FromSystem(); err == nil && cache == 0 {
		cache = machineCache(total)
	}
	return Plan(0, cache)
}

// ApplyMemory reads the control group's limit, divides it, and sets GOMEMLIMIT
// unless the environment has it. Without a limit nothing is set, nor where it cannot
// be read, as in namespaces that do not show control groups: that is logged.
func ApplyMemory(cache Size, logger *slog.Logger) (Memory, error) {
	limit, err := memlimit.FromCgroup()
	if errors.Is(err, memlimit.ErrNoLimit) || errors.Is(err, memlimit.ErrCgroupsNotSupported) || errors.Is(err, memlimit.ErrNoCgroup) {
		return planUnlimited(cache), nil
	}
	if err != nil {
		logger.Warn("cannot read the memory limit of the control group, so no limit is assumed; set GOMEMLIMIT to specify a limit", "error", err)
		return Plan(0, cache), nil
	}
	return applyLimit(limit, cache, logger)
}

// applyLimit is ApplyMemory behind the control group.
func applyLimit(limit uint64, cache Size, logger *slog.Logger) (Memory, error) {
	if limit > 1<<46 { // some kernels write a huge number for "no limit"
		return planUnlimited(cache), nil
	}
	m := Plan(int64(limit), cache)
	set, err := memlimit.Set(memlimit.WithProvider(memlimit.Limit(uint64(m.GoLimit))), memlimit.WithRatio(1))
	if err != nil {
		return m, fmt.Errorf("setting GOMEMLIMIT: %w", err)
	}
	m.GoLimit = set
	logger.Debug("the memory limit of the Go runtime (GOMEMLIMIT) is in effect", "bytes", set)
	return m, nil
}
