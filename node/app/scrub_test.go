package app_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/cli"
	"dormouse/persistence/store"
)

func TestScrubRepairsTheSealKeyFile(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	n := start(t, c, app.Options{})
	run := typed(t, n)
	file := filepath.Join(c.Data, "seal.key")
	intact := must[[]byte](t)(os.ReadFile(file))
	for i, damaged := range []string{keyOf(1), string(intact[:20])} {
		check(t, os.WriteFile(file, []byte(damaged), 0o600))
		out, _ := run(cli.Failed, "", "scrub")
		copies := must[[]string](t)(filepath.Glob(file + ".damaged-*"))
		if len(copies) != i+1 {
			t.Fatalf("the damaged files are %v: %s", copies, out)
		}
		kept := must[[]byte](t)(os.ReadFile(copies[i]))
		if !strings.Contains(out, "seal.key") || !bytes.Equal(must[[]byte](t)(os.ReadFile(file)), intact) || string(kept) != damaged {
			t.Errorf("the file is not reported, repaired and kept: %s", out)
		}
	}
	check(t, os.Chmod(file, 0o640))
	out, _ := run(cli.Failed, "", "scrub")
	if !strings.Contains(out, "accessible to other users") {
		t.Errorf("a mode that prevents the next start is not reported: %s", out)
	}
	run(cli.Done, "", "scrub")

	check(t, os.Remove(file))
	check(t, n.Stop())
	if !bytes.Equal(must[[]byte](t)(os.ReadFile(file)), intact) {
		t.Error("the stop has not written the file again")
	}
}

func TestBackupTrustsNothingThatADifferingReplicaMayHaveSupplied(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	a, b, c := threeWithDevice(t)
	a.settled()
	a.queueForAbsentDevice("absent", "read /3/0/0")
	backups := t.TempDir()
	reusedByBackup := func() float64 {
		const metric = "dormouse_backup_reused_bytes_total"
		before := must[map[string]float64](t)(a.api.Metrics())[metric]
		a.tell("backup", backups)
		return must[map[string]float64](t)(a.api.Metrics())[metric] - before
	}
	reusedByBackup()
	if reusedByBackup() == 0 {
		t.Fatal("the backup of equal replicas is not incremental")
	}

	c.terminate()
	s := must[*store.Store](t)(store.Open(store.Options{Dir: c.data, BallastBytes: -1}))
	var stray wire.Batch
	stray.Put(wire.ClassMeta, []byte("stray"), nil)
	for shard := range ids.Shard(s.Shards()) {
		check(t, s.Apply([]wire.ShardBatch{{Shard: shard, Batch: &stray}}))
	}
	check(t, s.Close())
	c.start(a)
	formed(t, 3, a, b, c)
	a.settled()
	a.refuses("scrub", "on node c differs")
	if reused := reusedByBackup(); reused != 0 {
		t.Errorf("the backup has reused %g bytes", reused)
	}
}

func TestSalvageNeedsTheSealKeyEvenWithoutKeysOfDevices(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := newMate(t, "alone")
	m.start()
	m.serves()
	m.terminate()
	copied := filepath.Join(t.TempDir(), "copy")
	m.refuses("salvage --data "+m.data+" --to "+copied+" --seal-key-file "+keyFile(t, 9), "fingerprint")
	m.tell("salvage", "--data", m.data, "--to", copied)
}
