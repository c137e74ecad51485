package archive

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"
)

// Author is the cluster that adds backups to a location. A restored cluster may be a rehearsal beside its origin, so
// each of the two follows, counts and deletes only the backups that it has made itself.
type Author struct {
	Restored  int64 // as in Manifest
	TakesOver bool  // Repository.Retain deletes the backups of the other copies once the author's own have replaced them
}

// WithAuthor returns a location of Local or InStore that an author uses. Without one, all backups count as one series.
func WithAuthor(l Location, a Author) Location {
	switch l := l.(type) {
	case plainLocation:
		l.author = &a
		return l
	case packedLocation:
		l.author = &a
		return l
	}
	return l
}

// Names returns the names of the manifests at a location of Local or InStore, oldest first. It creates nothing.
func Names(ctx context.Context, l Location) ([]string, error) {
	if plain, isPlain := l.(plainLocation); isPlain {
		l = packedLocation{store: fileStore(plain.path)}
	}
	found, err := l.(packedLocation).newSession().list(ctx)
	return found.manifests(), err
}

// Author describes the cluster that made the backup, for people.
func (m *Manifest) Author() string {
	if m.Restored == 0 {
		return "the original cluster"
	}
	return "the cluster that was restored at " + time.UnixMilli(m.Restored).UTC().Format(time.RFC3339)
}

// manifestReader reads a manifest by its name or path.
type manifestReader func(name string) (*Manifest, error)

func timeOf(manifestPath string) time.Time {
	t, _ := time.Parse(nameLayout, filepath.Base(manifestPath)) // isManifest has accepted the name
	return t
}

// predecessor returns the backup on which the next one builds, which is the author's newest readable backup, or else
// the newest backup of another copy. In the second case it clears Manifest.Mark, so that the author is not rejected
// for lacking that copy's writes. The result is empty if there is no backup.
func (a *Author) predecessor(names []string, read manifestReader) (*Manifest, error) {
	other := new(Manifest)
	for _, name := range slices.Backward(names) {
		m, err := read(name)
		switch {
		case isFault(err):
		case err != nil:
			return nil, err
		case a == nil || m.Restored == a.Restored:
			return m, nil
		case other.Cluster == "":
			other = m
			other.Mark = 0
		}
	}
	return other, nil
}

// own returns those of the backups that the author has made.
func (a *Author) own(names []string, read manifestReader) (own []string, err error) {
	if a == nil {
		return names, nil
	}
	for _, name := range names {
		m, err := read(name)
		if err != nil && !isFault(err) {
			return nil, err
		}
		if err == nil && m.Restored == a.Restored || err != nil && timeOf(name).UnixMilli() > a.Restored {
			own = append(own, name)
		}
	}
	return own, nil
}

// divide splits the author's backups into the newest keep and the older ones. It returns nothing if keep is 0. The older
// ones include the backups of other copies that the author takes over.
func (a *Author) divide(names []string, keep int, read manifestReader, o Observer) (old, kept []string, err error) {
	if keep == 0 {
		return nil, nil, nil
	}
	own, err := a.own(names, read)
	if err != nil {
		return nil, nil, err
	}
	first := max(0, len(own)-keep)
	old = slices.Clone(own[:first])
	foreign := without(names, own)
	needed := max(keep, 2) // a single backup does not show that the other copies have stopped
	switch {
	case len(foreign) == 0:
	case !a.TakesOver:
		o.notice("Backups that another copy of this cluster has made here: %d. --keep neither counts nor deletes them. If both clusters "+
			"are running, give each its own destination. If the other one is gone, run this command with --take-over.", len(foreign))
	case len(own) < needed || foreign[len(foreign)-1] > own[len(own)-needed]: // the names sort by time
		o.notice("Backups that another copy of this cluster has made here: %d. --take-over deletes them only when the newest %d backups "+
			"here are this cluster's.", len(foreign), needed)
	case a.mayRunBeside(timeOf(foreign[len(foreign)-1]), timeOf(own[len(own)-1])):
		o.notice("Backups that another copy of this cluster has made here: %d. That copy has run beside this one, so --take-over "+
			"deletes them only when it has made no backup for eight days.", len(foreign))
	default:
		old = append(foreign, old...)
	}
	return old, own[first:], nil
}

