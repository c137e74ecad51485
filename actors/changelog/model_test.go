package changelog

import (
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// happened is a change whose batch was committed.
type happened struct {
	serial uint64
	kind   Kinds
	number uint64 // of its row; of its time if it has no row
	logged bool
}

// follower is a reader, with all that it has had.
type follower struct {
	Place
	first   int // index of the first change that it must get
	entries []Entry
}

// flight is a proposal that is not settled.
type flight struct {
	batch   wire.Batch
	changes map[string][]happened
}

// world is a shard whose proposals fail, whose leader, clock and free space change, and whose
// readers read at their own pace.
type world struct {
	*testing.T
	*rand.Rand
	calm bool // nothing forces a loss
	back bool // the clock may go back

	store     storetest.Store
	writer    Writer
	now       time.Time
	full      bool
	flying    []*flight
	serial    uint64
	history   map[string][]happened
	followers []*follower
}

var seeds = flag.Uint64("seeds", 30, "how many seeds TestEveryChangeIsDeliveredOrInAGap tries")

var modelTenants = []string{"", "a", "ab"}

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) log(tenant string) Log { return Log{&w.store, 0, tenant} }

func (w *world) propose() {
	f := &flight{changes: map[string][]happened{}}
	if f.batch.Delete(wire.ClassObject, []byte("gone")); w.IntN(2) == 0 {
		f.batch.Put(wire.ClassObject, []byte("new"), nil)
	}
	for range w.IntN(6) {
		tenant, kind, size := modelTenants[w.IntN(3)], Values<<w.IntN(3), 8+w.IntN(100)
		if w.IntN(150) == 0 {
			size = MaxRow/2 + w.IntN(MaxRow)
		}
		w.serial++
		body := binary.BigEndian.AppendUint64(make([]byte, 0, size), w.serial)[:size]
		w.writer.Append(&f.batch, tenant, &Change{Kind: kind, Action: Created, Body: body})
		f.changes[tenant] = append(f.changes[tenant], happened{serial: w.serial, kind: kind, number: NumberAt(w.now)})
	}
	w.writer.MakeRows(&f.batch, w.now, func() bool { return w.full })
	w.flying = append(w.flying, f)
}

// settle commits the oldest proposal, or lets it fail.
func (w *world) settle(fails bool) {
	f, rows := w.flying[0], map[uint64]uint64{}
	w.flying = w.flying[1:]
	w.check(f.batch.Each(func(write wire.Write) error {
		fails = fails || w.full && write.Kind == wire.Put
		_, row, _ := rowOf(write)
		n := 0
		for fields := wire.NewFields(row.changes); fields.Len() > 0; n++ {
			rows[binary.BigEndian.Uint64(readChange(&fields).Body)] = row.Number
		}
		if isAppended(write) || n > 1 && len(row.changes) > MaxRow {
			return fmt.Errorf("%q has %d changes in %d bytes", write.Key, n, len(write.Value))
		}
		return nil
	}))
	if fails {
		w.writer.Settle(&f.batch, errors.New("refused"), nil)
		return
	}
	w.store.Apply(0, &f.batch)
	w.writer.Settle(&f.batch, nil, func(string, int) {})
	for tenant, changes := range f.changes {
		for _, h := range changes {
			if h.logged = rows[h.serial] != 0; h.logged {
				h.number = rows[h.serial]
			}
			w.history[tenant] = append(w.history[tenant], h)
		}
	}
}

func (w *world) settleAll() {
	for len(w.flying) > 0 {
		w.settle(false)
	}
}

func (w *world) changeLeader() {
	for n := w.IntN(len(w.flying) + 1); n > 0; n-- {
		w.settle(false)
	}
	w.flying, w.writer = nil, Writer{}
	w.check(w.writer.Load(&w.store, 0))
}

func (w *world) addReader() {
	if w.full || len(w.followers) == 6 {
		return
	}
	tenant, f := modelTenants[w.IntN(3)], &flight{}
	p := Place{Reader: Reader{Tenant: tenant, ID: uint64(len(w.followers))}, Kinds: Kinds(1 + w.IntN(7))}
	readers, err := w.log(tenant).Readers()
	w.check(err)
	p.Cursor, err = w.writer.Admit(&f.batch, w.now, w.log(tenant), readers, p.Kinds)
	w.check(err)
	p.Put(&f.batch)
	w.flying = append(w.flying, f)
	w.settleAll()
	w.followers = append(w.followers, &follower{Place: p, first: len(w.history[tenant])})
}

func (w *world) read(f *follower) (more bool) {
	page, err := w.log(f.Reader.Tenant).Read(Query{After: f.Cursor, Kinds: f.Kinds, Entries: 1 + w.IntN(8), Bytes: 1 + w.IntN(600)})
	w.check(err)
	page, err = ParsePage(page.Append(nil))
	w.check(err)
	f.entries, f.Cursor = append(f.entries, page.Entries...), page.Next
	if !w.full {
		var b wire.Batch
		f.Put(&b)
		w.store.Apply(0, &b)
	}
	return page.More
}

