package releases

import (
	"bytes"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/persistence/store"
)

// unfinalizedArchive has the data of release 0.6.0 after release 0.7.0 has run on it without finalizing the upgrade.
const unfinalizedArchive = "testdata/unfinalized-f26ea87180a3.tar.zst"

// TestWriteUnfinalizedFixture writes unfinalizedArchive. The variable FIXTURE_UNFINALIZED has the absolute path of the
// program of release 0.7.0.
func TestWriteUnfinalizedFixture(t *testing.T) {
	path := os.Getenv("FIXTURE_UNFINALIZED")
	if path == "" {
		t.Skip("it writes a fixture, and needs the program of release 0.7.0 in FIXTURE_UNFINALIZED")
	}
	if !isolated(t) {
		return
	}
	_, err := os.Stat(unfinalizedArchive)
	if err == nil {
		t.Fatalf("%s exists, and a fixture must not change", unfinalizedArchive)
	}
	release := program{path: path, level: 8, start: (*exec.Cmd).Start, now: time.Now}
	folder := unpack(t, archiveOf("f6d1e3d8084e", 7))
	check(t, os.RemoveAll(filepath.Join(folder, "backup")))
	check(t, os.Remove(filepath.Join(folder, "backup.json")))

	t.Run("single", func(t *testing.T) {
		n := newSingle(t, release, folder)
		Serve(t, n.site())
		n.start()
		n.awaitReady()
		useWithoutFinalizing(n, "single")
		n.stop()
	})
	t.Run("cluster", func(t *testing.T) {
		c := newCluster(t, release, folder)
		Serve(t, c[0].site())
		c.start()
		useWithoutFinalizing(c[0], "cluster")
		c.kill()
	})
	if t.Failed() {
		return
	}
	for _, data := range []string{"single", "cluster/one", "cluster/two", "cluster/three"} {
		check(t, os.Remove(filepath.Join(folder, data, "ballast")))
		expectInterimGate(t, filepath.Join(folder, data))
	}
	pack(t, folder, unfinalizedArchive)
}

// useWithoutFinalizing adds devices that use plain bootstrap, and records all responses again.
//
// The release runs with the machine's clock, which is days ahead of the previous release's fixture. The realtime session
// has therefore expired, and the node has work for the meter and the gateway, which do not respond. The responses stay
// the same only once the node has given up on both devices, and their operations have been cancelled.
func useWithoutFinalizing(n *node, part string) {
	d := loadData(n.t, n.folder, part)
	d.Features = slices.DeleteFunc(d.Features, func(name string) bool { return name == "realtime session" })
	acme := administratorOf(n.t, n.api, "acme")
	acme.submit(d.Devices["hall"].ID, "read /3/0/0", "") // so that the node asks the gateway at once
	storePlainBootstraps(n, d)
	for _, name := range []string{"meter", "hall"} {
		id := d.Devices[name].ID
		acme.await(platform.ObjectsPath+"/"+id, `"c8y_Connection":{"status":"DISCONNECTED"}`)
		acme.await(platform.OperationsPath+"?status=PENDING&deviceId="+id, `"status":"PENDING"`)
		for _, operation := range acme.list(platform.OperationsPath, "&status=PENDING&deviceId="+id) {
			acme.do(http.MethodPut, platform.OperationsPath+"/"+idOf(operation), `{"status":"FAILED"}`)
		}
	}
	acme.await(platform.BulkOperationsPath, `"failed":1`) // the meter's operation belongs to the planned bulk operation
	d.readResponses(n.t, n.site())
	n.awaitLevel(d.Level)
	saveData(n.t, n.folder, part, d)
}

// expectInterimGate checks that a data directory has the separate record of a gate (docs/formats/provision.md). It opens
// a copy, so that the release's files stay as they are.
func expectInterimGate(t *testing.T, data string) {
	scratch := t.TempDir()
	check(t, os.CopyFS(scratch, os.DirFS(data)))
	s := must[*store.Store](t)(store.Open(store.Options{Dir: scratch, BallastBytes: -1}))
	defer s.Close()
	found := false
	for _, shard := range s.Shards().All() {
		check(t, s.Scan(shard, wire.ClassMeta, nil, nil, false, func(key, _ []byte) bool {
			found = found || bytes.HasPrefix(key, []byte("plain gate "))
			return !found
		}))
	}
	if !found {
		t.Errorf("%s has no interim gate", data)
	}
}
