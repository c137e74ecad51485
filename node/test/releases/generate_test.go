package releases

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/persistence/store"
)

// TestWriteFixture writes the fixture of a release. It takes its input from the environment:
//
//	FIXTURE          the commit and the format level of the release, as its line in .ci/releases has them
//	FIXTURE_PROGRAM  the absolute path of the release's program
//	FIXTURE_BACKUP   only for the first release, which cannot make backups: the path of the program of release 0.1.0
func TestWriteFixture(t *testing.T) {
	if os.Getenv("FIXTURE") == "" {
		t.Skip("it writes the fixture of a new release: make fixture runs it")
	}
	if !isolated(t) {
		return
	}
	var commit string
	release := program{path: os.Getenv("FIXTURE_PROGRAM"), start: (*exec.Cmd).Start, now: time.Now}
	must[int](t)(fmt.Sscan(os.Getenv("FIXTURE"), &commit, &release.level))
	archive := archiveOf(commit, release.level)
	_, err := os.Stat(archive)
	if err == nil {
		t.Fatalf("%s exists, and the fixture of a release must not change", archive)
	}

	folder := t.TempDir()
	t.Run("single", func(t *testing.T) { writeSingle(t, release, folder) })
	t.Run("cluster", func(t *testing.T) { writeCluster(t, release, folder) })
	if t.Failed() {
		return
	}
	for _, data := range []string{"single", "cluster/one", "cluster/two", "cluster/three"} {
		check(t, os.Remove(filepath.Join(folder, data, "ballast"))) // it only reserves disk space, and a start creates it again
		expectEveryClass(t, filepath.Join(folder, data), release.level)
	}
	pack(t, folder, archive)
}

func archiveOf(commit string, level int) string {
	return fmt.Sprintf("testdata/level%d-%s.tar.zst", level, commit)
}

// fill stores and records data of every kind.
func fill(n *node, restart func()) *Data {
	t, site := n.t, n.site()
	site.Restart = restart
	if n.program.level > 1 {
		n.awaitLevel(n.program.level)
	}
	d := Store(t, site, Serve(t, site), n.program.level)
	if n.program.level >= 8 {
		storePlainBootstraps(n, d)
	}
	d.Record(t, site)
	return d
}

func writeSingle(t *testing.T, release program, folder string) {
	n := newSingle(t, release, folder)
	n.start()
	n.awaitReady()
	restart := func() {
		n.stop()
		n.start()
		n.awaitReady()
	}
	d := fill(n, restart)
	restart() // this moves the records into the store's tables, whereas the killed cluster has them in its write-ahead log
	d.Compare(t, "the release itself", n.api)
	n.stop()
	saveData(t, folder, "single", d)
}

func writeCluster(t *testing.T, release program, folder string) {
	check(t, os.Mkdir(filepath.Join(folder, "cluster"), 0o700))
	check(t, os.Mkdir(filepath.Join(folder, "backup"), 0o700))
	check(t, os.WriteFile(filepath.Join(folder, sealKeyFile), []byte(strings.Repeat("07", 32)+"\n"), 0o600))
	c := newCluster(t, release, folder)
	c.start()
	last := caller{t, c[0].api}.createTenant("last")
	d := fill(c[0], func() {
		c.stop()
		c.start()
	})
	if release.level > 1 {
		c[0].run("backup", "backup")
		saveData(t, folder, "backup", d)
	}
	d.Compare(t, "the release itself", c[2].api)

	// The nodes are killed as soon as these writes, which reach all shards, have been acknowledged.
	for i := range 20 {
		name := fmt.Sprint("last-", i)
		id := last.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"}`, name)
		last.do(http.MethodPut, platform.ObjectsPath+"/"+id, `{"acknowledged":true}`)
		d.Responses = append(d.Responses, Response{Tenant: "last", Path: platform.ObjectsPath + "/" + id, Body: fmt.Sprintf(`{"name":%q,"acknowledged":true}`, name)})
	}
	c.kill()
	saveData(t, folder, "cluster", d)
	if release.level == 1 {
		backUpFirstRelease(t, folder)
		saveData(t, folder, "backup", d)
	}
}

// backUpFirstRelease makes the only kind of backup that has format level 1. Release 0.1.0 writes it, from a copy of the
// cluster whose upgrade it has not finalized.
func backUpFirstRelease(t *testing.T, folder string) {
	scratch := t.TempDir()
	check(t, exec.Command("cp", "-a", filepath.Join(folder, "cluster"), filepath.Join(folder, "backup"), scratch).Run())
	c := newCluster(t, program{path: os.Getenv("FIXTURE_BACKUP"), level: 2, start: (*exec.Cmd).Start, now: time.Now}, scratch)
	c.start()
	c[0].awaitLevel(1)
	c[0].run("backup", "backup")
	c.kill()
	check(t, os.CopyFS(filepath.Join(folder, "backup"), os.DirFS(filepath.Join(scratch, "backup"))))
}

// classesSince holds the classes of records that each format level added (docs/formats/batch.md).
// The index of operations is left out, because a release writes it only after a minute.
var classesSince = map[int]string{1: "ACEFJKLNRTUabcdefhijkmopqstuvwx", 2: "BDGHIMQSVWYZ", 3: "OPXyz~", 4: "^{|}", 5: "_", 6: "[", 7: "",
	8: "\x80\x81\x82\x94\x98"}

// expectEveryClass checks that a data directory has records of all classes of a format level. It opens a copy, so that
// the release's files stay as they are.
func expectEveryClass(t *testing.T, data string, level int) {
	scratch := t.TempDir()
	check(t, os.CopyFS(scratch, os.DirFS(data)))
	s := must[*store.Store](t)(store.Open(store.Options{Dir: scratch, BallastBytes: -1}))
	defer s.Close()
	for ; level > 0; level-- {
		classes, known := classesSince[level]
		if !known {
			t.Fatalf("classesSince does not have format level %d", level)
		}
		for _, class := range []byte(classes) {
			found := false
			for _, shard := range append(s.Shards().All(), ids.System) {
				check(t, s.Scan(shard, wire.Class(class), nil, nil, false, func(_, _ []byte) bool {
					found = true
					return false
				}))
			}
			if !found {
				t.Errorf("%s has no record of class %q", data, class)
			}
		}
	}
}
