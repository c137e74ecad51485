package shards_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/testkit/disk"
)

// moments counts those that are open.
type moments struct {
	*disk.Disk
	open atomic.Int64
}

type countedMoment struct {
	shards.Moment
	of *moments
}

func (m *moments) Moment() (shards.Moment, error) {
	now, err := m.Disk.Moment()
	m.open.Add(1)
	return countedMoment{now, m}, err
}

func (m countedMoment) Close() error {
	m.of.open.Add(-1)
	return m.Moment.Close()
}

// TestMomentsAreLetGo: there are few, one for each member, and none for who does not come
// back for 30 s.
func TestMomentsAreLetGo(t *testing.T) {
	in(t, 1, func(w *net) {
		m := &moments{Disk: disk.New()}
		a := w.start(1, m.Disk, true, func(o *shards.Options) { o.Storage = m })
		w.writes("a")
		begin := []byte{2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 10, 's'} // ranges of shard 0, from class s on
		ask := func(from ids.Node, request []byte) ([]byte, error) {
			return a.engine.Serve(context.Background(), from, request)
		}
		for n := range ids.Node(8) {
			for range 2 { // the second time it has begun anew
				if _, err := ask(10+n, begin); err != nil {
					t.Fatal(err)
				}
			}
		}
		if _, err := ask(30, begin); !errors.Is(err, shards.ErrBusy) || m.open.Load() != 8 {
			t.Errorf("a ninth member: %v, %d moments are open", err, m.open.Load())
		}
		answer, err := ask(10, begin)
		if err != nil {
			t.Fatal(err)
		}
		again := bytes.Clone(begin)
		copy(again[3:], answer[1:9]) // its session
		for range 4 {
			<-time.After(20 * time.Second)
			if _, err := ask(10, again); err != nil {
				t.Errorf("it comes back in time: %v", err)
			}
		}
		if n := m.open.Load(); n != 1 {
			t.Errorf("%d moments are open, and one member comes", n)
		}
		if _, err := ask(11, again); err == nil {
			t.Error("another member goes on with its session")
		}
		<-time.After(40 * time.Second)
		if _, err := ask(10, again); err == nil || m.open.Load() != 0 {
			t.Errorf("it comes too late: %v, %d moments are open", err, m.open.Load())
		}
		if _, err := ask(10, begin[:5]); !errors.Is(err, shards.ErrFrame) {
			t.Errorf("half a request: %v", err)
		}
	})
}

// TestLostAnswersAreAskedForAgain, and the transfer goes on where it was.
func TestLostAnswersAreAskedForAgain(t *testing.T) {
	in(t, 1, func(w *net) {
		a := w.start(1, disk.New(), true, func(o *shards.Options) { o.PartBytes = 10 << 10 })
		for i := range 200 {
			if err := a.propose(0, put(fmt.Sprintf("key %d", i), string(make([]byte, 500)))); err != nil {
				t.Fatal(err)
			}
		}
		var asked, begun atomic.Int64
		b := w.start(2, disk.New(), false, func(o *shards.Options) {
			fetch := o.Fetch
			o.Fetch = func(ctx context.Context, from ids.Node, request []byte) ([]byte, error) {
				answer, err := fetch(ctx, from, request)
				if bytes.Equal(request[3:11], make([]byte, 8)) {
					begun.Add(1)
				} else if asked.Add(1)%3 != 0 {
					return nil, errors.New("the answer is lost")
				}
				return answer, err
			}
		})
		w.changes(shards.AddLearner, 2)
		w.until("it has the state", func() bool { return b.get(0, "key 199") != "" })
		if begun.Load() != 1 || asked.Load() < 10 {
			t.Errorf("%d transfers and %d questions", begun.Load(), asked.Load())
		}
	})
}
