package certwatch

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/internal/pki/trust"
	"dormouse/node/owner"
)

const (
	// MaxListed bounds the devices that a Usage names.
	MaxListed = 100

	// The count of a shard is used again for this long for each record that it has read. So the
	// share of a core that counting takes does not grow with the fleet.
	reuseForPeople = time.Millisecond
	reuseForAlarms = 10 * time.Millisecond
)

// shardCount is what a tenant has in one shard (docs/formats/calls.md).
type shardCount struct {
	Devices map[string]int64 `json:"devices,omitempty"` // by trust.CAID in hex
	Ending  int64            `json:"ending,omitempty"`
	First   []endingSession  `json:"first,omitempty"` // of those, the first MaxListed
}

type endingSession struct {
	Device   ids.Object `json:"device,string"`
	CA       string     `json:"ca"`
	NotAfter time.Time  `json:"notAfter"`
}

// keepFirst sorts sessions by their ends, and returns the first MaxListed.
func keepFirst(list []endingSession) []endingSession {
	slices.SortFunc(list, func(a, b endingSession) int {
		return cmp.Or(a.NotAfter.Compare(b.NotAfter), cmp.Compare(a.Device, b.Device))
	})
	return list[:min(len(list), MaxListed)]
}

func caKey(id trust.CAID) string { return hex.EncodeToString(id[:]) }

// shardCache has the last count of a shard, for all tenants.
type shardCache struct {
	mu      sync.Mutex // held during a count, so that callers share it
	at      time.Time
	records int
	tenants map[string]shardCount // never changed after the count
}

type countArgs struct {
	In        ids.Shard `json:"shard"`
	Tenant    string    `json:"tenant"`
	ForAlarms bool      `json:"forAlarms,omitempty"`
}

// Shard implements owner.Args.
func (a countArgs) Shard(*endpoint.Env) ids.Shard { return a.In }

var countCertificates = owner.New("countCertificates", owner.Again, (*Service).countShard)

func (s *Service) countShard(_ context.Context, at owner.Here, a *countArgs) (shardCount, error) {
	c, reuse := &s.shards[at.Shard()], reuseForPeople
	if a.ForAlarms {
		reuse = reuseForAlarms
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.at) >= reuse*time.Duration(c.records) {
		tenants, records, err := s.scanSessions(at.Shard())
		if err != nil {
			return shardCount{}, fmt.Errorf("certwatch: counting the sessions of shard %d: %w", at.Shard(), err)
		}
		c.at, c.records, c.tenants = time.Now(), records, tenants
	}
	return c.tenants[a.Tenant], nil
}

// scanSessions reads all contact records of a shard. It leaves out a session that cannot be opened,
// because its device cannot use it either.
func (s *Service) scanSessions(shard ids.Shard) (tenants map[string]shardCount, records int, err error) {
	if err := s.o.Trust.Refresh(); err != nil {
		return nil, 0, err
	}
	tenants, now := map[string]shardCount{}, time.Now()
	err = s.o.Local.Scan(shard, wire.ClassContact, nil, nil, false, func(key, value []byte) bool {
		records++
		p, found, _ := trust.ReadProof(s.o.Door.Env.Seal, key, value)
		if !found {
			return true
		}
		tenant, inUse := s.o.Trust.TenantOf(&p)
		if !inUse {
			return true
		}
		c, ca := tenants[tenant], caKey(p.CA)
		if c.Devices == nil {
			c.Devices = map[string]int64{}
		}
		c.Devices[ca]++
		if s.endsSoon(&p, now) {
			c.Ending++
			if c.First = append(c.First, endingSession{ids.Object(binary.BigEndian.Uint64(key)), ca, p.NotAfter}); len(c.First) >= 2*MaxListed {
				c.First = keepFirst(c.First)
			}
		}
		tenants[tenant] = c
		return true
	})
	for tenant, c := range tenants {
		c.First = keepFirst(c.First)
		tenants[tenant] = c
	}
	return tenants, records, err
}

// endsSoon gives a device under the tenant's own CA the time to enrol again by itself.
func (s *Service) endsSoon(p *trust.Proof, now time.Time) bool {
	notice := DeviceNotice
	if p.Kind == trust.ByTenantsOwnCA {
		notice = min(maxESTNotice, s.o.ESTValidity/estNoticeDivisor)
	}
	return p.NotAfter.Sub(now) < notice
}
