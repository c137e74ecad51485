package store

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/wire"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// stoppedStore makes data that was closed cleanly: "old" is in a table, and "new" only in the log.
func stoppedStore(t *testing.T) Options {
	o := small(vfs.Default)
	o.Dir = t.TempDir()
	s, err := Open(o)
	noError(t, err)
	apply(t, s, put(1, wire.ClassContact, "old", strings.Repeat("old", 100)))
	noError(t, s.db.Flush())
	for i := range 20 {
		apply(t, s, put(1, wire.ClassContact, "new", fmt.Sprint(i)))
	}
	noError(t, s.Close())
	return o
}

// newestFile returns the path and the content of the last file that matches.
func newestFile(t *testing.T, o Options, pattern string) (string, []byte) {
	names, _ := filepath.Glob(filepath.Join(o.Dir, pattern))
	if len(names) == 0 {
		t.Fatalf("there is no %s", pattern)
	}
	content, err := os.ReadFile(names[len(names)-1])
	noError(t, err)
	return names[len(names)-1], content
}

func wantDamage(t *testing.T, err error) {
	t.Helper()
	if text := fmt.Sprintf("%+v", err); !errors.Is(err, ErrDamaged) || strings.Contains(text, "\n") ||
		!strings.Contains(text, "--replace") || !strings.Contains(text, "dormouse restore") {
		t.Fatalf("want one line on the damage and its cures, got: %s", text)
	}
}

// Open refuses damaged files and changes nothing, so all is there once the file is put back.
func TestOpenRefusesDamage(t *testing.T) {
	harms := map[string]func(path string, content []byte) error{
		"deleted": func(path string, _ []byte) error { return os.Remove(path) },
		"emptied": func(path string, _ []byte) error { return os.Truncate(path, 0) },
		"cut":     func(path string, content []byte) error { return os.Truncate(path, int64(len(content)/2)) },
		"garbled": func(path string, content []byte) error {
			return os.WriteFile(path, []byte(strings.Repeat("x", len(content))), 0o600)
		},
	}
	for _, pattern := range []string{"*.log", "*.sst", "MANIFEST-*", "marker.manifest.*", "marker.format-version.*"} {
		for name, harm := range harms {
			if strings.HasPrefix(pattern, "marker") && name != "deleted" {
				continue // it has no content
			}
			t.Run(pattern+" "+name, func(t *testing.T) {
				o := stoppedStore(t)
				path, content := newestFile(t, o, pattern)
				if pattern == "*.sst" && name == "garbled" { // Open reads only the first table; reads find damage in others
					tables, _ := filepath.Glob(filepath.Join(o.Dir, pattern))
					path, content = newestFile(t, o, filepath.Base(tables[0]))
				}
				noError(t, harm(path, content))
				wantDamage(t, verify(o.Dir))
				for range 2 {
					_, err := Open(o)
					wantDamage(t, err)
				}
				noError(t, os.WriteFile(path, content, 0o600))
				s := opened(t, o)
				if got := get(t, s, 1, wire.ClassContact, "new"); got != "19" || get(t, s, 1, wire.ClassContact, "old") == "-" {
					t.Errorf("with the file back, new is %s, or old is missing", got)
				}
			})
		}
	}
}

// Only a salvage continues without acknowledged writes, because it also protects DTLS sessions and commands.
func TestALostLogIsNoticedWithoutTheStampFile(t *testing.T) {
	o := stoppedStore(t)
	log, _ := newestFile(t, o, "*.log")
	noError(t, os.Remove(log))
	noError(t, os.Remove(filepath.Join(o.Dir, stampFile)))
	_, err := Open(o)
	wantDamage(t, err)
}

