package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"
)

func (l packedLocation) OpenRepository(ctx context.Context) (Repository, error) {
	s := l.newSession()
	found, err := s.list(ctx)
	packed := false
	switch {
	case err != nil:
	case l.selected != "":
		err = errors.New("the location names a single backup; remove the file name from it")
	case found.marked:
		packed, err = s.readMarker(ctx)
	case len(found.foreign) > 0:
		err = fmt.Errorf("the prefix contains other files, such as %q; use a separate prefix for backups", found.foreign[0])
	}
	if err == nil && !packed {
		err = l.store.Put(ctx, markerName, contentOf([]byte(packedMarkerText)))
	}
	if err == nil {
		s.lease, err = takeLease(ctx, l.store)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Add implements Repository.
func (s *session) Add(ctx context.Context, source Source) (r Received, err error) {
	v, err := s.look(ctx)
	if err != nil {
		return r, err
	}
	s.leftovers = len(v.leases) > 1 || s.tables.countIndexed() != len(v.packs)
	if err := s.checkShare(ctx, v.catalog); err != nil {
		return r, err
	}
	before, err := s.newest(ctx, v.backups)
	if len(v.backups) == 0 {
		before, err = s.newest(ctx, v.pending)
	}
	if err != nil {
		return r, err
	}
	if slices.ContainsFunc(v.packs, func(p *pack) bool { return p.archived }) {
		s.observer.notice(archiveNotice)
	} else if !v.holdsAll(before) {
		s.observer.notice(damageNotice)
	}
	before = before.identity()
	r, err = s.receive(ctx, source, before, v.catalog)
	if err == nil {
		err = mayFollow(before, r.Manifest)
	}
	if err != nil {
		return r, err
	}
	if r.Mark != 0 {
		err = s.author.keepInOrder(v.backups, r.Manifest, s.manifestReader(ctx), s.observer, func(from, to string) error { return s.rename(ctx, from, to) })
	}
	if err != nil {
		return r, err
	}
	return r, s.commit(ctx, r.Manifest, before)
}

const archiveNotice = "Warning: some objects are in an archive storage class. This backup uploads their data again, but older backups " +
	"may not be restorable until you retrieve those objects. Exclude this prefix from the bucket's lifecycle transitions."

// rename gives a stored backup another name. Without the permission to delete, the backup keeps both names.
func (s *session) rename(ctx context.Context, from, to string) error {
	m, err := s.readManifest(ctx, from)
	if err != nil {
		return err
	}
	err = s.putPending(ctx, to, m)
	if err != nil {
		return err
	}
	err = s.complete(ctx, to)
	if err != nil || s.appendOnly {
		return err
	}
	return s.store.Delete(ctx, from)
}

func (s *session) putPending(ctx context.Context, name string, m *Manifest) error {
	err := s.store.Put(ctx, name+pendingSuffix, contentOf())
	if err != nil {
		return err
	}
	return s.store.Put(ctx, name, m.write)
}

// complete marks a pending backup as complete. It overwrites the flag before it deletes it, because a replica of the
// bucket may receive only the writes.
func (s *session) complete(ctx context.Context, name string) error {
	err := s.store.Put(ctx, name+pendingSuffix, contentOf([]byte("complete\n")))
	if err != nil {
		return err
	}
	err = s.store.Delete(ctx, name+pendingSuffix)
	s.appendOnly = errors.Is(err, fs.ErrPermission)
	return nil // pruning deletes a flag that has stayed
}

// newest returns the one of the named backups that a new backup follows.
func (s *session) newest(ctx context.Context, names []string) (*Manifest, error) {
	return s.author.predecessor(names, s.manifestReader(ctx))
}

// receive stores the chunks of a new backup. Even if the backup fails or is interrupted, it tries to store the chunks
// that have arrived.
func (s *session) receive(ctx context.Context, source Source, before *Manifest, stored *catalog) (Received, error) {
	from, err := source(before, stored.reusable)
	if err != nil {
		return Received{}, err
	}
	defer from.Close()
	uploading, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	defer cancel(nil)
	defer context.AfterFunc(ctx, func() { time.AfterFunc(cleanupTimeout, func() { cancel(context.Cause(ctx)) }) })()
	packer := s.newPacker(uploading)
	var added IDSet
	has := func(id ID) bool { return added.Has(id) || stored.holds(id) }
	r, err := Receiver{Has: has, Progress: s.observer.saving, Keep: func(id ID, packed []byte) error {
		if has(id) {
			return nil
		}
		added.Add(id)
		return packer.add(id, packed)
	}}.Receive(from)
	finishErr := packer.finish()
	return r, cmp.Or(err, finishErr)
}

var errOvertaken = errors.New("stored data that the backup needs was deleted, archived or found damaged while the backup was running; " +
	"run the command again")

// commit makes a backup visible. While the empty flag object exists, the manifest protects its chunks from pruning, but
// does not count towards the retained backups. A manifest that was written only in part is therefore never taken for a damaged backup.
func (s *session) commit(ctx context.Context, m, before *Manifest) error {
	flag := m.Name() + pendingSuffix
	l, err := s.list(ctx)
	if err != nil {
		return err
	}
	if slices.Contains(l.backups, m.Name()) || slices.ContainsFunc(l.flags, func(o Object) bool { return o.Name == flag }) {
		return fmt.Errorf("another backup with the name %s began at the same time; run the command again", m.Name())
	}
	err = s.putPending(ctx, m.Name(), m)
	if err != nil {
		return err
	}
	v, err := s.look(ctx)
	if err != nil {
		return err
	}
	if !v.holdsAll(m) || !slices.Contains(v.pending, m.Name()) && !slices.Contains(v.backups, m.Name()) {
		return errOvertaken
	}
	if before.Cluster == "" { // another cluster may have begun to use the location in the meantime
		first, err := s.newest(ctx, v.backups)
		if err == nil {
			err = mayFollow(&Manifest{Cluster: first.Cluster}, m)
		}
		if err != nil {
			return err
		}
	}
	return s.complete(ctx, m.Name())
}
