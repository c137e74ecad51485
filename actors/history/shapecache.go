package history

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"dormouse/codec/series"
)

// listNumber is the special shape number of a [Mark] entry that refers to a cached list of all of a device's shapes
// (measurement types with their series names), instead of a single shape.
//
// Without the list, a device with more than maxKnownShapes shapes would have to read them from the store for each
// message. Similar devices have the same list, so a shard can keep the lists in memory. A list stays correct when the
// device gains shapes, because the number of a shape never changes.
const listNumber = MaxShapes + 1

// maxListLength is the maximum number of measurement shapes that a device may have for them to be cached in shapeLists.
const maxListLength = 128

// maxListedShapes limits the total number of measurement shapes in a shard's shapeLists cache. The cache is emptied
// when a new list would exceed the limit.
const maxListedShapes = 8192

// shapeLists is a per-shard cache for finding the number of a measurement shape (type and series names) without reading
// the store. Each list holds the fingerprints of all shapes of a device, with shape n at index n-1. Devices of a tenant
// that have the same shapes share one list.
type shapeLists struct {
	lists map[listKey][]uint64
	size  int
}

type listKey struct {
	tenant series.Tenant
	print  uint64
}

// add caches the fingerprints of all of a device's measurement shapes. It returns a reference to the cached list, which
// the caller stores in the device's [Mark].
func (c *shapeLists) add(tenant series.Tenant, shapes []series.Shape) Known {
	list := make([]uint64, len(shapes))
	hash := sha256.New()
	var stored []byte
	for i := range shapes {
		stored = shapes[i].Append(stored[:0])
		list[i] = shapeFingerprint(stored)
		hash.Write(stored)
	}
	key := listKey{tenant, binary.BigEndian.Uint64(hash.Sum(nil)) >> 16}
	if c.lists[key] == nil {
		if c.lists == nil || c.size+len(list) > maxListedShapes {
			*c = shapeLists{lists: map[listKey][]uint64{}}
		}
		c.lists[key] = list
		c.size += len(list)
	}
	return Known{listNumber, key.print}
}

// knownNumber returns the number of the measurement shape with the given fingerprint, using only the device's [Mark]
// and the shard's cache. It returns 0 on a cache miss, and the caller must then read the shapes from the store.
func (r *Recorder) knownNumber(fingerprint uint64) uint32 {
	for _, k := range r.mark.Shapes {
		if k.Number == listNumber && r.lists != nil {
			if i := slices.Index(r.lists.lists[listKey{r.place.Tenant, k.Print}], fingerprint); i >= 0 {
				return uint32(i + 1)
			}
		} else if k.Number != 0 && k.Print == fingerprint {
			r.mark.touch(k)
			return k.Number
		}
	}
	return 0
}

// remember caches the number of a measurement shape (type and series names), so that the device's next message needs no
// read to find it. r.shapes must have been loaded.
func (r *Recorder) remember(k Known) {
	if n := len(r.shapes); n <= maxKnownShapes || n > maxListLength || r.lists == nil {
		r.mark.touch(k)
		return
	}
	// The device has more shapes than a Mark can hold, so also refer to a cached list of them (see listNumber).
	r.mark.Shapes = [maxKnownShapes]Known{r.lists.add(r.place.Tenant, r.shapes), k}
}
