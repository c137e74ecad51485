package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// restoredAtThree is the time of a restore between the backups of the hours 2 and 4.
var restoredAtThree = time.Date(2027, 1, 15, 3, 0, 0, 0, time.UTC).UnixMilli()

func backupBy(a Author, hour int, letter string) *source {
	return &source{cluster: "c", hour: hour - 1, values: []string{letter}, mark: int64(hour), restored: a.Restored}
}

// backUpAs saves a backup whose mark is its hour, keeps two, and returns the mark of the backup that it followed.
func backUpAs(l Location, a Author, hour int, letter string) (followed int64) {
	check(addAndRetain(WithAuthor(l, a), 2, func(before *Manifest, have iter.Seq[ID]) (io.ReadCloser, error) {
		followed = before.Mark
		return backupBy(a, hour, letter).fetch(slices.Collect(have))
	}))
	return followed
}

func marksAt(l Location) string {
	var marks []int64
	check(l.Inspect(background, true, func(_ string, m *Manifest, fault error) {
		check(fault)
		marks = append(marks, m.Mark)
	}))
	return fmt.Sprint(marks)
}

func TestCopiesKeepEachOthersBackups(t *testing.T) {
	origin := Author{}
	rehearsal := Author{Restored: restoredAtThree}
	for _, l := range []Location{newBucket().location(), Local(t.TempDir(), Observer{})} {
		backUpAs(l, origin, 1, "a")
		backUpAs(l, origin, 2, "b")
		expect(t, "the mark that the copy must have", backUpAs(l, rehearsal, 4, "x"), 0)
		backUpAs(l, rehearsal, 5, "x")
		backUpAs(l, rehearsal, 6, "y")
		expect(t, "backups", marksAt(l), "[1 2 5 6]")
		expect(t, "the restore while the origin is silent", must(restore(l)), "y")

		expect(t, "the mark that the origin must have", backUpAs(l, origin, 7, "c"), 2)
		expect(t, "the restore after the origin's backup", must(restore(l)), "c")
		backUpAs(l, rehearsal, 8, "z")
		expect(t, "backups", marksAt(l), "[2 6 7 8]")
		_, err := restore(l)
		wantError(t, err, "2027-01-15T07-00-00.000Z.json is the newest of the original cluster")

		second := Author{Restored: restoredAtThree + (6 * time.Hour).Milliseconds()}
		backUpAs(l, second, 10, "z")
		_, err = restore(l)
		wantError(t, err, "is the newest of the original cluster")

		second.TakesOver = true
		backUpAs(l, second, 11, "z")
		expect(t, "backups", marksAt(l), "[10 11]")
	}
}

func TestTakeOverWaitsUntilTheOtherCopyIsSilent(t *testing.T) {
	for _, l := range []Location{newBucket().location(), Local(t.TempDir(), Observer{})} {
		origin := Author{}
		rehearsal := Author{Restored: restoredAtThree, TakesOver: true}
		backUpAs(l, origin, 1, "a")
		backUpAs(l, origin, 2, "b")
		backUpAs(l, rehearsal, 4, "x")
		expect(t, "backups after the copy's first", marksAt(l), "[1 2 4]")
		backUpAs(l, origin, 5, "c")
		backUpAs(l, rehearsal, 6, "y")
		expect(t, "backups while both are running", marksAt(l), "[2 4 5 6]")
		backUpAs(l, rehearsal, 7, "z")
		expect(t, "backups while the origin may be running", marksAt(l), "[2 5 6 7]")
		backUpAs(l, rehearsal, 500, "z")
		expect(t, "backups after the origin has ended", marksAt(l), "[7 500]")
	}
}

func TestCopyWithAnEarlierClockRenamesNothing(t *testing.T) {
	for _, l := range []Location{newBucket().location(), Local(t.TempDir(), Observer{})} {
		backUpAs(l, Author{}, 500, "a")
		backUpAs(l, Author{Restored: restoredAtThree}, 4, "x")
		expect(t, "backups", marksAt(l), "[4 500]")
	}
}

func TestCopyDoesNotDestroyTheFileOfItsOrigin(t *testing.T) {
	path := filepath.Join(t.TempDir(), "nightly.tar")
	rehearsal := Author{Restored: restoredAtThree}
	must(SaveFile(path, backupBy(Author{}, 2, "a").fetch))
	must(SaveFile(path, backupBy(rehearsal, 4, "x").fetch))
	expect(t, "the origin's backup", InFile(path+".original").Mark, 2)
	must(SaveFile(path, backupBy(Author{}, 5, "b").fetch))
	_, err := SaveFile(path, backupBy(rehearsal, 6, "x").fetch)
	wantError(t, err, "the original cluster has written this file")
	expect(t, "the file", InFile(path).Mark, 5)
}

