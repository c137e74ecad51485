package agedtest

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/s3test"
	"dormouse/internal/testkit/shiftedtest"
	"dormouse/internal/util/timing"
	"dormouse/persistence/store"
)

const (
	backupReadMetric   = "dormouse_backup_read_bytes_total"
	backupReusedMetric = "dormouse_backup_reused_bytes_total"
)

func BenchmarkBackup(b *testing.B) {
	program, s3 := shiftedtest.Build(b), s3test.Start(b)
	*devicesFlag = cmp.Or(*devicesFlag, *megabytesFlag*1e6/agedBytesPerDevice)
	old := openStores(b, program)
	young := openStoresOfAge(b, program, filepath.Join(old.dir, "40-days"), 40*day)
	measureDisk(b, old)
	var took []float64
	for _, s := range []*stores{young, old} {
		r := backupRun{node: s.start(b, program, agedDir), program: program, env: s3.Env(), age: fmt.Sprintf("%d days", s.age/day)}
		took = append(took, r.measure(s))
	}
	reportAtMost("400 against 40 days: incremental backup to S3", took[1]/took[0], "×", 1.5)
}

// backupRun measures the backups of one store.
type backupRun struct {
	*node
	program, age string
	env          []string
}

// backupCost has sizes in MB.
type backupCost struct{ seconds, read, uploaded float64 }

// measure returns the seconds that the incremental backup to S3 has taken.
func (r *backupRun) measure(s *stores) float64 {
	directory, bucket := r.t.TempDir(), "s3://backups/"+strings.ReplaceAll(r.age, " ", "-")+"/"
	r.besideSends(func() { r.backUp("full to a directory, under load", directory) })
	full := r.backUp("full to S3", bucket)
	if s.age == storeAge {
		r.restore("restore from a directory", directory, full.read)
		r.restore("restore from S3", bucket, full.read)
	}
	for range 24 {
		r.skipTo(r.Now().Add(time.Hour))
		r.round()
	}
	r.settle()
	r.awaitSleep()
	toS3, toDirectory := r.backUp("incremental to S3", bucket), r.backUp("incremental to a directory", directory)
	check(r.t, r.Stop())
	allowed := r.scan(series.BucketOf(s.End.UnixMilli()))
	report(r.age+": open buckets and the devices' own state", allowed, "MB")
	reportAtMost(r.age+": incremental: read, of that", 100*max(toS3.read, toDirectory.read)/allowed, "%", 100)
	reportAtMost(r.age+": incremental: uploaded, of that", 100*max(toS3.uploaded, toDirectory.uploaded)/allowed, "%", 100)
	return toS3.seconds
}

func (r *backupRun) besideSends(work func()) {
	var sending errgroup.Group
	var result load.Result
	stop := make(chan struct{})
	sending.Go(func() (err error) {
		result, err = r.devices.Run(r.t.Context(), load.Traffic{Kind: load.Send, Rate: sendsPerSecond, Duration: day, Stop: stop})
		return err
	})
	timing.Sleep(r.t.Context(), 2*time.Second) // the generator's warm-up
	work()
	close(stop)
	if check(r.t, sending.Wait()); result.Failed() > 0 {
		r.t.Errorf("not all Sends were acknowledged: %s", &result)
	}
	reportAtMost("  p99 of Sends", 1000*result.Latency.P99.Seconds(), "ms", 250)
}

var writtenPattern = regexp.MustCompile(`([0-9.]+) ([kMG])B of encrypted data`)

func (r *backupRun) backUp(name, to string) (c backupCost) {
	read, reused, before, growth := r.metric(backupReadMetric), r.metric(backupReusedMetric), r.liveMiB(), 0.0
	var output string
	c.seconds, output = r.command(name, func() { growth = max(growth, r.liveMiB()-before) }, "backup", "--api", r.API(), to)
	written := writtenPattern.FindStringSubmatch(output)
	if written == nil {
		r.t.Fatalf("the command does not say how much it has written: %s", output)
	}
	number, err := strconv.ParseFloat(written[1], 64)
	check(r.t, err)
	c.read, c.uploaded = (r.metric(backupReadMetric)-read)/1e6, number*map[string]float64{"k": 1e-3, "M": 1, "G": 1e3}[written[2]]
	reportAtMost("  additional memory of the node", growth, "MiB", 256)
	report("  read", c.read, "MB")
	report("  reused without reading", (r.metric(backupReusedMetric)-reused)/1e6, "MB")
	report("  uploaded", c.uploaded, "MB")
	report("  rate of reading", c.read/c.seconds, "MB/s")
	return c
}