// mayRunBeside reports whether another copy, which made its last backup at the given time, may still be running.
func (a *Author) mayRunBeside(lastBackup, now time.Time) bool {
	return lastBackup.UnixMilli() > a.Restored && now.Sub(lastBackup) <= stillRunningFor
}

func without(names, unwanted []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(unwanted, name) })
}

// stillRunningFor is how long after its last backup a cluster is assumed to be running. It allows for weekly backups.
const stillRunningFor = 8 * 24 * time.Hour

// checkUnambiguous returns an error if the newest backup may be that of a rehearsal, because several copies of the cluster
// have recently been running side by side.
func checkUnambiguous(newest *Manifest, earlier []string, read manifestReader) error {
	isMisdated := !newest.Expected.IsZero() && newest.Time.After(time.Now()) // any other copy's backup may then be newer
	copies := []*Manifest{newest}                                            // the newest backup of each
	choices := newest.Name() + " is the newest of " + newest.Author()
	isAmbiguous := false
	for _, name := range slices.Backward(earlier) {
		if !isMisdated && (newest.Restored == 0 || newest.Time.Sub(timeOf(name)) > stillRunningFor) {
			break
		}
		m, err := read(name)
		if err != nil || slices.ContainsFunc(copies, func(later *Manifest) bool { return later.Restored == m.Restored }) {
			continue
		}
		ranBeside := func(later *Manifest) bool { return m.isBetween(later.branchedAt(), newest) }
		isAmbiguous = isAmbiguous || isMisdated || slices.ContainsFunc(copies, ranBeside)
		copies = append(copies, m)
		choices += "; " + filepath.Base(name) + " is the newest of " + m.Author()
	}
	if isAmbiguous {
		return fmt.Errorf("several copies of the cluster have recently made backups here, so add the name of the one to restore: %s", choices)
	}
	return nil
}

// TrustedTime returns a time that had certainly been reached when the backup was made.
func (m *Manifest) TrustedTime() time.Time { return cmp.Or(m.Expected, m.Time) }

// branchedAt returns a time after which the author has no data of its origin. That is the time of its restore, unless its
// trusted time shows that it was restored from a much older backup.
func (m *Manifest) branchedAt() int64 {
	return min(m.Restored, m.TrustedTime().Add(24*time.Hour).UnixMilli())
}

// isBetween reports whether the backup was made after a restore. A time that its author distrusted counts if a later
// backup shows that it has been reached.
func (m *Manifest) isBetween(restore int64, later *Manifest) bool {
	if m.Time.After(later.Time) {
		return m.TrustedTime().UnixMilli() > restore
	}
	return m.Time.UnixMilli() > restore
}

// keepInOrder renames the author's backups whose names sort after a new backup, as those of a clock that was ahead do.
// They would otherwise pass for the newest ones until their date.
func (a *Author) keepInOrder(stored []string, next *Manifest, read manifestReader, o Observer, rename func(from, to string) error) error {
	later := slices.DeleteFunc(slices.Clone(stored), func(name string) bool { return !timeOf(name).After(next.Time) })
	later, err := a.own(later, read)
	if err != nil {
		return err
	}
	for i, name := range later {
		to := next.Time.Add(time.Duration(i-len(later)) * time.Millisecond).UTC().Format(nameLayout)
		err := rename(name, to)
		if err != nil {
			return fmt.Errorf("the existing backup %s is dated later than the node's clock, and cannot be renamed: %w", filepath.Base(name), err)
		}
		o.notice("The existing backup %s is dated later than the new one. It is now named %s.", filepath.Base(name), to)
	}
	return nil
}
