package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"dormouse/internal/util/parallel"
)

const (
	// cursorName is the object that names the last pack that a backup has verified. Its further lines name packs
	// that the next backup verifies in any case.
	cursorName = "dormouse-verified"
	// minShare is the least number of bytes that a backup verifies.
	minShare = 16 << 20
)

// checker downloads and verifies packs.
type checker struct {
	*session
	total int64 // the number of bytes that are expected to be checked

	mu          sync.Mutex
	done        int64
	intact      map[*pack]bool // has an entry for each checked pack
	damaged     []*pack
	unavailable []*pack
}

// check verifies those of the packs that it has not verified yet, and reports whether all of these are intact.
func (c *checker) check(ctx context.Context, packs []*pack) (ok bool, err error) {
	known := len(c.damaged) + len(c.unavailable)
	packs = selectPacks(packs, func(p *pack) bool {
		_, checked := c.intact[p]
		return !checked
	})
	err = parallel.UntilError(ctx, largeRequests, packs, func(ctx context.Context, p *pack) error {
		data, err := c.readReplaceable(ctx, p.name, 0, 0)
		if unlessFault(err) != nil {
			return err
		}
		intact := p.intact(data)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.intact[p] = intact
		if isUnavailable(err) {
			c.unavailable = append(c.unavailable, p)
		} else if !intact {
			c.damaged = append(c.damaged, p)
		}
		c.done += p.size
		c.observer.progress(Checking, c.done, max(c.done, c.total))
		return nil
	})
	return len(c.damaged)+len(c.unavailable) == known, err
}

// checkShare verifies the next share of the packs, and continues with further shares for as long as it finds damage.
// It retires the damaged packs, so that their chunks are fetched again.
func (s *session) checkShare(ctx context.Context, stored *catalog) error {
	packs := selectPacks(stored.packs, (*pack).reliable)
	if len(packs) == 0 {
		return nil
	}
	cursor, suspects, err := s.readCursor(ctx)
	if err != nil {
		return err
	}
	next := max(slices.IndexFunc(packs, func(p *pack) bool { return p.name > cursor }), 0)
	packs = slices.Concat(packs[next:], packs[:next])
	share := max(sizeOf(packs)/s.checkCycle+1, minShare)
	c := &checker{session: s, total: min(share, sizeOf(packs)), intact: map[*pack]bool{}}
	_, err = c.check(ctx, selectPacks(packs, func(p *pack) bool { return slices.Contains(suspects, p.name) }))
	if err != nil {
		return err
	}
	n, err := c.checkFirst(ctx, packs, share)
	if err == nil && len(c.unavailable) > 0 {
		s.observer.notice("Objects that are archived or cannot be read: %d, such as %s. They will not be reused.", len(c.unavailable), c.unavailable[0].name)
		_, err = s.retire(ctx, c.unavailable)
	}
	if len(c.damaged) > 0 {
		s.observer.notice("Damaged objects found: %d, such as %s. They will not be reused.", len(c.damaged), c.damaged[0].name)
		_, failed := s.retire(ctx, c.damaged)
		err = cmp.Or(err, failed)
	}
	if err != nil {
		return err
	}
	return s.store.Put(ctx, cursorName, contentOf([]byte(packs[n-1].name)))
}

func (s *session) readCursor(ctx context.Context) (last string, suspects []string, err error) {
	text, err := s.readReplaceable(ctx, cursorName, 0, 0)
	lines := strings.Split(string(text), "\n")
	return lines[0], lines[1:], unlessFault(err)
}

// suspect asks the next backup to verify packs. If the command may not write, they are verified in their turn.
func (s *session) suspect(ctx context.Context, packs []*pack) {
	last, _, err := s.readCursor(ctx)
	if err == nil {
		_ = s.store.Put(ctx, cursorName, contentOf([]byte(last+"\n"+strings.Join(namesOf(packs), "\n"))))
	}
}

// checkFirst verifies the packs whose ETags suggest damage, and then the first n packs, up to the end of a share
// without damage.
func (c *checker) checkFirst(ctx context.Context, packs []*pack, share int64) (n int, err error) {
	// An intact pack with a wrong ETag shows that this store's ETags are not MD5 sums, as with some kinds of encryption.
	suspects := selectPacks(packs, func(p *pack) bool { return p.wrongETag })
	for ok := false; !ok && len(suspects) > 0; suspects = suspects[1:] {
		ok, err = c.check(ctx, suspects[:1])
		if err != nil {
			return 0, err
		}
	}
	for ok := false; !ok && n < len(packs); {
		for size := int64(0); size < share && n < len(packs); n++ {
			size += packs[n].size
		}
		ok, err = c.check(ctx, packs[:n])
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

func (l packedLocation) Inspect(ctx context.Context, verify bool, report Report) error {
	s := l.newSession()
	defer s.Close()
	names, err := s.findBackups(ctx)
	if err != nil {
		return err
	}
	if !verify {
		return s.eachBackup(ctx, names, report, func(*Manifest) error { return nil })
	}
	r, names, err := s.newReader(ctx)
	if err != nil {
		return err
	}
	stored := r.catalog
	c := &checker{session: s, total: sizeOf(stored.packs), intact: map[*pack]bool{}}
	err = s.eachBackup(ctx, names, report, func(m *Manifest) error { return c.verify(ctx, r, stored, m) })
	if err != nil {
		return err
	}
	if len(c.unavailable) > 0 {
		s.suspect(ctx, c.unavailable)
	}
	return s.recordDamage(ctx, c.damaged)
}

// verify returns an error unless each chunk of a backup has an intact copy.
func (c *checker) verify(ctx context.Context, r *packReader, stored *catalog, m *Manifest) error {
	packs, _ := stored.packsOf(m) // r.chunk reports a missing chunk
	_, err := c.check(ctx, packs)
	if err != nil {
		return err
	}
	for _, id := range m.Chunks() {
		if at, _ := stored.find(id); !c.intact[at.pack] {
			_, err := r.chunk(ctx, id)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// eachBackup reports the named backups, each with the fault that check finds in it.
func (s *session) eachBackup(ctx context.Context, names []string, report Report, check func(*Manifest) error) error {
	for _, name := range names {
		m, err := s.readManifest(ctx, name)
		if errors.Is(err, fs.ErrNotExist) && name != names[len(names)-1] {
			continue // it has just been pruned
		}
		if err == nil {
			err = check(m)
		}
		if err != nil && !isFault(err) {
			return err
		}
		report(s.store.Locate(name), m, err)
	}
	return nil
}

// recordDamage retires damaged packs, so that the next backup replaces them. It returns an error if any pack or index
// is damaged, even if the damage is in bytes that no backup needs.
func (s *session) recordDamage(ctx context.Context, packs []*pack) error {
	names := append(namesOf(packs), s.tables.damaged...)
	if len(names) == 0 {
		return nil
	}
	found := fmt.Sprintf("damaged objects found: %d, such as %s", len(names), slices.Min(names))
	packs = selectPacks(packs, (*pack).reliable)
	if len(packs) > 0 {
		if _, err := s.retire(ctx, packs); err != nil {
			return fmt.Errorf("%s; to make the next backup replace them, verify again with permission to write: %w", found, err)
		}
	}
	return fmt.Errorf("%s; the next backup replaces the data in them that the cluster still has", found)
}