// A release without stamps writes, flushes and drops logs, and leaves the stamps as they are.
func TestStampSurvivesAnEarlierRelease(t *testing.T) {
	o := stoppedStore(t)
	db, err := pebble.Open(o.Dir, o.withDefaults().pebble(o.FS, pebbleLogger{log: o.withDefaults().Logger}, nil))
	noError(t, err)
	noError(t, db.Set(appendKey(nil, 1, wire.ClassContact, []byte("new")), []byte("earlier"), pebble.Sync))
	noError(t, errors.Join(db.Flush(), db.Close()))
	if got := get(t, opened(t, o), 1, wire.ClassContact, "new"); got != "earlier" {
		t.Errorf("new is %s", got)
	}
}

// Whatever part of the unsynced data a crash keeps, the store opens. Without its logs it does not.
func TestStampsAcrossCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewCrashableMem()
		s, err := Open(small(fs))
		noError(t, err)
		defer s.Close()
		for i := range 30 {
			apply(t, s, put(1, wire.ClassContact, "key", fmt.Sprint(i)))
			noError(t, s.Commit([]wire.ShardBatch{put(2, wire.ClassContact, "key", "unsynced")}, false))
			<-time.After(stampEvery / 2)
			after, err := Open(small(fs.CrashClone(crashKeeping(i%3*50, uint64(i)))))
			noError(t, err)
			if got := get(t, after, 1, wire.ClassContact, "key"); got != fmt.Sprint(i) {
				t.Errorf("after crash %d the record is %s", i, got)
			}
			noError(t, after.Close())
		}
		killed := fs.CrashClone(crashKeeping(100, 0))
		names, err := killed.List("data")
		noError(t, err)
		for _, name := range names {
			if strings.HasSuffix(name, ".log") {
				noError(t, killed.Remove("data/"+name))
			}
		}
		_, err = Open(small(killed))
		wantDamage(t, err)
	})
}

func crashKeeping(percent int, seed uint64) vfs.CrashCloneCfg {
	return vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: rand.New(rand.NewPCG(seed, 0))}
}

func TestStampBytes(t *testing.T) {
	o := stoppedStore(t)
	_, file := newestFile(t, o, stampFile)
	_, manifest := newestFile(t, o, "MANIFEST-*")
	s := opened(t, o)
	value, closer, err := s.db.Get([]byte("\x00written"))
	noError(t, err)
	defer closer.Close()
	if n := s.stamps.last; n < 2 || string(file) != fmt.Sprintf("stamp %d\nMANIFEST-000001 %d\n", n, len(manifest)) || fmt.Sprintf("%x", value) != fmt.Sprintf("%016x", n) {
		t.Errorf("stamp %d is %q in the file and %x in the database", n, file, value)
	}
}

// An open store takes no write while a file is away, and can still be read.
func TestFilesLostWhileOpen(t *testing.T) {
	for _, pattern := range []string{"*.log", "*.sst", "MANIFEST-*", "marker.manifest.*", "marker.format-version.*", "."} {
		t.Run(pattern, func(t *testing.T) {
			o := stoppedStore(t)
			s := opened(t, o)
			get(t, s, 1, wire.ClassContact, "old") // it opens the tables
			get(t, s, 1, wire.ClassContact, "new")
			names, _ := filepath.Glob(filepath.Join(o.Dir, pattern))
			path, away := names[len(names)-1], filepath.Join(t.TempDir(), "away")
			expect := func(want error) {
				t.Helper()
				s.checkFiles(o)
				write := put(1, wire.ClassContact, "later", "x")
				_, lost := s.Lost()
				if err := s.Refuses(write.Shard, write.Batch); !errors.Is(err, want) || lost != (want != nil) || get(t, s, 1, wire.ClassContact, "new") != "19" {
					t.Fatalf("a write gets %v, want %v; lost is %v", err, want, lost)
				}
			}
			expect(nil)
			noError(t, os.Rename(path, away))
			expect(ErrLost)
			if pattern == "*.log" {
				noError(t, os.WriteFile(path, nil, 0o600))
				expect(ErrLost)
			}
			noError(t, os.Rename(away, path))
			expect(nil)
		})
	}
}
