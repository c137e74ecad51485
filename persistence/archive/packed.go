package archive

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"dormouse/internal/util/parallel"
)

// A packed repository keeps backups in a Store (see docs/formats/backup-s3.md). It has no lock. Instead, a command
// announces what it is about to do, and only then looks at what the others have announced:
//
//   - A backup writes its manifest as pending, and then checks that no pack that it needs is retired or missing.
//   - Pruning writes a note that retires packs, and then checks that no manifest needs them, not even a pending one.
//
// At least one of two such commands sees the other, however long either is suspended.
const (
	packedMarkerText = "dormouse backup, format 2\nThe chunks are stored in packs.\n"
	pendingSuffix    = ".pending"
	noteSuffix       = ".retired"
)

// InStore returns the location of the backups in a Store. The argument selected is the name of a manifest, or empty.
func InStore(store Store, selected string, o Observer) Location {
	return packedLocation{store: store, selected: selected, observer: o, checkCycle: 30}
}

type packedLocation struct {
	store      Store
	selected   string
	observer   Observer
	author     *Author
	checkCycle int64 // the number of backups that together verify all packs
}

// session is the work of one command on a packed repository.
type session struct {
	packedLocation
	tables     tableCache
	lease      *heldLease // nil if the session has none
	appendOnly bool       // the store has denied a deletion
	leftovers  bool       // the session has found packs of an interrupted command
	unreadable atomic.Int32
}

func (l packedLocation) newSession() *session {
	return &session{packedLocation: l, tables: tableCache{byPack: map[string]table{}, indexes: map[string][]string{}}}
}

// Close implements Repository.
func (s *session) Close() { s.lease.release() }

// listing sorts the objects outside the folders of a repository by their kind.
type listing struct {
	marked  bool
	backups []string // the manifests of complete backups, oldest first
	pending []string // the other manifests
	flags   []Object // the objects with pendingSuffix
	notes   []Object
	leases  []Object
	indexes []string
	foreign []string
}

// manifests returns the names of the complete and the pending backups, oldest first.
func (l listing) manifests() []string {
	return slices.Sorted(slices.Values(slices.Concat(l.backups, l.pending)))
}

func (s *session) list(ctx context.Context) (l listing, err error) {
	objects, err := s.store.List(ctx, "")
	var manifests []string
	pending := map[string]bool{}
	for _, o := range objects {
		suffix := path.Ext(o.Name)
		base := strings.TrimSuffix(o.Name, suffix)
		switch _, _, byContent := parseContentName(base); {
		case o.Name == markerName:
			l.marked = true
		case isManifest(o.Name):
			manifests = append(manifests, o.Name)
		case suffix == pendingSuffix && isManifest(base):
			l.flags = append(l.flags, o)
			pending[base] = o.Size == 0
		case suffix == noteSuffix && isHexName(base):
			l.notes = append(l.notes, o)
		case suffix == leaseSuffix && isHexName(base):
			l.leases = append(l.leases, o)
		case suffix == indexSuffix && byContent:
			l.indexes = append(l.indexes, o.Name)
		case o.Name != cursorName && !strings.HasPrefix(o.Name, ".") && suffix != partialSuffix:
			l.foreign = append(l.foreign, o.Name)
		}
	}
	slices.Sort(manifests)
	for _, name := range slices.Compact(manifests) {
		if pending[name] {
			l.pending = append(l.pending, name)
		} else {
			l.backups = append(l.backups, name)
		}
	}
	return l, err
}

// readMarker checks the marker, and reports whether it is that of a packed repository. The marker of a copied backup
// directory is valid too, and so is a marker that an interrupted write has truncated.
func (s *session) readMarker(ctx context.Context) (packed bool, err error) {
	text, err := s.store.Get(ctx, markerName, 0, 0)
	if errors.Is(err, ErrArchived) {
		return false, nil
	}
	packed = string(text) == packedMarkerText
	truncated := strings.HasPrefix(packedMarkerText, string(text)) && !strings.HasSuffix(string(text), "\n")
	if err != nil || packed || truncated {
		return packed, err
	}
	err = checkMarker(text)
	if errors.Is(err, ErrDamaged) || strings.HasPrefix(string(text), packedMarkerText[:len(markerText)]) {
		err = fmt.Errorf("%w: the object %s cannot be read; it holds no data, so replace it with an empty object", ErrDamaged, markerName)
	}
	return false, err
}

