package agedtest

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/codec/ids"
	"dormouse/codec/series"
)

var storeFlag = flag.String("store", "", "the folder in which the stores are built, or from which they are reused")

const (
	storeAge    = 400 * day
	fullDevices = 100_000
	// absentDevices are registered in addition, and never come back. Each has a pending operation and an open alarm.
	absentDevices = 20

	agedDir, freshDir, manifestFile = "aged", "fresh", "stores.json"
)

// stores is a folder with two data directories of the same fleet: one with a past, and one without.
type stores struct {
	dir     string
	age     time.Duration
	Devices int       `json:"devices"`
	DTLS    bool      `json:"dtls"`
	End     time.Time `json:"end"`   // of the loaded past, at a full hour
	Built   time.Time `json:"built"` // by the node's clock
}

// openStores builds the stores, unless the folder already has them.
func openStores(t testing.TB, program string) *stores {
	return openStoresOfAge(t, program, cmp.Or(*storeFlag, t.TempDir()), storeAge)
}

func openStoresOfAge(t testing.TB, program, dir string, age time.Duration) *stores {
	s := &stores{dir: dir, age: age, Devices: cmp.Or(*devicesFlag, fullDevices), DTLS: *dtlsFlag}
	path := filepath.Join(s.dir, manifestFile)
	manifest, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		began := time.Now()
		s.build(t, program)
		reportAtMost("building the stores", time.Since(began).Minutes(), "min", 30)
		manifest, err = json.Marshal(s)
		err = cmp.Or(err, os.WriteFile(path, manifest, 0o644))
	}
	check(t, err)
	check(t, json.Unmarshal(manifest, s))
	if *devicesFlag != 0 && *devicesFlag != s.Devices || *dtlsFlag && !s.DTLS {
		t.Fatalf("%s holds a different fleet (%s); choose another folder", s.dir, manifest)
	}
	return s
}

func (s *stores) build(t testing.TB, program string) {
	if entries, _ := os.ReadDir(s.dir); len(entries) > 0 {
		t.Fatalf("%s is not empty, but has no %s; choose another folder", s.dir, manifestFile)
	}
	// The open bucket is nearly full, and does not end while the benchmark runs.
	s.End = time.UnixMilli(series.BucketOf(time.Now().UnixMilli()).Start()).Add(-4 * time.Hour).Truncate(time.Hour).UTC()
	fresh, aged := filepath.Join(s.dir, freshDir), filepath.Join(s.dir, agedDir)
	n := startNode(t, program, fresh, s.End)
	check(t, api.MapTemperature(t.Context(), n.API()))
	n.join(s.Devices+absentDevices, s.DTLS)
	n.round()
	n.settle()
	check(t, n.Stop())

	copyStore(t, fresh, aged)
	names := loadPast(t, aged, s.End, s.age)

	n = startNode(t, program, aged, n.Now().Add(downtime))
	absent := map[string]ids.Object{}
	for i := range absentDevices {
		name := fmt.Sprint(namePrefix, s.Devices+i)
		absent[name] = names[name]
		n.post("/alarm/alarms", fmt.Sprintf(`{"source":{"id":"%s"},"type":"battery","text":"The battery is empty.","severity":"MAJOR","time":%q}`,
			names[name], s.End.Format(time.RFC3339)))
	}
	check(t, api.OrderEach(t.Context(), n.API(), absent, "read /3/0/9", false))
	n.settle()
	check(t, n.Stop())
	s.Built = n.Now()
}

// downtime passes between two runs of a node, so that all devices are asleep and no message counts as a duplicate.
const downtime = 10 * time.Minute

// start runs a node on a copy of one of the stores. Its devices have registered again and sent a value.
func (s *stores) start(t testing.TB, program, which string) *node {
	dir, err := os.MkdirTemp(s.dir, "run-")
	check(t, err)
	t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	copyStore(t, filepath.Join(s.dir, which), dir)
	n := startNode(t, program, dir, s.Built.Add(downtime))
	n.join(s.Devices, s.DTLS)
	n.round()
	n.settle()
	return n
}

// copyStore copies a data directory. The database never modifies its tables, so hard links to them are enough.
func copyStore(t testing.TB, from, to string) {
	check(t, fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		source, target := filepath.Join(from, name), filepath.Join(to, name)
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.MkdirAll(target, 0o700)
		case filepath.Ext(name) == ".sst":
			return os.Link(source, target)
		}
		content, err := os.ReadFile(source)
		return cmp.Or(err, os.WriteFile(target, content, 0o600))
	}))
}
