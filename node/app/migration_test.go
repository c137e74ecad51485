package app_test

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/cluster/stream"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/peers"
	"dormouse/node/ops/repair"
	"dormouse/node/service/retention"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// inStore passes the store of a stopped node to f.
func inStore(t *testing.T, dir string, f func(*store.Store)) {
	t.Helper()
	o := store.Options{Dir: dir, CacheBytes: 8 << 20, LowSpace: 2, FullSpace: 1}
	small(&o)
	s := must[*store.Store](t)(store.Open(o))
	f(s)
	check(t, s.Close())
}

// operationDefaultKey returns the key of the record that makes a new cluster delete its old operations.
func operationDefaultKey(t *testing.T) (key []byte) {
	var b wire.Batch
	retention.Found(&b)
	check(t, b.Each(func(w wire.Write) error {
		key = w.Key
		return nil
	}))
	return key
}

// setStoredLevel gives the data of a stopped node the level records that a release at that level would have left.
func setStoredLevel(t *testing.T, dir string, level format.Level) {
	t.Helper()
	b := new(wire.Batch)
	b.Delete(wire.ClassNode, []byte("floor"))
	b.Delete(wire.ClassMeta, operationDefaultKey(t))
	peers.RaiseLevel(b, level)
	if level == format.OldestOpened {
		b.Delete(wire.ClassMeta, []byte("format"))
		b.Delete(wire.ClassMeta, []byte("rise"))
	}
	if level == 7 { // release 0.7.0 has stored its own floor before it was finalized
		b.Put(wire.ClassNode, []byte("floor"), []byte{1, 7})
	}
	inStore(t, dir, func(s *store.Store) { check(t, s.Commit([]wire.ShardBatch{{Shard: ids.System, Batch: b}}, true)) })
}

// wantStoredLevel checks the level record of a stopped node, and that its operations are still kept for ever.
func wantStoredLevel(t *testing.T, dir string, want format.Level) {
	t.Helper()
	inStore(t, dir, func(s *store.Store) {
		if got := must[format.Level](t)(peers.Recorded(s)); got != want {
			t.Errorf("the recorded level is %d, want %d", got, want)
		}
		_, found, err := s.Get(ids.System, wire.ClassMeta, operationDefaultKey(t), nil)
		if found || err != nil {
			t.Errorf("old operations would expire: %t, %v", found, err)
		}
	})
}

func (n node) wantLevelInForce(t *testing.T, want format.Level) {
	t.Helper()
	if got := must[map[string]float64](t)(n.api.Metrics())["dormouse_format_level"]; got != float64(want) {
		t.Errorf("level %v is in force, want %d", got, want)
	}
}

func readFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, e := range must[[]os.DirEntry](t)(os.ReadDir(dir)) {
		if !e.IsDir() {
			files[e.Name()] = string(must[[]byte](t)(os.ReadFile(filepath.Join(dir, e.Name()))))
		}
	}
	return files
}

// wantRefusal checks that a node does not start, says why, and leaves its files as they are.
func wantRefusal(t *testing.T, c config.Config, says ...string) {
	t.Helper()
	before := readFiles(t, c.Data)
	a, err := app.New(c, app.Options{Store: small})
	if err == nil {
		check(t, a.Stop())
		t.Fatalf("node %s has started", c.Node)
	}
	for _, want := range says {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error %q lacks %q", err, want)
		}
	}
	if !maps.Equal(before, readFiles(t, c.Data)) {
		t.Errorf("the files of node %s have changed", c.Node)
	}
}

func TestASingleNodeMigratesAtItsStart(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	c.Shards = 4
	check(t, start(t, c, app.Options{}).Stop())
	for _, level := range []format.Level{format.OldestOpened, 6, 7} {
		setStoredLevel(t, c.Data, level)
		if d := doctor.DiagnoseDirectory(c.Data, 2, 1); len(d.Findings) > 0 || !strings.Contains(fmt.Sprint(d), "migrates them to level 8") {
			t.Errorf("doctor says %+v", d)
		}
		check(t, must[*app.App](t)(app.New(c, app.Options{Store: small})).Stop()) // it ends between the two steps
		wantStoredLevel(t, c.Data, level)

		n := start(t, c, app.Options{})
		n.wantLevelInForce(t, format.LowestInForce)
		check(t, n.Stop())
		wantStoredLevel(t, c.Data, format.LowestInForce)
	}

	c.Migrate = true // it is not needed
	n := start(t, c, app.Options{})
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPost, "/cluster/format/finalize", ""))
	check(t, n.Stop())
	check(t, start(t, c, app.Options{}).Stop())
	wantStoredLevel(t, c.Data, format.Program().Newest)
}

func TestTheOnlyMemberOfAClusterMigratesAtItsStart(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := stoppedCluster(t, "a")[0]
	setStoredLevel(t, c.Data, 4)
	n := start(t, c, app.Options{})
	n.settled(t)
	n.wantLevelInForce(t, format.LowestInForce)
}

func TestSalvageMigratesOldData(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	c.Shards = 4
	c.SealKey = config.Secret(strings.Repeat("5e", seal.KeySize))
	check(t, start(t, c, app.Options{}).Stop())
	ring := must[*seal.Ring](t)(seal.New([]byte(strings.Repeat("\x5e", seal.KeySize))))
	for _, level := range []format.Level{format.OldestOpened, 6, 7} {
		setStoredLevel(t, c.Data, level)
		to := t.TempDir()
		must[backup.Salvaged](t)(backup.Salvage(t.Context(), c.Data, backup.RestoreOptions{Dir: to, Ring: ring, Now: time.Now()}))
		wantStoredLevel(t, to, format.LowestInForce)
	}
}

