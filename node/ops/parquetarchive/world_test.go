package parquetarchive

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/node/core/readingfile"
	"dormouse/persistence/archive"
)

var errKilled = errors.New("killed")

// memoryStore is an archive.Store whose process dies after a number of writes.
type memoryStore struct {
	objects    map[string][]byte
	writesLeft int // negative for no limit
	written    []string
	isLagging  bool   // listings are empty
	refused    string // a write fails if the name contains this text
}

func newStore() *memoryStore { return &memoryStore{objects: map[string][]byte{}, writesLeft: -1} }

func (s *memoryStore) Locate(name string) string { return name }

func (s *memoryStore) List(_ context.Context, folder string) (objects []archive.Object, _ error) {
	if s.isLagging {
		return nil, nil
	}
	for name, content := range s.objects {
		if strings.HasPrefix(name, folder+"/") || folder == "" && !strings.Contains(name, "/") {
			objects = append(objects, archive.Object{Name: name, Size: int64(len(content))})
		}
	}
	return objects, nil
}

func (s *memoryStore) Get(_ context.Context, name string, offset, _ int64) ([]byte, error) {
	content, found := s.objects[name]
	if !found {
		return nil, fs.ErrNotExist
	}
	return content[offset:], nil
}

func (s *memoryStore) admit(name string) error {
	if s.writesLeft == 0 || s.refused != "" && strings.Contains(name, s.refused) {
		return errKilled
	}
	s.writesLeft--
	s.written = append(s.written, name)
	return nil
}

func (s *memoryStore) Put(_ context.Context, name string, write func(io.Writer) error) error {
	var content bytes.Buffer
	err := errors.Join(write(&content), s.admit(name))
	if err == nil {
		s.objects[name] = content.Bytes()
	}
	return err
}

func (s *memoryStore) Delete(_ context.Context, name string) error {
	err := s.admit(name)
	if err == nil {
		delete(s.objects, name)
	}
	return err
}

// placed is a reading with its partition, or in a cluster with its tenant.
type placed struct {
	place string
	row
}

// rows returns the content of all files, and checks that each row is in the file of its day.
func (s *memoryStore) rows(t *testing.T) (all []placed) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(s.objects)) {
		folder, _, _ := strings.Cut(name, "/")
		if folder == PrivateFolder {
			continue
		}
		p := partition{Name: strings.TrimPrefix(folder, "tenant=")}
		file, err := readingfile.NewReader(bytes.NewReader(s.objects[name]), int64(len(s.objects[name])))
		for err == nil {
			one := placed{place: p.Name}
			err = file.Read(&one.row)
			if err == nil && p.file(retraction.DayOf(one.Time)) != name {
				t.Fatalf("%s has the row %v", name, one)
			}
			if err == nil {
				all = append(all, one)
			}
		}
		if err != io.EOF {
			t.Fatalf("%s: %v", name, err)
		}
	}
	return all
}

// cluster is a Feed with one shard.
type cluster struct {
	api.ArchiveCluster
	readings []placed
	log      []retraction.Entry
	cutoffs  []api.Erasure

	mu             sync.Mutex // for concurrent downloads
	downloads      int
	beforeDownload func()
}

const (
	firstDay day = 20_000
	today        = firstDay + 100
)

func newCluster(tenants ...string) *cluster {
	c := &cluster{ArchiveCluster: api.ArchiveCluster{ID: "one", Now: today.Start()}}
	for _, id := range tenants {
		c.Tenants = append(c.Tenants, api.ArchiveTenant{ID: id, Created: c.tick()})
	}
	c.retract(retraction.Entry{Kind: retraction.Start})
	return c
}

func (c *cluster) tick() int64 {
	c.Now++
	return c.Now
}

// backup returns a copy of the cluster as it is now. Its field Restored must be set when it is started.
func (c *cluster) backup() *cluster {
	other := &cluster{ArchiveCluster: c.ArchiveCluster, readings: slices.Clone(c.readings), log: slices.Clone(c.log)}
	other.Tenants = slices.Clone(c.Tenants)
	for _, e := range c.cutoffs {
		e.FormerTenants = slices.Clone(e.FormerTenants)
		other.cutoffs = append(other.cutoffs, e)
	}
	return other
}

func (c *cluster) add(tenant string, source ids.Object, ms int64, value int64) placed {
	one := placed{tenant, row{Time: ms, Source: source.String(), Series: "water.total", Value: series.Int(value), Type: "meter", DeviceTime: value % 2 * ms}}
	c.readings = append(c.readings, one)
	return one
}

func (c *cluster) drop(which func(placed) bool) { c.readings = slices.DeleteFunc(c.readings, which) }

func (c *cluster) retract(e retraction.Entry) {
	e.At = c.tick()
	e.Sequence = e.At * 1000
	c.log = append(c.log, e)
}

