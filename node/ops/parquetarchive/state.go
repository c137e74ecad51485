package parquetarchive

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
)

const (
	// PrivateFolder holds everything that is not a file of readings. pandas ignores names that begin with an underscore.
	PrivateFolder = "_dormouse"
	// ErasuresName is the archive's copy of the cut-offs that may be repeated, in the form of an api.ErasureList.
	ErasuresName = PrivateFolder + "/erasures.json"

	stateName    = PrivateFolder + "/state.json"
	stateVersion = 1
	fileName     = "readings.parquet"
)

type day = retraction.Day

// state is what an archive remembers between runs.
type state struct {
	Version int    `json:"version"`
	Cluster string `json:"cluster"`
	// Restored identifies the copy of the cluster that may write to the archive, as in api.ArchiveCluster.
	Restored int64 `json:"restored"`
	// TakenOver is when another copy of the cluster last became the writer, in Unix milliseconds.
	TakenOver int64 `json:"takenOver,omitempty"`
	// Cursors has the last retraction that was taken from each shard, for each copy of the cluster that has written.
	Cursors map[int64][]int64 `json:"cursors"`
	LastRun day               `json:"lastRun"`

	Partitions []*partition `json:"partitions"`
	// Batches has the retractions that some days still need. One run adds at most one batch.
	Batches map[int][]removal `json:"batches,omitempty"`
	// Uploads has the names of the files that may have unfinished multipart uploads.
	Uploads map[string]bool `json:"uploads,omitempty"`
}

// partition is the part of the archive that belongs to one tenant.
type partition struct {
	Name   string            `json:"name"` // the tenant's ID, with a suffix if an earlier tenant had that ID
	Tenant api.ArchiveTenant `json:"tenant"`
	Ended  int64             `json:"ended,omitempty"` // when the tenant was removed, in Unix milliseconds

	Periods map[series.Bucket]uint64 `json:"periods,omitempty"` // the fingerprints to which Days corresponds
	Days    map[day]*dayState        `json:"days,omitempty"`    // the days that are due, or that the cluster still has

	Cutoffs map[string]cutoff `json:"cutoffs,omitempty"` // by source
	// Former has, for each source that came from other tenants, when it first left each of their partitions.
	Former map[string]map[string]int64 `json:"former,omitempty"`
	// Deletions has the tenant's retractions of ranges, oldest first.
	Deletions []deletion `json:"deletions,omitempty"`

	// Archived has the first and the last day of each span of days that have files.
	Archived [][2]day `json:"archived,omitempty"`

	files        map[day]int64 // the sizes of the files that exist
	isUnsurveyed bool          // this run does not know which days the cluster has, so it cannot merge any
}

// dayState is what the archive knows about one day of a partition.
type dayState struct {
	Digest  uint64 `json:"digest,omitempty"` // of the cluster's readings
	Size    int64  `json:"size,omitempty"`   // of the file after the last merge
	IsDue   bool   `json:"due,omitempty"`
	Batches []int  `json:"batches,omitempty"` // the retractions that have not been applied to the file
}

// cutoff is the archive's copy of an erasure.
type cutoff struct {
	Endpoint string `json:"endpoint"`
	Until    int64  `json:"until"` // Unix milliseconds
	ErasedAt int64  `json:"erasedAt"`

	Misdated []api.MisdatedRange `json:"misdated,omitempty"`
}

// covers reports whether repeating the erasure removes all readings in the range [from, to) of Unix milliseconds.
func (c cutoff) covers(from, to int64) bool {
	contains := func(r api.MisdatedRange) bool { return r.From.UnixMilli() <= from && to <= r.To.UnixMilli() }
	return to <= c.Until || slices.ContainsFunc(c.Misdated, contains)
}