// stoppedCluster forms a cluster whose nodes can start again at their addresses, stops it, and returns their settings.
func stoppedCluster(t *testing.T, names ...string) (members []config.Config) {
	t.Helper()
	var nodes []node
	for _, name := range names {
		c := memberOf(t.TempDir(), name)
		c.Cluster = standing(t)[0]
		if len(members) > 0 {
			c.Join = []string{members[0].Cluster}
		}
		nodes = append(nodes, start(t, c, app.Options{}))
		c.Join = nil // from now on, only the stored addresses are known
		members = append(members, c)
	}
	for _, n := range nodes {
		n.settled(t)
		if len(nodes) == 3 {
			n.tripled(t)
		}
	}
	for _, n := range nodes {
		check(t, n.Stop())
	}
	return members
}

// pretendOlderRelease responds at the address of a stopped member as a node at format level 7 does, until stop is called.
func pretendOlderRelease(t *testing.T, c config.Config) (stop func() error) {
	t.Helper()
	gossip := netip.MustParseAddrPort(c.Cluster)
	listener := must[net.Listener](t)(net.Listen("tcp", netip.AddrPortFrom(gossip.Addr(), gossip.Port()+1).String()))
	welcome := []byte("\x02\x00\x08" + strings.Repeat("k", len(ids.Key{})) + "\x00\x07")
	return must[*stream.Mesh](t)(stream.New(stream.Options{
		Self: wire.Node{ID: 9, Incarnation: 1}, Cluster: c.ClusterName, Listener: listener, Frame: func(wire.Node, []byte) {},
		Serve: func(context.Context, wire.Node, byte, []byte) ([]byte, error) { return welcome, nil },
	})).Close
}

func TestAClusterMigratesOnlyWhenAskedTo(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	members := stoppedCluster(t, "a", "b", "c")
	for _, c := range members {
		setStoredLevel(t, c.Data, 7)
		wantRefusal(t, c, "format level 7", "release 0.7.0", "dormouse members finalize", "--migrate")
	}
	a, b, c := members[0], members[1], members[2]
	if findings := doctor.DiagnoseDirectory(a.Data, 2, 1).Findings; len(findings) != 1 || !strings.Contains(findings[0].Cure, "--migrate") {
		t.Errorf("doctor finds %+v", findings)
	}
	migrating := func(c config.Config) config.Config {
		c.Migrate = true
		return c
	}
	withoutCluster := migrating(a)
	withoutCluster.Cluster = ""
	wantRefusal(t, withoutCluster, "--cluster is missing")

	stop := pretendOlderRelease(t, c)
	wantRefusal(t, migrating(a), "an older release is still running at "+c.Cluster)
	newcomer := memberOf(t.TempDir(), "d", c.Cluster)
	_, err := app.New(newcomer, app.Options{Store: small})
	if err == nil || !strings.Contains(err.Error(), peers.MigrationAdvice) {
		t.Errorf("an empty node that joins the old cluster: %v", err)
	}
	check(t, stop())

	// Without a majority, the node runs at the new level, but leaves the replicated record alone.
	for range 2 {
		n := start(t, migrating(a), app.Options{})
		n.wantLevelInForce(t, format.LowestInForce)
		check(t, n.Stop())
		wantStoredLevel(t, a.Data, 7)
	}

	stop = pretendOlderRelease(t, b) // the operator has gone back
	wantRefusal(t, a, "an older release is still running at "+b.Cluster)
	check(t, stop())

	// The flag is needed only once. A member that comes late migrates while the others are running.
	nodes := []node{start(t, a, app.Options{}), start(t, migrating(b), app.Options{})}
	wantRefusal(t, c, "the others can keep running")
	nodes = append(nodes, start(t, migrating(c), app.Options{}))
	for _, n := range nodes {
		check(t, apptest.Eventually(func() error {
			r, err := n.api.Expect(http.StatusOK, http.MethodGet, "/cluster/format", "")
			if err == nil && !strings.Contains(string(r.Body), `"next":9`) {
				err = fmt.Errorf("the upgrade cannot be finalized: %s", r.Body)
			}
			return err
		}))
		n.wantLevelInForce(t, format.LowestInForce)
	}
	for i, n := range nodes {
		check(t, n.Stop())
		wantStoredLevel(t, members[i].Data, format.LowestInForce)
	}
}

func TestAMemberWithoutItsLevelRecordNeedsNoMigration(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	first := start(t, memberOf(t.TempDir(), "a"), app.Options{})
	c := memberOf(t.TempDir(), "b", first.ClusterAddress().String())
	open := func() { check(t, must[*app.App](t)(app.New(c, app.Options{Store: small})).Stop()) }
	open() // it joins, but copies nothing
	open()

	// Without the floor, nothing shows that the cluster had been finalized. The record of the member exists at level 7 too.
	setStoredLevel(t, c.Data, format.OldestOpened)
	check(t, repair.RebuildDir(c.Data).Save(repair.RebuildMember{Node: 2, Peers: c.Join}))
	wantRefusal(t, c, "--migrate")
	c.Migrate = true
	open()
}