func (s *session) readManifest(ctx context.Context, name string) (*Manifest, error) {
	return ReadManifest(name, &objectReader{ctx: ctx, store: s.store, name: name})
}

func (s *session) manifestReader(ctx context.Context) manifestReader {
	return func(name string) (*Manifest, error) { return s.readManifest(ctx, name) }
}

// maxUnreadable is the number of failed reads after which a session blames the store instead of the objects.
const maxUnreadable = 16

// errUnreadable says that one object cannot be read although the store works. That may pass, so it proves no damage.
var errUnreadable = errors.New("a stored object is unavailable")

// readReplaceable is like Store.Get, for an object that a backup can replace. Some servers notice damage themselves,
// and then fail every read of the object. The error is then errUnreadable, which does not stop later backups.
func (s *session) readReplaceable(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	data, err := s.store.Get(ctx, name, offset, length)
	if err == nil || isFault(err) || errors.Is(err, fs.ErrPermission) || errors.Is(err, ErrThrottled) || ctx.Err() != nil {
		return data, err
	}
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	_, down := s.store.Get(ctx, markerName, 0, 0)
	failures := s.unreadable.Add(1)
	if down != nil || failures > maxUnreadable {
		return nil, err
	}
	return nil, fmt.Errorf("%w (%s): %w", errUnreadable, name, err)
}

// isFault reports whether an error is about one stored object, rather than about the access to the store.
func isFault(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, ErrIncomplete) || errors.Is(err, fs.ErrNotExist) || isUnavailable(err)
}

// isUnavailable reports whether an object cannot be read now, but may be intact.
func isUnavailable(err error) bool {
	return errors.Is(err, ErrArchived) || errors.Is(err, errUnreadable)
}

func unlessFault(err error) error {
	if isFault(err) {
		return nil
	}
	return err
}

// view is the state of a repository as a session has seen it.
type view struct {
	listing
	*catalog
	retiredBy map[string][]string // the packs in each readable note
}

// look reads the state of the repository. It reads the notes before it lists the packs, because a note disappears once
// its packs have been deleted.
func (s *session) look(ctx context.Context) (v view, err error) {
	if v.listing, err = s.list(ctx); err != nil {
		return v, err
	}
	v.retiredBy = map[string][]string{}
	retired := map[string]bool{}
	for _, note := range v.notes {
		text, err := s.store.Get(ctx, note.Name, 0, 0)
		if unlessFault(err) != nil {
			return v, err
		}
		var names []string
		if json.Unmarshal(text, &names) != nil {
			continue // the author has not finished writing the note, so it has not made its check either
		}
		v.retiredBy[note.Name] = names
		for _, name := range names {
			retired[name] = true
		}
	}
	var packs []*pack
	for _, folder := range []string{chunksName, packsName} {
		objects, err := s.store.List(ctx, folder)
		if err != nil {
			return v, err
		}
		for _, o := range objects {
			if p := packOf(o); p != nil {
				p.retired = retired[p.name]
				packs = append(packs, p)
			}
		}
	}
	if err := s.loadTables(ctx, v.indexes, packs); err != nil {
		return v, err
	}
	v.catalog, err = newCatalog(packs)
	return v, err
}

// retire writes a note that keeps new backups from depending on the given packs, and returns the note's name.
func (s *session) retire(ctx context.Context, packs []*pack) (string, error) {
	for _, p := range packs {
		p.retired = true
	}
	note := randomName() + noteSuffix
	return note, putJSON(ctx, s.store, note, namesOf(packs))
}

func (s *session) deleteAll(ctx context.Context, names []string) error {
	return parallel.UntilError(ctx, smallRequests, names, s.store.Delete)
}

func putJSON(ctx context.Context, store Store, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return store.Put(ctx, name, contentOf(text))
}

func randomName() string {
	var random [16]byte
	rand.Read(random[:])
	return fmt.Sprintf("%x", random)
}
