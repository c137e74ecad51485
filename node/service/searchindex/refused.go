package searchindex

import (
	"maps"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

const (
	// maxRefused is the maximum number of devices per shard whose last rejection is remembered.
	maxRefused = 1 << 12
	// refusedFor is how long a rejection is remembered. It is long enough that a device that tries to
	// connect once a day is continuously shown as rejected.
	refusedFor = 48 * time.Hour
)

// Refusal describes a rejected connection attempt of a known endpoint. It applies until the server next
// accepts a message from the device. Refusals are kept only in memory, because anyone can cause them.
type Refusal struct {
	Cause  string // one of search.AllCauses
	At     time.Time
	Tenant string // the tenant's name as it appears in stored records
}

// Refuse records that a device's connection attempt was rejected. The device tables show the rejection after
// their statuses are next refreshed. A rejection whose cause is not in search.AllCauses is ignored.
func (r *Roster) Refuse(id ids.Endpoint, refusal Refusal) {
	if !slices.Contains(search.AllCauses, refusal.Cause) {
		return
	}
	s := &r.slots[r.Shards.Of(id)]
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.refused == nil {
		s.refused = map[ids.Endpoint]Refusal{}
	}
	if _, known := s.refused[id]; !known && len(s.refused) >= maxRefused {
		for other := range s.refused { // evict an arbitrary entry to make room
			delete(s.refused, other)
			break
		}
	}
	s.refused[id] = refusal
}

// ForgetRefusal deletes the recorded rejection of a device. It is called when the device leaves its
// tenant.
func (r *Roster) ForgetRefusal(id ids.Endpoint) {
	s := &r.slots[r.Shards.Of(id)]
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.refused, id)
}

// refusals deletes the shard's rejections that are older than refusedFor, and returns a copy of the
// remaining ones.
func (s *slot) refusals(now time.Time) map[ids.Endpoint]Refusal {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.refused, func(_ ids.Endpoint, r Refusal) bool { return now.Sub(r.At) > refusedFor })
	return maps.Clone(s.refused)
}

// Unlisted returns the recorded rejections of those endpoints that have no row in t, which must be the
// shard's table.
func (r *Roster) Unlisted(shard ids.Shard, t *Table) map[ids.Endpoint]Refusal {
	all := r.slots[shard].refusals(time.Now())
	maps.DeleteFunc(all, func(id ids.Endpoint, _ Refusal) bool {
		_, listed := t.find(id)
		return listed
	})
	return all
}

// refusedSince returns the code for why a device's connection attempt was rejected, as stored in
// status.refused. The code is 1 plus the index of the cause in search.AllCauses. It is 0 if the device has not
// been rejected since its last contact, whose time is the argument heard.
func (a *statusReader) refusedSince(id ids.Endpoint, heard time.Time) uint8 {
	r, found := a.refused[id]
	if !found || r.At.UnixMilli() <= heard.UnixMilli() {
		return 0
	}
	return uint8(1 + slices.Index(search.AllCauses, r.Cause))
}

// Refused returns the reason why the device's last connection attempt was rejected, or "" if it was not
// rejected.
func (e *Entry) Refused() string {
	if e.row.refused == 0 {
		return ""
	}
	return search.AllCauses[e.row.refused-1]
}