func (c *cluster) cutoff(tenant string, source ids.Object) *api.Erasure {
	i := slices.IndexFunc(c.cutoffs, func(e api.Erasure) bool { return e.Tenant == tenant && e.Source == source.String() })
	if i < 0 {
		i = len(c.cutoffs)
		c.cutoffs = append(c.cutoffs, api.Erasure{Tenant: tenant, Source: source.String()})
	}
	return &c.cutoffs[i]
}

func (c *cluster) erase(tenant string, source ids.Object, until int64) {
	e := c.cutoff(tenant, source)
	e.Until = time.UnixMilli(max(until, e.Until.UnixMilli()))
	e.ErasedAt = time.UnixMilli(c.tick())
	for i := range e.FormerTenants {
		e.FormerTenants[i].Until = e.Until
	}
	c.drop(func(r placed) bool { return r.place == tenant && r.Source == source.String() && r.Time < until })
}

func (c *cluster) move(source ids.Object, from, to string) {
	old := *c.cutoff(from, source)
	old.FormerTenants = append(slices.Clone(old.FormerTenants), api.FormerTenant{Tenant: from, Left: time.UnixMilli(c.tick()), Until: old.Until})
	old.Tenant = to
	*c.cutoff(to, source) = old
	for i, r := range c.readings {
		if r.place == from && r.Source == source.String() {
			c.readings[i].place = to
		}
	}
}

// replaceTenant removes a tenant, and creates another one with its ID.
func (c *cluster) replaceTenant(id string) {
	c.drop(func(r placed) bool { return r.place == id })
	c.cutoffs = slices.DeleteFunc(c.cutoffs, func(e api.Erasure) bool { return e.Tenant == id })
	c.retract(retraction.Entry{Kind: retraction.TenantEnd, Tenant: id})
	c.Tenants = slices.DeleteFunc(c.Tenants, func(t api.ArchiveTenant) bool { return t.ID == id })
	c.Tenants = append(c.Tenants, api.ArchiveTenant{ID: id, Created: c.tick()})
}

func (c *cluster) Cluster(context.Context) (api.ArchiveCluster, error) { return c.ArchiveCluster, nil }

func (c *cluster) BeginRun(context.Context) (api.ArchiveRun, error) {
	return api.ArchiveRun{Newest: []int64{c.log[len(c.log)-1].Sequence}}, nil
}

func (c *cluster) Retractions(_ context.Context, _ int, after int64) (api.ArchiveRetractions, error) {
	rest := slices.DeleteFunc(slices.Clone(c.log), func(e retraction.Entry) bool { return e.Sequence <= after })
	return api.ArchiveRetractions{Entries: rest[:min(2, len(rest))]}, nil
}

func (c *cluster) Cutoffs(context.Context, string) (api.ErasureList, error) {
	return api.ErasureList{Erasures: c.cutoffs}, nil
}

func (c *cluster) rowsOf(tenant string, from, to int64) (rows []row) {
	for _, r := range c.readings {
		if r.place == tenant && r.Time >= from && r.Time < to {
			rows = append(rows, r.row)
		}
	}
	slices.SortStableFunc(rows, func(a, b row) int { return compareMoments(&a, &b) })
	return rows
}

func (c *cluster) digest(tenant string, from, to int64) (sum uint64) {
	for _, r := range c.rowsOf(tenant, from, to) {
		source, _ := ids.ParseObject(r.Source)
		sum += retraction.PrintOf(r.Series).Digest(source, r.Time, r.Value)
	}
	return sum
}

func (c *cluster) Periods(_ context.Context, t api.ArchiveTenant) (all api.ArchivePeriods, _ error) {
	for b := series.BucketOf(firstDay.Start()); b <= series.BucketOf(today.End()); b++ {
		if digest := c.digest(t.ID, b.Start(), b.End()); digest != 0 {
			all.Periods = append(all.Periods, api.ArchivePeriod{Period: b, Fingerprint: digest})
		}
	}
	return all, nil
}

func (c *cluster) Days(_ context.Context, t api.ArchiveTenant, b series.Bucket) (api.ArchiveDays, error) {
	all := api.ArchiveDays{Fingerprint: c.digest(t.ID, b.Start(), b.End())}
	for d, last := retraction.DaysOf(b); d <= last; d++ {
		if digest := c.digest(t.ID, d.Start(), d.End()); digest != 0 {
			all.Days = append(all.Days, api.ArchiveDay{Day: d, Digest: digest})
		}
	}
	return all, nil
}

func (c *cluster) WriteDays(_ context.Context, t api.ArchiveTenant, first day, count int, store api.FileStorer) error {
	for d := range day(count) {
		err := store(func(to io.Writer) error { return c.writeDay(t, first+d, to) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) writeDay(t api.ArchiveTenant, d day, to io.Writer) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.downloads++
	if c.beforeDownload != nil {
		c.beforeDownload()
	}
	file := readingfile.NewWriter(to)
	for _, r := range c.rowsOf(t.ID, d.Start(), d.End()) {
		if err := file.Write(&r); err != nil {
			return err
		}
	}
	return file.Close()
}
