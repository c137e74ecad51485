package store

import (
	"time"

	"dormouse/codec/wire"
)

// A block cache fills up with whatever is read, and history is read too rarely to be worth caching. With
// Options.LeastCacheBytes, the cache is therefore only as large as the records that devices' messages need. Contact records
// do not count, because the run loops have their own cache for them.
var deviceClasses = []wire.Class{wire.ClassRegistration, wire.ClassValue, wire.ClassSecret, wire.ClassCredentials}

const resizeCacheEvery = time.Minute

// keepCacheSize adjusts the usable size of the block cache until the store is closed.
func (s *Store) keepCacheSize(o Options) {
	if o.LeastCacheBytes == 0 || o.LeastCacheBytes >= o.CacheBytes {
		return
	}
	for release := func() {}; s.gate.enter() == nil; {
		if size, err := s.usefulCacheSize(o); err == nil { // otherwise the size stays as it is
			release()
			release = s.cache.Reserve(int(o.CacheBytes - size))
		}
		s.gate.leave()
		select {
		case <-time.After(resizeCacheEvery):
		case <-s.quit:
		}
	}
}

// usefulCacheSize returns the size on disk of the devices' own records, within the limits of the options.
func (s *Store) usefulCacheSize(o Options) (int64, error) {
	var sum int64
	for _, class := range deviceClasses {
		size, err := s.db.EstimateDiskUsage([]byte{byte(class)}, []byte{byte(class) + 1})
		if err != nil {
			return 0, err
		}
		sum += int64(size)
	}
	return min(max(sum, o.LeastCacheBytes), o.CacheBytes), nil
}
