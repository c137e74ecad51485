package pki

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

const (
	// MaxListed is the maximum number of devices with expiring certificates that a Usage lists.
	MaxListed = 100

	// reuseForRequests and reuseForAlarms determine how long a shard's count of device certificates is cached,
	// for user requests and for alarms respectively. Each is multiplied by the number of records that the
	// count read, so that the share of CPU time spent on counting does not grow with the fleet. Alarms are
	// checked all the time and warn days ahead, so they accept much older counts, up to maxReuse.
	reuseForRequests = time.Millisecond
	reuseForAlarms   = time.Second
	maxReuse         = time.Hour

	// recordsPerTurn is how many records a count reads before it lets other goroutines run.
	recordsPerTurn = 32
)

// reuseTime returns for how long a count that has read the given number of records may be used.
func reuseTime(records int, forAlarms bool) time.Duration {
	perRecord := reuseForRequests
	if forAlarms {
		perRecord = reuseForAlarms
	}
	return min(time.Duration(records)*perRecord, maxReuse)
}

// shardCount holds a tenant's counts of certificate-based sessions in one shard: the devices per CA,
// and the devices whose certificates expire soon (docs/formats/calls.md).
type shardCount struct {
	Devices map[string]int64 `json:"devices,omitempty"` // by CAID in hex
	Ending  int64            `json:"ending,omitempty"`
	First   []endingSession  `json:"first,omitempty"` // the MaxListed sessions that expire first
}

type endingSession struct {
	Device   ids.Object `json:"device,string"`
	CA       string     `json:"ca"`
	NotAfter time.Time  `json:"notAfter"`
}

// keepEarliestExpiring sorts sessions by their expiry time, and returns the MaxListed sessions that expire first.
func keepEarliestExpiring(list []endingSession) []endingSession {
	slices.SortFunc(list, func(a, b endingSession) int {
		return cmp.Or(a.NotAfter.Compare(b.NotAfter), cmp.Compare(a.Device, b.Device))
	})
	return list[:min(len(list), MaxListed)]
}

func caKey(id CAID) string { return hex.EncodeToString(id[:]) }

// shardCache holds the most recent session counts of one shard, for all tenants.
type shardCache struct {
	mu      sync.Mutex // held while counting, so that concurrent callers share one count
	at      time.Time
	records int
	tenants map[string]shardCount // immutable after the count
}

type countArgs struct {
	In        ids.Shard `json:"shard"`
	Tenant    string    `json:"tenant"`
	ForAlarms bool      `json:"forAlarms,omitempty"`
}

// Shard returns the shard whose leader must serve the call. It implements owner.Args.
func (a countArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var countCertificates = owner.New("countCertificates", owner.Again, (*Watch).countShard)

// countShard returns a tenant's session counts for one shard. It runs on the shard's leader, and
// rescans the shard only if the cached counts are too old.
func (s *Watch) countShard(_ context.Context, at owner.Here, a *countArgs) (shardCount, error) {
	c := &s.shards[at.Shard()]
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.at) >= reuseTime(c.records, a.ForAlarms) {
		tenants, records, err := s.scanSessions(at.Shard())
		if err != nil {
			return shardCount{}, fmt.Errorf("cannot count the sessions of shard %d: %w", at.Shard(), err)
		}
		c.at = time.Now()
		c.records = records
		c.tenants = tenants
	}
	return c.tenants[a.Tenant], nil
}

// scanSessions reads the newest session of each device in a shard, and counts each tenant's sessions
// that were authenticated by a certificate. It also returns the number of records read. It skips sessions
// that cannot be decrypted, because their devices cannot use them either.
func (s *Watch) scanSessions(shard ids.Shard) (tenants map[string]shardCount, records int, err error) {
	if err := s.o.Trust.Refresh(); err != nil {
		return nil, 0, err
	}
	s.scans <- struct{}{}
	defer func() { <-s.scans }()
	tenants = map[string]shardCount{}
	now := time.Now()
	err = s.o.Local.Scan(shard, wire.ClassContact, nil, nil, false, func(key, value []byte) bool {
		records++
		if records%recordsPerTurn == 0 {
			runtime.Gosched()
		}
		p, found, _ := ReadLastProof(s.o.Local, shard, s.o.Door.Env.Seal, key, value)
		if !found {
			return true
		}
		tenant, inUse := s.o.Trust.TenantOf(&p)
		if !inUse {
			return true
		}
		c := tenants[tenant]
		ca := caKey(p.CA)
		if c.Devices == nil {
			c.Devices = map[string]int64{}
		}
		c.Devices[ca]++
		if s.endsSoon(&p, now) {
			c.Ending++
			c.First = append(c.First, endingSession{ids.Object(binary.BigEndian.Uint64(key)), ca, p.NotAfter})
			if len(c.First) >= 2*MaxListed {
				c.First = keepEarliestExpiring(c.First)
			}
		}
		tenants[tenant] = c
		return true
	})
	for tenant, c := range tenants {
		c.First = keepEarliestExpiring(c.First)
		tenants[tenant] = c
	}
	return tenants, records, err
}

// endsSoon reports whether the certificate of a device's session expires soon enough to warn about it. The
// warning period is shorter for certificates from the tenant's own CA, so that the device can renew its
// certificate through EST before a warning is raised.
func (s *Watch) endsSoon(p *Proof, now time.Time) bool {
	notice := DeviceNotice
	if p.Kind == ByTenantsOwnCA {
		notice = min(maxESTNotice, s.o.ESTValidity/estNoticeDivisor)
	}
	return p.NotAfter.Sub(now) < notice
}
