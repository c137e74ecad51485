package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

// Store is the open data of a node. Its methods may be called concurrently.
type Store struct {
	db       *pebble.DB
	cache    *pebble.Cache // of db
	lock     *pebble.Lock
	guard    *guard
	space    *meter
	pulse    *pulse
	measured atomic.Pointer[Metrics]
	lost     atomic.Pointer[string] // the path that Lost returns
	ballast  *ballast
	gate     gate
	ahead    readAhead
	stamps   *stamps
	deferred []deferred // by shard
	memos    memos
	ranges   rangeDeletions
	shards   ids.Shards
	key      ids.Key
	log      *slog.Logger
	events   Events
	options  Options

	commits, writes, refusals, stalls atomic.Int64
	stalled                           atomic.Bool // writers wait now

	bulkAsked atomic.Pointer[time.Time] // see AdmitsBulk
	givesWay  atomic.Bool

	disk                felt // the file system below the guard
	toleratesLostTables bool // see Options.HasReplicas
	findings            findings
	holes               atomic.Pointer[holeSet]
	holesMu             sync.Mutex                         // orders the changes of holes
	sample              atomic.Pointer[pebble.SSTableInfo] // a random table, for Probe
	overlap             atomic.Int32                       // of the tables in level 0

	failOnce sync.Once
	failure  error         // read after failed is closed
	failed   chan struct{} // closed by the first fatal error
	quit     chan struct{} // closed by Close: ends watch
	watched  chan struct{} // closed by watch at its end
}

// Open opens the data in o.Dir, or creates it. Errors: a sentence of what is
// wrong in o; ErrLocked, ErrShards, ErrVersion, ErrDamaged; those of the file system. Who
// opens must Close.
func Open(o Options) (*Store, error) {
	o = o.withDefaults()
	if err := o.validate(); err != nil {
		return nil, err
	}
	s, err := open(o, measureEvery)
	if err != nil {
		return nil, fmt.Errorf("cannot open the store in %s: %w", o.Dir, err)
	}
	go s.feel()           // Close ends it, and does not wait
	go s.watchTables()    // likewise
	go s.keepStamps()     // likewise
	go s.watchFiles(o)    // likewise
	go s.keepCacheSize(o) // likewise
	go s.watchRangeDeletions()
	return s, nil
}

// measureEvery is the time between two looks at the disk.
const measureEvery = time.Second

func open(o Options, every time.Duration) (*Store, error) {
	if err := makeDir(o.FS, o.Dir); err != nil {
		return nil, err
	}
	lock, err := pebble.LockDirectory(o.Dir, o.FS)
	if _, unopened := errors.AsType[*os.PathError](err); unopened { // no other process is the cause
		return nil, fmt.Errorf("the path must be a directory that this user (ID %d) can write to: %w", os.Geteuid(), err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrLocked, err)
	}
	s := newStore(o)
	s.lock = lock
	if err = s.preflight(o); err == nil {
		err = removeUnfinishedTables(o)
	}
	go s.watch(every) // a flush in openDB may wait for a measurement
	if err == nil {
		err = s.openDB(o)
	}
	if err != nil {
		close(s.quit)
		<-s.watched
		s.guard.synced.close()
		return nil, errors.Join(explainDamage(err), lock.Close())
	}
	s.space.measure()
	s.guard.armed.Store(true)
	s.loadFindings()
	return s, nil
}

// newStore puts the parts together, without Pebble.
func newStore(o Options) *Store {
	s := &Store{
		log: o.Logger, events: o.Events, options: o,
		failed: make(chan struct{}), quit: make(chan struct{}), watched: make(chan struct{}),
	}
	s.ballast = newBallast(o.FS, o.FS.PathJoin(o.Dir, "ballast"), o.BallastBytes)
	usage := func() (int64, bool) {
		u, err := o.FS.GetDiskUsage(o.Dir)
		if err != nil {
			return -1, false
		}
		return int64(min(u.AvailBytes, 1<<62)), true
	}
	s.space = newMeter(marks{o.LowSpace, o.FullSpace}, usage, s.ballast, s.spaceChanged)
	s.pulse = newPulse()
	s.stamps = newStamps(o)
	s.disk = felt{o.FS, s.pulse, new(diskMonitor)}
	s.findings.tables = map[uint64]tableFinding{}
	s.holes.Store(new(holeSet))
	s.guard = &guard{FS: paced{buffered{vfs.OnDiskFull(s.disk, s.space.exhaust)}, s.hurries, s.givesWay.Load, s.hasBulkWriter}, space: s.space, fatal: s.fail}
	s.guard.synced = syncRecorder{fs: s.disk, path: o.path(syncedFile)}
	return s
}