func (w *world) trim(tenant string) {
	keep, bytes := Keep{time.Minute, 5 * time.Minute}, uint64(w.IntN(20_000))
	if w.calm {
		keep.Unread, bytes = 1000*time.Hour, 1<<40
	}
	log := w.log(tenant)
	old, err := log.Extent()
	w.check(err)
	readers, err := log.Readers()
	w.check(err)
	aged, err := log.TrimByAge(old, w.now, keep, readers)
	w.check(err)
	e, err := log.TrimToSize(aged, bytes)
	if w.check(err); e.Bytes() > bytes {
		w.Fatalf("a trim to %d bytes leaves %d", bytes, e.Bytes())
	}
	if before, _ := log.Before(e.Floor.Number); e.Floor.Number > aged.Floor.Number && (Extent{before, e.Last}).Bytes() <= bytes {
		w.Fatalf("a trim to %d bytes takes a row too many", bytes)
	}
	f := &flight{}
	log.DeleteBefore(&f.batch, old.Floor.Number, e.Floor.Number)
	w.flying = append(w.flying, f)
}

func (w *world) step() {
	switch n := w.IntN(100); {
	case n < 30:
		w.propose()
	case n < 60 && len(w.flying) > 0:
		w.settle(w.IntN(8) == 0)
	case n < 78 && len(w.followers) > 0:
		w.read(w.followers[w.IntN(len(w.followers))])
	case n < 81:
		w.addReader()
	case n < 87:
		w.trim(modelTenants[w.IntN(3)])
	case n < 89:
		w.changeLeader()
	case n < 92:
		w.full = !w.calm && !w.full && w.IntN(2) == 0
	case n < 93 && w.back:
		w.now = w.now.Add(-time.Duration(w.IntN(300)) * time.Second)
	default:
		w.now = w.now.Add(time.Duration(w.IntN(60_000)) * time.Millisecond)
	}
}

// judge holds what a reader has had against all that happened. It returns the causes of its gaps.
func (w *world) judge(f *follower) (causes []Cause) {
	got, last, serial := map[uint64]bool{}, Cursor{}, uint64(0)
	for _, e := range f.entries {
		if e.Cursor.Compare(last) <= 0 {
			w.Errorf("%v follows %v", e.Cursor, last)
		}
		if last = e.Cursor; e.Gap.Kinds != 0 {
			causes = append(causes, e.Gap.Cause)
			continue
		}
		next := binary.BigEndian.Uint64(e.Change.Body)
		known := slices.ContainsFunc(w.history[f.Reader.Tenant], func(h happened) bool { return h.serial == next && h.kind&f.Kinds != 0 })
		if next <= serial || !known {
			w.Errorf("change %d follows %d; committed, and of its tenant and kinds: %t", next, serial, known)
		}
		serial, got[next] = next, true
	}
	for _, h := range w.history[f.Reader.Tenant][f.first:] {
		covers := func(e Entry) bool {
			from, to := e.Gap.Since <= h.number, h.number <= e.Cursor.Number
			if !h.logged { // it has only a time, and numbers may be ahead of the clock
				// If the announcement is trimmed, only its place is known.
				from, to = w.back || e.Gap.Since <= h.number+1000 || e.Gap.Cause == Trimmed, w.back || to
			}
			return e.Gap.Kinds&h.kind != 0 && from && to
		}
		if h.kind&f.Kinds != 0 && !got[h.serial] && !slices.ContainsFunc(f.entries, covers) {
			w.Errorf("reader %d has neither %+v nor a gap around it", f.Reader.ID, h)
		}
	}
	return causes
}

// Each change is delivered once and in order, or lies inside a gap. Without need there is no gap.
func TestEveryChangeIsDeliveredOrInAGap(t *testing.T) {
	seen := map[Cause]int{}
	for seed := range *seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := &world{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), calm: seed%3 == 0, back: seed%2 == 0,
				now: time.Unix(1_800_000_000, 0), history: map[string][]happened{}}
			for range 500 {
				w.step()
			}
			w.settleAll()
			w.full = false
			last := &flight{}
			w.writer.AnnounceLosses(&last.batch, w.now)
			w.flying = append(w.flying, last)
			w.settleAll()
			for _, f := range w.followers {
				for w.read(f) {
				}
				for _, cause := range w.judge(f) {
					if seen[cause]++; w.calm || cause == NotLogged {
						t.Errorf("reader %d gets a gap %q without need", f.Reader.ID, cause)
					}
				}
			}
		})
	}
	if seen[Trimmed] == 0 || seen[DiskFull] == 0 {
		t.Errorf("the seeds bring only the gaps %v", seen)
	}
}