func (r *backupRun) restore(name, from string, megabytes float64) {
	dir := r.t.TempDir()
	seconds, _ := r.command(name, func() {}, "restore", "--data", dir, "--seal-key-file", filepath.Join(r.Data(), "seal.key"), from)
	report("  rate", megabytes/seconds, "MB/s")
	check(r.t, os.RemoveAll(dir))
}

// command runs the program with the machine's own time, which S3 requires, and calls sample repeatedly meanwhile.
func (r *backupRun) command(name string, sample func(), args ...string) (seconds float64, output string) {
	var text strings.Builder
	command := exec.CommandContext(r.t.Context(), r.program, args...)
	command.Env, command.Stdout, command.Stderr = slices.Concat(r.env, loginEnvironment()), &text, &text
	key, err := os.ReadFile(filepath.Join(r.Data(), "seal.key"))
	check(r.t, err)
	command.Env = append(command.Env, "DORMOUSE_SEAL_KEY="+string(key)) // a backup succeeds only if its key has a copy
	began, ended := time.Now(), make(chan error, 1)
	check(r.t, shiftedtest.NewControls(r.t).Start(command))
	go func() { ended <- command.Wait() }()
	for peak := int64(0); ; {
		select {
		case err := <-ended:
			if seconds = time.Since(began).Seconds(); err != nil {
				r.t.Fatalf("%s: %v: %s", name, err, &text)
			}
			report(r.age+": "+name, seconds, "s")
			reportAtMost("  memory of the command", float64(peak)/mebibyte, "MiB", 256)
			return seconds, text.String()
		case <-time.After(50 * time.Millisecond):
			now, _ := server.Meter{PID: command.Process.Pid}.PeakMemory() // the process may just have ended
			peak = max(peak, now)
			sample()
		}
	}
}

// loginEnvironment lets a command log in as the benchmark does.
func loginEnvironment() []string {
	request := http.Request{Header: http.Header{}}
	api.Authorize(&request)
	user, password, _ := request.BasicAuth()
	return []string{"DORMOUSE_USER=" + user, "DORMOUSE_PASSWORD=" + password}
}

// scan reads the store of the stopped node, and reports the rate. It returns how many MB the buckets from open on and
// the devices' own state have.
func (r *backupRun) scan(open series.Bucket) float64 {
	s, err := store.Open(store.Options{Dir: r.Data()})
	check(r.t, err)
	defer func() { check(r.t, s.Close()) }()
	const recordHeader = 4 // in a chunk, for a short record
	began, firstOpen := time.Now(), string(keyOf(0, open.Start()).Append(nil, 0))
	var all, current float64
	for _, shard := range s.Shards().All() {
		for _, class := range wire.StateClasses {
			check(r.t, s.Scan(shard, class, nil, nil, false, func(key, value []byte) bool {
				size := float64(recordHeader + len(key) + len(value))
				all += size
				switch class {
				case wire.ClassOperation, wire.ClassByDevice, wire.ClassOperationIndex, wire.ClassTimeline, wire.ClassChange, wire.ClassJournal:
				case wire.ClassMeasurement, wire.ClassChunk, wire.ClassReport:
					if string(key) >= firstOpen {
						current += size
					}
				default:
					current += size
				}
				return true
			}))
		}
	}
	report(r.age+": plain scan of the store", all/1e6/time.Since(began).Seconds(), "MB/s")
	return current / 1e6
}

// liveMiB returns the heap that was in use at the node's last garbage collection.
func (r *backupRun) liveMiB() float64 { return r.metric("go_gc_heap_live_bytes") / mebibyte }
