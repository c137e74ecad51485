package archive

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"
)

// debrisLifetime is how long the flag or the unfinished note of an interrupted command is kept, in case that the
// command is only suspended.
const debrisLifetime = 30 * 24 * time.Hour

// pruning holds the state of one call of Retain.
type pruning struct {
	*session
	view
	needed IDSet
	read   map[string]bool // the manifests whose chunks are in needed
	lost   bool            // a needed chunk is in no reliable pack
}

// Retain implements Repository.
func (s *session) Retain(ctx context.Context, keep int) (removed int, err error) {
	// The session's backup is complete, so its manifest protects it. Writing the lease also reads the store's clock.
	if err := s.lease.narrow(ctx, nil); err != nil {
		return 0, err
	}
	p := &pruning{session: s, read: map[string]bool{}}
	if p.view, err = s.look(ctx); err != nil {
		return 0, err
	}
	// Without a limit, the manifests keep growing in number, so they are read only if there is a reason.
	untidy := s.leftovers || len(p.notes) > 0 || slices.ContainsFunc(p.packs, func(p *pack) bool { return !p.reliable() })
	remaining := p.packs
	if keep > 0 && len(p.backups) > keep || (keep > 0 || untidy) && !s.appendOnly {
		removed, remaining, err = p.run(ctx, keep)
		if errors.Is(err, errOtherPruning) {
			return removed, nil
		} else if err != nil {
			return removed, err
		}
	}
	return removed, s.updateIndexes(ctx, p.indexes, remaining)
}

var errOtherPruning = errors.New("another command has deleted a backup that was to be retained")

// run deletes old backups and unused packs. It returns the number of deleted backups, and the packs that remain.
func (p *pruning) run(ctx context.Context, keep int) (removed int, remaining []*pack, err error) {
	others, err := p.readLeases(ctx, p.listing)
	if err != nil {
		return 0, nil, err
	}
	old, kept, err := p.author.divide(p.backups, keep, p.manifestReader(ctx), p.observer)
	if err != nil {
		return 0, nil, err
	}
	removed = len(old)
	if keep > 0 && len(kept) == keep && !others.all {
		// A pending backup that is older than all retained backups would be deleted even if it were completed.
		older, _ := slices.BinarySearch(p.pending, kept[0])
		abandoned, err := p.author.own(p.pending[:older], p.manifestReader(ctx))
		if err != nil {
			return 0, nil, err
		}
		old = append(old, abandoned...)
	}
	p.backups = without(p.backups, old)
	p.pending = without(p.pending, old)
	if err := p.readManifests(ctx); err != nil {
		return 0, nil, err
	}
	if err := p.deleteAll(ctx, old); err != nil {
		return 0, nil, err
	}
	remaining, err = p.sweep(ctx, others)
	if err == nil {
		err = p.deleteAll(ctx, p.debris(remaining))
	}
	return removed, remaining, err
}

// readManifests adds the chunks of the listed manifests to the needed ones.
func (p *pruning) readManifests(ctx context.Context) error {
	for _, name := range slices.Concat(p.backups, p.pending) {
		if p.read[name] {
			continue
		}
		m, err := p.readManifest(ctx, name)
		switch {
		case isFault(err) && !isUnavailable(err) && slices.Contains(p.pending, name):
			continue // its author has not finished writing it, so it has not made its check either
		case errors.Is(err, fs.ErrNotExist):
			return errOtherPruning
		case err != nil:
			return err
		}
		p.read[name] = true
		for _, id := range m.Chunks() {
			if !p.needed.Has(id) {
				p.needed.Add(id)
				p.lost = p.lost || !p.holds(id)
			}
		}
	}
	return nil
}

// inUse reports whether a copy of a chunk must be preserved. If no copy of a needed chunk is reliable, all are in use.
func (p *pruning) inUse(at place) bool {
	id := at.pack.table.id(at.entry)
	if !p.needed.Has(id) {
		return false
	}
	best, _ := p.find(id)
	return best == at || !best.pack.reliable()
}

func (p *pruning) usageOf(pack *pack) usage {
	u := usage{pack: pack}
	for i := range pack.table.len() {
		if at := (place{pack, i}); p.inUse(at) {
			u.used += at.size()
		} else {
			u.unused += at.size()
		}
	}
	return u
}

// mayRemove reports whether nothing but its usage decides about a pack. A pack whose table cannot be read may hold
// lost chunks.
func (p *pruning) mayRemove(pack *pack, others protection) bool {
	return !others.packs[pack.name] && (pack.table != nil || !p.lost)
}

const postponedNotice = "Another command is using the location, or was killed less than two hours ago. " +
	"A later backup will free the unused space."

// sweep deletes the packs that are not worth keeping, after it has copied the chunks in them that are still in use.
// It returns the packs that remain.
func (p *pruning) sweep(ctx context.Context, others protection) ([]*pack, error) {
	var candidates []usage
	for _, pack := range p.packs {
		if p.mayRemove(pack, others) {
			candidates = append(candidates, p.usageOf(pack))
		}
	}
	chosen := choosePacks(candidates)
	if len(chosen) == 0 {
		return p.packs, nil
	}
	if others.all {
		p.observer.notice(postponedNotice)
		return p.packs, nil
	}
	damaged, err := p.copyUsedChunks(ctx, chosen)
	if err != nil {
		return nil, err
	}
	// A pack that has to stay would otherwise get one more note with every backup.
	chosen = selectPacks(chosen, func(pack *pack) bool { return !damaged[pack] || !pack.retired })
	note, err := p.retire(ctx, chosen)
	if err != nil {
		return nil, err
	}
	// Only what is seen after the note has been written may decide about a deletion.
	if p.view, err = p.look(ctx); err != nil {
		return nil, err
	}
	if others, err = p.readLeases(ctx, p.listing); err != nil {
		return nil, err
	}
	if others.all { // a backup has begun in the meantime, and would fail because of the note
		p.observer.notice(postponedNotice)
		return p.packs, p.store.Delete(ctx, note)
	}
	if err := p.readManifests(ctx); err != nil {
		return nil, err
	}
	announced := slices.Sorted(slices.Values(p.retiredBy[note]))
	var unused, remaining []*pack
	for _, pack := range p.packs {
		if _, own := slices.BinarySearch(announced, pack.name); own && p.mayRemove(pack, others) && p.usageOf(pack).used == 0 {
			unused = append(unused, pack)
		} else {
			remaining = append(remaining, pack)
		}
	}
	return remaining, p.deleteAll(ctx, namesOf(unused))
}

// debris returns the notes and flags that have no purpose any more.
func (p *pruning) debris(packs []*pack) (names []string) {
	retired := map[string]bool{}
	for _, pack := range packs {
		if pack.retired {
			retired[pack.name] = true
		}
	}
	for _, note := range p.notes {
		listed, readable := p.retiredBy[note.Name]
		if readable && !slices.ContainsFunc(listed, func(name string) bool { return retired[name] }) ||
			!readable && p.age(p.listing, note) > debrisLifetime {
			names = append(names, note.Name)
		}
	}
	for _, flag := range p.flags {
		hides := slices.Contains(p.pending, strings.TrimSuffix(flag.Name, pendingSuffix))
		if flag.Size > 0 || !hides && p.age(p.listing, flag) > debrisLifetime {
			names = append(names, flag.Name)
		}
	}
	return names
}
