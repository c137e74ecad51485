package history

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"dormouse/codec/format"
	"dormouse/codec/series"
)

// A device with more shapes than its Mark can name would have to read them for each message. Its Mark instead names
// the list of all its shapes, in an entry with the number listNumber. Devices of one kind have the same list, so a
// shard can keep the lists in memory. A list stays correct when the device gets further shapes, because the number
// of a shape never changes.
const listNumber = MaxShapes + 1

// maxListLength is the largest number of shapes for which a device gets a list.
const maxListLength = 128

// maxListedShapes limits the shapes in all lists of a shard. When it is reached, the cache is emptied.
const maxListedShapes = 8192

// shapeLists caches the fingerprints of devices' shapes, in the order of their numbers.
type shapeLists struct {
	lists map[listKey][]uint64
	size  int
}

type listKey struct {
	tenant series.Tenant
	print  uint64
}

// add caches the list of a device's shapes, and returns the entry of a Mark that names it.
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

// knownNumber returns the number of the shape with the given fingerprint, or 0 if only the store can tell it.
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

// remember notes a shape in the Mark, after the device's shapes have been read.
func (r *Recorder) remember(k Known) {
	if n := len(r.shapes); n <= maxKnownShapes || n > maxListLength || r.lists == nil || !r.writesLevel(format.Sixth) {
		r.mark.touch(k)
		return
	}
	r.mark.Shapes = [maxKnownShapes]Known{r.lists.add(r.place.Tenant, r.shapes), k}
}