func TestBackupOfAClockThatWasAheadHoldsNothingBack(t *testing.T) {
	for _, l := range []Location{newBucket().location(), Local(t.TempDir(), Observer{})} {
		backUpAs(l, Author{}, 500, "a")
		expect(t, "the mark that was followed", backUpAs(l, Author{}, 2, "b"), 500)
		expect(t, "backups", marksAt(l), "[500 2]")
		backUpAs(l, Author{}, 3, "c")
		expect(t, "backups", marksAt(l), "[2 3]")
	}
}

func TestPendingBackupsRestoreButDoNotCount(t *testing.T) {
	b := newBucket()
	must(backUp(b.location(), 1, "a", 0))
	must(backUp(b.location(), 2, "b", 0))
	b.set(b.names(".json")[1]+pendingSuffix, nil)
	expect(t, "the newest", must(restore(b.location())), "b")
	must(backUp(b.location(), 3, "c", 2))
	expect(t, "backups", b.restoreAll(t), "a b c")
}

func TestArchivedObjectsAreUploadedAgain(t *testing.T) {
	b := newBucket()
	must(backUp(b.location(), 1, "abc", 0))
	for name, o := range b.objects {
		o.Archived = !isManifest(name)
		b.objects[name] = o
	}
	expect(t, "sent", must(backUp(b.location(), 2, "ab", 2)), "ab")
	expect(t, "the newest", must(restore(b.location())), "ab")
	for name, o := range b.objects {
		o.Archived = false
		b.objects[name] = o
	}
	expect(t, "backups after the retrieval", b.restoreAll(t), "abc ab")
}

// failingPacks is a store whose packs cannot be read for the moment.
type failingPacks struct {
	client
	err error
}

func (f failingPacks) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if strings.HasPrefix(name, packsName) {
		return nil, f.err
	}
	return f.client.Get(ctx, name, offset, length)
}

func TestPassingFaultIsNoDamage(t *testing.T) {
	for _, fault := range []error{ErrThrottled, ErrArchived, errors.New("internal error")} {
		b := newBucket()
		must(backUp(b.location(), 1, "a", 0))
		err := verify(InStore(failingPacks{client{bucket: b}, fault}, "", Observer{}))
		if !errors.Is(err, fault) || strings.Contains(err.Error(), "damaged") {
			t.Errorf("%v is reported as %v", fault, err)
		}
		expect(t, "sent by the next backup", must(backUp(b.location(), 2, "a", 0)), "")
	}
}

func TestCopyOfAnOldBackupIsNotChosenSilently(t *testing.T) {
	restored := time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)
	origin := &Manifest{Time: restored.Add(-10 * time.Hour)}
	for daysBehind, isAmbiguous := range map[int]bool{0: false, 40: true} {
		newest := &Manifest{Time: restored.Add(time.Hour), Restored: restored.UnixMilli(), Expected: origin.Time.AddDate(0, 0, -daysBehind)}
		err := checkUnambiguous(newest, []string{origin.Name()}, func(string) (*Manifest, error) { return origin, nil })
		expect(t, fmt.Sprint("the refusal after days: ", daysBehind), err != nil, isAmbiguous)
	}
}

func TestOriginThatDistrustsItsClockIsNotOverlooked(t *testing.T) {
	restored := time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)
	origin := &Manifest{Time: restored.Add(time.Hour), Expected: restored.AddDate(0, 0, -40)}
	newest := &Manifest{Time: restored.Add(2 * time.Hour), Restored: restored.UnixMilli()}
	err := checkUnambiguous(newest, []string{origin.Name()}, func(string) (*Manifest, error) { return origin, nil })
	expect(t, "the refusal", err != nil, true)
}

func TestRehearsalThatWasRestoredFirstDoesNotPassForProduction(t *testing.T) {
	rehearsal, production := Author{Restored: restoredAtThree}, Author{Restored: restoredAtThree + 60_000}
	l := Local(t.TempDir(), Observer{})
	backUpAs(l, Author{}, 2, "a")
	backUpAs(l, production, 4, "b")
	backUpAs(l, rehearsal, 5, "x")
	_, err := restore(l)
	for _, hour := range []string{"02", "04", "05"} {
		wantError(t, err, "T"+hour+"-00-00.000Z.json is the newest of")
	}

	path := filepath.Join(t.TempDir(), "nightly.tar")
	must(SaveFile(path, backupBy(production, 4, "b").fetch))
	_, err = SaveFile(path, backupBy(rehearsal, 5, "x").fetch)
	wantError(t, err, "has written this file")
	later := Author{Restored: restoredAtThree + (3 * time.Hour).Milliseconds()}
	must(SaveFile(path, backupBy(later, 7, "y").fetch))
	must(SaveFile(path, backupBy(production, 8, "c").fetch))
	expect(t, "the file", InFile(path).Mark, 8)
}