func parseState(text []byte) (*state, error) {
	s := new(state)
	if err := json.Unmarshal(text, s); err != nil {
		return nil, fmt.Errorf("it is damaged: %w", err)
	}
	if s.Version != stateVersion {
		return nil, fmt.Errorf("it has version %d, but this release reads only version %d", s.Version, stateVersion)
	}
	isDamaged := s.Cursors == nil || slices.ContainsFunc(s.Partitions, func(p *partition) bool {
		return p == nil || strings.ContainsAny(p.Name, `/\`) || slices.Contains(slices.Collect(maps.Values(p.Days)), nil) ||
			slices.ContainsFunc(p.Archived, func(span [2]day) bool { return span[0] < 0 || span[1] > retraction.DayOf(series.MaxTime) })
	})
	if isDamaged {
		return nil, errors.New("it is damaged: a part is missing or invalid")
	}
	return s, nil
}

// encode returns the stored form of the state, after dropping the batches that no day needs.
func (s *state) encode() ([]byte, error) {
	isNeeded := map[int]bool{}
	for _, p := range s.Partitions {
		p.noteArchived()
		for _, d := range p.Days {
			for _, batch := range d.Batches {
				isNeeded[batch] = true
			}
		}
	}
	maps.DeleteFunc(s.Batches, func(batch int, _ []removal) bool { return !isNeeded[batch] })
	return json.Marshal(s)
}

// encodeErasures returns the content of the file ErasuresName.
func (s *state) encodeErasures() ([]byte, error) {
	list := api.ErasureList{Erasures: []api.Erasure{}}
	for _, p := range s.Partitions {
		for _, source := range slices.Sorted(maps.Keys(p.Cutoffs)) {
			until := s.erasedOnDevice(p, source)
			if until > 0 {
				list.Erasures = append(list.Erasures, p.erasureOf(source, until))
			}
		}
	}
	return json.MarshalIndent(list, "", " ")
}

// erasureOf returns the cut-off of a source in the form of the API, limited to the given time.
func (p *partition) erasureOf(source string, until int64) api.Erasure {
	c := p.Cutoffs[source]
	return api.Erasure{
		Tenant: p.Tenant.ID, Endpoint: c.Endpoint, Source: source,
		Until: time.UnixMilli(until).UTC(), ErasedAt: time.UnixMilli(c.ErasedAt).UTC(), Misdated: c.Misdated,
	}
}

// adoptTenants gives each of the cluster's tenants a partition, and notes which tenants have ended. The entries tell when.
func (s *state) adoptTenants(c *api.ArchiveCluster, entries []retraction.Entry) {
	isAlive := map[api.ArchiveTenant]bool{}
	for _, t := range c.Tenants {
		isAlive[t] = true
	}
	hasPartition := map[api.ArchiveTenant]bool{}
	uses := map[string]int{}
	for _, p := range s.Partitions {
		hasPartition[p.Tenant] = true
		uses[p.Tenant.ID]++
		switch {
		case isAlive[p.Tenant]:
			p.Ended = 0 // a restored copy may have it again
		case p.Ended == 0:
			p.Ended = endOf(p.Tenant, c, entries)
			p.Periods = nil
			p.forgetDaysWithoutPeriod()
		}
	}
	for _, t := range c.Tenants {
		if hasPartition[t] {
			continue
		}
		p := &partition{Name: t.ID, Tenant: t}
		if uses[t.ID] > 0 {
			p.Name = fmt.Sprintf("%s.%d", t.ID, uses[t.ID]+1) // no ID contains a dot
		}
		s.Partitions = append(s.Partitions, p)
	}
}

// endOf returns the time at which a tenant that the cluster lacks was removed, or else the latest time that is possible.
func endOf(t api.ArchiveTenant, c *api.ArchiveCluster, entries []retraction.Entry) int64 {
	end := c.Now
	if c.Restored > t.Created && !slices.ContainsFunc(entries, func(e retraction.Entry) bool { return endsTenant(&e, t) }) {
		end = c.Restored // the backup did not contain the tenant
	}
	for i := range entries {
		if endsTenant(&entries[i], t) {
			end = min(end, entries[i].At)
		}
	}
	return end
}

func endsTenant(e *retraction.Entry, t api.ArchiveTenant) bool {
	return e.Kind == retraction.TenantEnd && e.Tenant == t.ID && e.At > t.Created
}

// partitionAt returns the partition of the tenant that had an ID at a time, or nil if the archive has never seen it.
func (s *state) partitionAt(id string, ms int64) (found *partition) {
	for _, p := range s.Partitions {
		if p.Tenant == (api.ArchiveTenant{ID: id, Created: ms}) { // exact, whereas the end of an earlier tenant may be estimated
			return p
		}
		isInLife := p.Tenant.ID == id && p.Tenant.Created <= ms && (p.Ended == 0 || ms <= p.Ended)
		if isInLife && (found == nil || p.Ended == 0) {
			found = p
		}
	}
	return found
}

// folder returns the name of the folder with the partition's files.
func (p *partition) folder() string { return "tenant=" + p.Name }

// file returns the name of the file of a day.
func (p *partition) file(d day) string { return p.folder() + "/day=" + d.String() + "/" + fileName }

// dayOfFile is the inverse of file.
func (p *partition) dayOfFile(name string) (d day, ok bool) {
	date := strings.TrimSuffix(strings.TrimPrefix(name, p.folder()+"/day="), "/"+fileName)
	start, err := time.Parse(time.DateOnly, date)
	return retraction.DayOf(start.UnixMilli()), err == nil
}

// makeDue notes that a day must be merged, and returns its state.
func (p *partition) makeDue(d day) *dayState {
	if p.Days[d] == nil {
		put(&p.Days, d, new(dayState))
	}
	p.Days[d].IsDue = true
	return p.Days[d]
}

// hasPeriodOf reports whether the cluster may have readings of a day.
func (p *partition) hasPeriodOf(d day) bool {
	buckets := d.Buckets()
	_, hasFirst := p.Periods[buckets[0]]
	_, hasSecond := p.Periods[buckets[1]]
	return hasFirst || hasSecond
}

// doubtPeriodsOf makes the next survey ask for the digest of a day again.
func (p *partition) doubtPeriodsOf(d day) {
	for _, b := range d.Buckets() {
		if _, isKnown := p.Periods[b]; isKnown {
			p.Periods[b] = 0
		}
	}
}

// forgetDaysWithoutPeriod keeps the state as small as the cluster's retention, however old the archive is.
func (p *partition) forgetDaysWithoutPeriod() {
	maps.DeleteFunc(p.Days, func(d day, known *dayState) bool { return !known.IsDue && !p.hasPeriodOf(d) })
}

// put sets an entry of a map that may still be nil.
func put[M ~map[K]V, K comparable, V any](m *M, key K, value V) {
	if *m == nil {
		*m = M{}
	}
	(*m)[key] = value
}
