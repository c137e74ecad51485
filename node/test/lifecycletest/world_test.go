package lifecycletest

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
)

// world is the populated data, on a copy of which each life cycle runs.
type world struct {
	parties
	key       ids.Key
	state     state
	populated snapshot

	backup       string // the path of a backup that was made shortly before the state
	beforeBackup snapshot
	archive      string // the folder of a Parquet archive that has all readings of the state
}

// clearingServices handle and delete certain records as soon as they appear. They are stalled from the fixtures'
// interruptions on. Only the campaigns run again during a life cycle, because they carry out a part of it.
var clearingServices = []string{campaignsService, historyService, importsService, lossesService, remindersService, wakingService}

func newWorld(t *testing.T) *world {
	dir := t.TempDir()
	child := exec.Command(must[string](t)(os.Executable()), "-test.run=^TestLifeCycles$", "-test.parallel=96")
	child.Env = append(os.Environ(), populateVariable+"="+dir)
	output, err := child.CombinedOutput()
	if err != nil {
		t.Fatalf("The fixtures have failed: %v\n%s", err, output)
	}
	data := filepath.Join(dir, dataFolder)
	w := &world{key: readKey(t, data), backup: filepath.Join(dir, "backup.tar"), archive: filepath.Join(dir, "archive")}
	check(t, json.Unmarshal(must[[]byte](t)(os.ReadFile(filepath.Join(dir, partiesFile))), &w.parties))
	fresh := readSnapshot(t, data)

	w.state = w.simulate(t, records.Declared, state{data: data, time: time.Now()}, finishFixtures)
	w.state = w.simulate(t, records.Declared, w.state.stalling(clearingServices...), interruptFixtures)
	w.plant(t, fresh)
	w.state = w.simulate(t, records.Declared, w.state, func(s *simulation) { s.run("archive", w.archive) })
	w.beforeBackup = readSnapshot(t, data)
	w.state = w.simulate(t, records.Declared, w.state, saveBackup)
	w.populated = readSnapshot(t, data)
	return w
}

func readKey(t *testing.T, data string) ids.Key {
	s := openStore(t, data)
	defer func() { check(t, s.Close()) }()
	return s.Key()
}

func finishFixtures(s *simulation) {
	for _, f := range fixtures {
		if f.finish != nil {
			f.finish(s)
		}
	}
	synctest.Sleep(2 * time.Minute) // the requests to the devices time out
}

func interruptFixtures(s *simulation) {
	for _, f := range fixtures {
		for _, p := range s.all() {
			if f.interrupt != nil {
				f.interrupt(&visit{client: s.as(p), party: p, node: s.node, key: s.key})
			}
		}
	}
}

// planting collects the records that the fixtures store directly.
type planting struct {
	*world
	t       *testing.T
	store   wire.Reader
	fresh   snapshot // the records as the real node has left them
	batches []wire.ShardBatch
}

// batch returns a batch that will be committed to a shard.
func (p *planting) batch(shard ids.Shard) *wire.Batch {
	b := new(wire.Batch)
	p.batches = append(p.batches, wire.ShardBatch{Shard: shard, Batch: b})
	return b
}

func (p *planting) put(shard ids.Shard, class wire.Class, key, value string) {
	p.batch(shard).Put(class, []byte(key), []byte(value))
}

func (w *world) plant(t *testing.T, fresh snapshot) {
	s := openStore(t, w.state.data)
	defer func() { check(t, s.Close()) }()
	p := &planting{world: w, t: t, store: s, fresh: fresh}
	for _, f := range fixtures {
		if f.plant != nil {
			f.plant(p)
		}
	}
	for _, b := range p.batches {
		check(t, s.Commit([]wire.ShardBatch{b}, true))
	}
}
