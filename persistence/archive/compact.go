package archive

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"

	"dormouse/internal/util/parallel"
)

const (
	// Packs are rewritten while they have more than one unused byte for every usedPerUnused bytes that are in use.
	usedPerUnused = 4
	// Packs below smallPack bytes are merged once there are minMerged of them, but at most maxMerged at a time.
	smallPack = 1 << 20
	minMerged = 32
	maxMerged = 10_000
)

// usage says how many bytes of a pack's chunks are needed, and how many are not.
type usage struct {
	*pack
	used, unused int64
}

// choosePacks returns the packs to remove: those that are unused or unreliable, as many of the emptiest as necessary
// to limit the wasted space, and small ones.
func choosePacks(all []usage) (chosen []*pack) {
	var used, unused int64
	for _, u := range all {
		used += u.used
		unused += u.unused
	}
	worth := func(u usage) float64 {
		if u.used == 0 || !u.reliable() {
			return 0
		}
		return float64(u.used) / float64(u.used+u.unused)
	}
	slices.SortStableFunc(all, func(a, b usage) int { return cmp.Compare(worth(a), worth(b)) })
	var small []*pack
	for _, u := range all {
		if worth(u) == 0 || unused*usedPerUnused > used {
			chosen = append(chosen, u.pack)
			unused -= u.unused
		} else if u.size < smallPack && u.table.len() < maxPackChunks/2 && len(small) < maxMerged {
			small = append(small, u.pack)
		}
	}
	if len(small) < minMerged {
		return chosen
	}
	return append(chosen, small...)
}

// copyUsedChunks copies the chunks that are in use from the given packs to new packs. It skips damaged chunks, and
// returns their packs, which stay in use.
func (p *pruning) copyUsedChunks(ctx context.Context, packs []*pack) (damaged map[*pack]bool, err error) {
	packs = selectPacks(packs, func(pack *pack) bool { return p.usageOf(pack).used > 0 })
	packer := p.newPacker(ctx)
	total := sizeOf(packs)
	var done int64
	var copied IDSet
	var mu sync.Mutex
	damaged = map[*pack]bool{}
	for batch := range slices.Chunk(packs, largeRequests) {
		contents := map[*pack][]byte{}
		err := parallel.UntilError(ctx, largeRequests, batch, func(ctx context.Context, pack *pack) error {
			data, err := p.readReplaceable(ctx, pack.name, 0, 0)
			mu.Lock()
			defer mu.Unlock()
			if err == nil || isUnavailable(err) {
				contents[pack] = data
			}
			return unlessFault(err)
		})
		for pack, data := range contents {
			for i := 0; i < pack.table.len() && err == nil; i++ {
				id := pack.table.id(i)
				packed := pack.cut(i, data, 0)
				switch {
				case !p.inUse(place{pack, i}) || copied.Has(id):
				case packed == nil:
					damaged[pack] = true
				default:
					copied.Add(id)
					err = packer.add(id, bytes.Clone(packed))
				}
			}
		}
		if err != nil {
			packer.uploads.cancel(err)
			break
		}
		done += sizeOf(batch)
		p.observer.progress(Compacting, done, total)
	}
	if len(damaged) > 0 {
		p.observer.notice("Objects that retained backups need, and that are damaged, archived or unreadable: %d. Use --verify to see which backups are affected.", len(damaged))
	}
	return damaged, packer.finish()
}