func (s *Store) openDB(o Options) error {
	p := o.pebble(readingAhead{s.guard, &s.ahead}, pebbleLogger{o.Logger, s.fail}, s.listener())
	s.cache = pebble.NewCache(p.CacheSize)
	defer s.cache.Unref() // the database has its own reference
	p.Cache = s.cache
	p.Lock = s.lock
	p.DisableConsistencyCheck = true // preflight has made it
	// Otherwise CutOut could leave its work to a flush, which would fail for ever if it met other damage.
	p.Experimental.DisableIngestAsFlushable = func() bool { return len(s.findings.list()) > 0 }
	db, err := pebble.Open(o.Dir, p)
	if err != nil {
		return err
	}
	r, err := openRecord(db, o.Shards, o.Create)
	if err == nil {
		s.stamps.last, err = readStamp(db)
	}
	if err == nil {
		err = s.loadHoles(db)
	}
	if err != nil {
		return errors.Join(err, db.Close())
	}
	s.db, s.shards, s.key = db, r.shards, r.key
	s.deferred = newDeferred(s.shards, o.MemTableBytes, &s.memos)
	return nil
}

// makeDir makes a directory and its parents so that they survive a crash: each
// new one is synced in the one above it.
func makeDir(fs vfs.FS, dir string) error {
	if _, err := fs.Stat(dir); err == nil {
		return nil
	}
	parent := fs.PathDir(dir)
	if parent != dir {
		if err := makeDir(fs, parent); err != nil {
			return err
		}
	}
	if err := fs.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return syncDir(fs, parent)
}

// Key is the cluster's secret, made once with the data.
func (s *Store) Key() ids.Key { return s.key }

// Shards is the number of shards that the data was created with.
func (s *Store) Shards() ids.Shards { return s.shards }

// Compact brings all data into the room that it needs: it reads and writes the whole store.
func (s *Store) Compact(ctx context.Context) error {
	if err := s.gate.enter(); err != nil {
		return err
	}
	defer s.gate.leave()
	err := s.releaseAll()
	if err != nil {
		return err
	}
	return s.db.Compact(ctx, []byte{0}, []byte{0xff, 0xff}, true)
}

// Close waits for the calls under way, then closes the data and lets go of the
// directory. Where a write still waits for room, or the store is frozen, it
// returns a *FatalError and leaves the files as after a crash: all that was
// acknowledged is there, and the directory is free when the process ends. A
// second Close returns nil at once.
func (s *Store) Close() error {
	idle := s.gate.shut()
	if idle == nil {
		return nil
	}
	close(s.quit)
	s.space.stop()
	done := make(chan error, 1)
	// Awaited below, but in a store that fails: there it stays with the process.
	go func() {
		<-idle
		s.updateFindings() // so that the next start knows them
		done <- errors.Join(s.releaseAll(), s.closeDB(), s.lock.Close())
	}()
	<-s.watched
	select {
	case err := <-done:
		if err != nil {
			return fmt.Errorf("cannot close the store: %w", err)
		}
		return nil
	case <-s.failed:
		return &FatalError{s.failure}
	}
}

// watch looks at the disk, off the path of writes.
func (s *Store) watch(every time.Duration) {
	defer close(s.watched)
	for now := range timing.Ticks(s.quit, every) {
		s.ahead.expire(now)
		s.space.measure()
	}
}

func (s *Store) spaceChanged(from, to Space, available int64) {
	s.log.Warn("store: the disk space status changed", "was", from.String(), "is", to.String(), "available", fmt.Sprintf("%dMiB", available>>20))
	if s.events.SpaceChanged != nil {
		s.events.SpaceChanged(from, to, available)
	}
}

// broken is the fatal error, nil where there was none.
func (s *Store) broken() error {
	select {
	case <-s.failed:
		return s.failure
	default:
		return nil
	}
}

// fail is the end: it tells once and never returns, whoever calls it, so that
// Pebble cannot go on from a state that it does not understand. While the store
// closes nobody is told but the caller of Close.
func (s *Store) fail(err error) {
	s.failOnce.Do(func() {
		s.failure = err
		close(s.failed)
		select {
		case <-s.quit:
			return
		default:
		}
		s.log.Error("store: fatal error", "err", err.Error())
		if s.events.Fatal == nil {
			fmt.Fprintln(os.Stderr, "dormouse: fatal error in the store:", err)
			os.Exit(1)
		}
		s.events.Fatal(err)
	})
	select {}
}
