package feed

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
)

// logNode is a Log on a node in memory with four shards.
type logNode struct {
	*Log
	t      *testing.T
	ctx    context.Context
	store  *storetest.Store
	node   *nodetest.Node
	full   atomic.Bool // the store takes only deletions
	logged strings.Builder
}

func newLogNode(t *testing.T, r Retention) *logNode {
	n := &logNode{t: t, ctx: t.Context(), store: new(storetest.Store)}
	n.node = nodetest.New(n.store, func(shard ids.Shard, b *wire.Batch) error {
		err := b.Each(func(w wire.Write) error {
			if w.Kind == wire.Put && n.full.Load() {
				return endpoint.ErrFull
			}
			return nil
		})
		if err == nil {
			n.store.Apply(shard, b)
		}
		return err
	})
	n.node.Env.Full = n.full.Load
	door := owner.NewDoor(owner.Options{Env: n.node.Env, Logger: slog.New(slog.NewTextHandler(&n.logged, nil))})
	n.Log = New(Options{Door: door, Retention: r, Renderer: Renderer{Cluster: "test"}})
	door.Open(n.node, n.Log)
	return n
}

func (n *logNode) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *logNode) addReader(r Reader, kinds changelog.Kinds, lease time.Duration) Position {
	n.t.Helper()
	p, err := n.Register(n.ctx, r, kinds, lease)
	n.check(err)
	return p
}

func (n *logNode) shard0() owner.Here {
	at, _ := n.Options.Door.Led(0)
	return at
}

// logDeletions logs in shard 0, in one batch, that things with these IDs were deleted.
func (n *logNode) logDeletions(tenant string, kind changelog.Kinds, names ...string) {
	n.t.Helper()
	n.check(n.shard0().Write(n.ctx, func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
		for _, name := range names {
			subject := changelog.Subject{Log: &s.Log, Tenant: tenant, Device: 7, Endpoint: name, Time: now}
			subject.LogDeletion(&fx.Batch, kind, changelog.Deletion{ID: name})
		}
		return nil
	}))
}

// want reads shard 0 to its end, and compares the names of the changes and the reasons of the gaps.
func (n *logNode) want(tenant string, at changelog.Cursor, kinds changelog.Kinds, limits Limits, want string) changelog.Cursor {
	n.t.Helper()
	var got []string
	for more := true; more; {
		page, err := n.Read(n.ctx, tenant, 0, at, kinds, limits)
		n.check(err)
		for _, m := range page.Messages {
			if m.Type == TypeGap {
				var gap GapData
				n.check(json.Unmarshal(m.Data, &gap))
				m.Endpoint = fmt.Sprintf("gap(%s)", gap.Reason)
			}
			got = append(got, m.Endpoint)
		}
		at, more = page.Next, page.More
	}
	if !slices.Equal(got, strings.Fields(want)) {
		n.t.Errorf("%s reads %q, want %q", tenant, got, want)
	}
	return at
}

func TestReaderGetsItsKindsOfItsTenant(t *testing.T) {
	n := newLogNode(t, Retention{})
	n.logDeletions("acme", changelog.Alarms, "before")
	if records := n.store.Records(); len(records) > 0 {
		t.Errorf("without readers the store has %v", records)
	}
	start := n.addReader(Reader{Tenant: "acme", ID: 1}, changelog.Alarms, 0)
	n.addReader(Reader{Tenant: "acme", ID: 2}, changelog.Events, 0)
	n.addReader(Reader{Tenant: "", ID: 1}, changelog.Alarms, 0)
	woken := 0
	defer n.Watch("acme", func(ids.Shard) { woken++ })()

	n.logDeletions("acme", changelog.Alarms, "a", "b")
	n.logDeletions("", changelog.Alarms, "foreign")
	n.logDeletions("acme", changelog.Alarms, "c")
	n.logDeletions("acme", changelog.Devices, "unwanted")
	n.logDeletions("acme", changelog.Events, "event")

	for _, limits := range []Limits{{}, {Messages: 1}, {Bytes: 1}} {
		next := n.want("acme", start[0], changelog.Alarms, limits, "a b c")
		if end, err := n.End(n.ctx, "acme"); err != nil || next != end[0] {
			t.Errorf("the reader stops at %v, and the log ends at %v: %v", next, end, err)
		}
	}
	if woken != 3 {
		t.Errorf("the watcher was woken %d times for 3 rows", woken)
	}
}
