package feed

import (
	"errors"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

const (
	alarms = changelog.Alarms
	events = changelog.Events
)

var acme = Reader{Tenant: "acme", ID: 1}

// runningLog runs a scenario in fake time, on a Log that does its background work.
func runningLog(t *testing.T, r Retention, scenario func(*logNode)) {
	synctest.Test(t, func(t *testing.T) {
		n := newLogNode(t, r)
		go n.Run(n.ctx)
		scenario(n)
	})
}

func (n *logNode) pass(d time.Duration) {
	<-time.After(d) // of the synctest bubble
	synctest.Wait()
}

func (n *logNode) placeOf(r Reader) Place {
	n.t.Helper()
	p, err := n.Place(n.ctx, r, 0)
	n.check(err)
	return p
}

// resume reads from the stored cursor of a reader, and saves the next.
func (n *logNode) resume(r Reader, want string) {
	n.t.Helper()
	p := n.placeOf(r)
	n.check(n.SaveCursor(n.ctx, r, 0, p.Generation, n.want(r.Tenant, p.Cursor, p.Kinds, Limits{Since: p.Since}, want), nil))
}

func (n *logNode) wantErr(err, want error) {
	n.t.Helper()
	if !errors.Is(err, want) {
		n.t.Errorf("the error is %v, want %v", err, want)
	}
}

func (n *logNode) wantEmptyStore() {
	n.t.Helper()
	if records := n.store.Records(); len(records) > 0 {
		n.t.Errorf("the store has %q", records)
	}
}

func TestUnreadRowsStayLongerThanReadOnes(t *testing.T) {
	runningLog(t, Retention{Unread: 3 * time.Hour}, func(n *logNode) {
		slow := Reader{Tenant: "acme", ID: 2}
		start := n.addReader(acme, alarms, 0)[0]
		n.addReader(slow, alarms, 0)
		n.logDeletions("acme", alarms, "a")
		n.resume(acme, "a")
		n.pass(2 * time.Hour)
		n.resume(slow, "a")
		n.logDeletions("acme", alarms, "b")
		n.resume(acme, "b")
		n.pass(2 * time.Minute)
		n.want("acme", start, alarms, Limits{}, "gap(trimmed) b")

		n.pass(3 * time.Hour)
		n.logDeletions("acme", alarms, "c")
		n.resume(acme, "c") // it had everything, however long ago
		at := n.placeOf(slow).Cursor
		first, err := n.Read(n.ctx, "acme", 0, at, alarms, Limits{})
		n.check(err)
		n.node.Restart()
		again, err := n.Read(n.ctx, "acme", 0, at, alarms, Limits{})
		n.check(err)
		const want = `{"specversion":"1.0","id":"0000-0946692000000000-65535-946684800000001-8-1","source":"/dormouse/test/acme","type":"dormouse.gap",` +
			`"time":"2000-01-01T02:00:00.000Z","datacontenttype":"application/json","data":{"shard":0,"from":"2000-01-01T00:00:00.000001Z",` +
			`"to":"2000-01-01T02:00:00Z","kinds":["alarms"],"reason":"trimmed"}}`
		otherKinds, err := n.Read(n.ctx, "acme", 0, at, alarms|changelog.Events, Limits{})
		n.check(err)
		otherStart, err := n.Read(n.ctx, "acme", 0, changelog.Behind(at.Number+5), alarms, Limits{})
		n.check(err)
		if a, b, c := first.Messages[0].ID, otherKinds.Messages[0].ID, otherStart.Messages[0].ID; a == b || a == c || b == c {
			n.t.Errorf("three different gaps have the IDs %s, %s and %s", a, b, c)
		}
		for _, page := range []Page{first, again} {
			if got := string(page.Messages[0].AppendCloudEvent(nil)); got != want {
				n.t.Errorf("the gap is\n%s, want\n%s", got, want)
			}
		}
		n.resume(slow, "gap(trimmed) c")
	})
}

// No time passes here, so only the bytes that are written can start a trim.
func TestSizeIsBoundedBetweenTrimsAndTheLargestGivesWay(t *testing.T) {
	const perShard = 64 << 10
	runningLog(t, Retention{Bytes: 4 * perShard}, func(n *logNode) {
		small := Reader{Tenant: "small", ID: 1}
		n.addReader(acme, alarms, 0)
		n.addReader(small, alarms, 0)
		n.logDeletions("small", alarms, "oldest")
		for range 500 {
			n.logDeletions("acme", alarms, strings.Repeat("x", 400))
			if synctest.Wait(); n.LedBytes() > perShard {
				n.t.Fatalf("the shard has %d bytes", n.LedBytes())
			}
		}
		stored := 0
		for _, r := range n.store.Records(wire.ClassChange) {
			stored += len(r.Key) + len(r.Value)
		}
		if stored > perShard || stored < perShard*3/4 {
			n.t.Errorf("%d bytes are stored, and the bound is %d", stored, perShard)
		}
		n.resume(small, "oldest")
	})
}

func TestUsage(t *testing.T) {
	runningLog(t, Retention{Bytes: 4 * 80_000}, func(n *logNode) { // a trim leaves 70 000 bytes
		start := n.addReader(acme, alarms, 0)[0]
		if u, err := n.Usage(n.ctx, "acme"); err != nil || u != (Usage{Reach: 365 * 24 * time.Hour}) {
			n.t.Errorf("an empty log has %+v, %v", u, err)
		}
		first := time.Now().Add(time.Minute)
		for range 30 {
			n.pass(time.Minute)
			n.logDeletions("acme", alarms, strings.Repeat("x", 322)) // about 700 bytes
		}
		n.pass(time.Second)
		u, err := n.Usage(n.ctx, "acme")
		if err != nil || !u.Oldest.Equal(first) || u.Bytes/1000 != 21 && u.Bytes/1000 != 20 || u.Reach.Round(10*time.Minute) != 100*time.Minute {
			n.t.Errorf("the log has %+v, %v", u, err)
		}
		for kinds, want := range map[changelog.Kinds]time.Time{alarms: first, events: {}} {
			if got, err := n.OldestUnread(n.shard0(), "acme", start, kinds); err != nil || !got.Equal(want) {
				n.t.Errorf("the oldest unread of the %s is from %v, %v", kinds, got, err)
			}
		}
	})
}

func TestSeek(t *testing.T) {
	runningLog(t, Retention{}, func(n *logNode) {
		n.addReader(acme, alarms, 0)
		n.pass(time.Minute)
		n.logDeletions("acme", alarms, "a")
		n.logDeletions("acme", events, "unlogged")
		n.pass(time.Minute)
		n.addReader(acme, alarms|events, 0)
		n.pass(time.Minute)
		n.logDeletions("acme", events, "b")
		n.resume(acme, "a b") // it did not want events before
		late := n.placeOf(acme)

		for _, c := range []struct {
			back time.Duration
			want string
		}{{0, "b"}, {2 * time.Minute, "a gap(notLogged) b"}, {time.Hour, "gap(notLogged) a gap(notLogged) b"}, {-time.Hour, ""}} {
			n.check(n.Seek(n.ctx, acme, time.Now().Add(-c.back), nil))
			n.wantErr(n.SaveCursor(n.ctx, acme, 0, late.Generation, late.Cursor, nil), api.ErrConflict)
			n.resume(acme, c.want)
		}
		n.logDeletions("acme", alarms, "c") // a time in the future skips nothing that is still to come
		n.resume(acme, "c")
		n.wantErr(n.Seek(n.ctx, Reader{Tenant: "other", ID: acme.ID}, time.Now(), nil), api.ErrNotFound)
	})
}

func TestFullStoreDeletesAndAnnouncesTheLoss(t *testing.T) {
	for _, restart := range []bool{false, true} {
		runningLog(t, Retention{}, func(n *logNode) {
			n.addReader(acme, alarms, 0)
			n.logDeletions("acme", alarms, "a")
			n.full.Store(true)
			n.logDeletions("acme", alarms, "lost")
			if restart {
				n.node.Restart()
			}
			n.pass(5 * time.Minute)
			n.want("acme", n.placeOf(acme).Cursor, alarms, Limits{}, "a")
			n.full.Store(false)
			n.pass(time.Minute)
			n.resume(acme, "a gap(diskFull)")
			n.node.Restart()
			n.logDeletions("acme", alarms, "b")
			n.resume(acme, "b")

			n.full.Store(true)
			_, err := n.Register(n.ctx, Reader{Tenant: "other", ID: 1}, alarms, 0)
			n.wantErr(err, api.ErrFull)
			n.check(n.Unregister(n.ctx, acme))
			n.full.Store(false)
			n.logDeletions("other", alarms, "unwanted")
			n.wantEmptyStore()
		})
	}
}

func TestLeaseEnds(t *testing.T) {
	runningLog(t, Retention{}, func(n *logNode) {
		start := n.addReader(acme, alarms, 10*time.Minute)[0]
		n.pass(9 * time.Minute)
		n.logDeletions("acme", alarms, "a")
		n.want("acme", n.addReader(acme, alarms, 10*time.Minute)[0], alarms, Limits{}, "")
		n.pass(9 * time.Minute)
		at := n.want("acme", start, alarms, Limits{}, "a")
		n.pass(3 * time.Minute)
		n.logDeletions("acme", alarms, "unlogged")
		n.wantEmptyStore()
		_, err := n.Read(n.ctx, "acme", 0, at, alarms, Limits{})
		n.wantErr(err, api.ErrNotFound)

		n.addReader(acme, alarms, 10*time.Minute)
		n.logDeletions("acme", alarms, "b")
		n.want("acme", at, alarms, Limits{}, "gap(notLogged) b")
	})
}

func TestNothingIsReadWithoutReaders(t *testing.T) {
	runningLog(t, Retention{}, func(n *logNode) {
		n.addReader(acme, alarms, 0)
		n.check(n.Unregister(n.ctx, acme))
		n.pass(2 * time.Minute)
		n.store.FailReads(errors.New("somebody reads"))
		if n.pass(time.Hour); n.logged.Len() > 0 {
			n.t.Error(n.logged.String())
		}
	})
}

func TestReaderAndTenantTakeTheirRecordsAlong(t *testing.T) {
	runningLog(t, Retention{}, func(n *logNode) {
		second, neighbour := Reader{Tenant: "acme", ID: 2}, Reader{Tenant: "acme2", ID: 1}
		for _, r := range []Reader{acme, second, neighbour} {
			at := n.addReader(r, alarms, 0)[0]
			n.check(n.SaveCursor(n.ctx, r, 0, 1, at, func(b *wire.Batch) { b.Put(wire.ClassDeadLetter, at.Append(r.Key()), nil) }))
		}
		n.logDeletions("acme", alarms, "old")
		n.logDeletions("acme2", alarms, "next-door")
		old := n.placeOf(second).Cursor
		n.check(n.Unregister(n.ctx, acme))
		n.wantErr(n.SaveCursor(n.ctx, acme, 0, 1, old, nil), api.ErrNotFound)
		n.resume(second, "old")
		if letters := n.store.Count(wire.ClassDeadLetter); letters != 2 {
			n.t.Errorf("two readers have %d dead letters", letters)
		}
		n.check(n.RemoveTenant(n.ctx, "acme"))
		n.logDeletions("acme", alarms, "unwanted")
		n.resume(neighbour, "next-door")
		foreign := n.placeOf(neighbour).Cursor
		n.check(n.Unregister(n.ctx, neighbour))
		n.wantEmptyStore()

		n.addReader(acme, alarms, 0)
		n.logDeletions("acme", alarms, "new")
		for _, at := range []changelog.Cursor{old, foreign, {}, changelog.Behind(math.MaxUint64), {Number: 1 << 60}} {
			n.want("acme", at, alarms, Limits{}, "gap(notLogged) new")
		}
	})
}

func TestRepairOfAMissingReader(t *testing.T) {
	runningLog(t, Retention{}, func(n *logNode) {
		n.check(n.RegisterAt(n.ctx, n.shard0(), acme, alarms, time.Now().Add(-time.Hour)))
		n.logDeletions("acme", alarms, "a")
		n.resume(acme, "gap(notLogged) a")
		n.pass(time.Minute)
		second := Reader{Tenant: "acme", ID: 2}
		n.check(n.RegisterAt(n.ctx, n.shard0(), second, alarms, time.Now().Add(-time.Second)))
		n.resume(second, "")
		n.check(n.UnregisterAt(n.ctx, n.shard0(), acme))
		if readers, err := n.Readers(n.shard0()); err != nil || len(readers) != 1 || readers[0].Reader != second {
			n.t.Errorf("the readers are %+v, %v", readers, err)
		}
	})
}

func TestRegisterRefuses(t *testing.T) {
	n := newLogNode(t, Retention{})
	_, err := n.Register(n.ctx, acme, 0, 0)
	n.wantErr(err, api.ErrUnprocessable)
	n.wantEmptyStore()

	var b wire.Batch
	for id := range uint64(MaxReaders) {
		(&Place{Reader: Reader{Tenant: "acme", ID: 100 + id}, Kinds: alarms}).Put(&b)
	}
	n.store.Apply(0, &b)
	n.wantErr(n.RegisterAt(n.ctx, n.shard0(), acme, alarms, time.Time{}), api.ErrLimit)
}
