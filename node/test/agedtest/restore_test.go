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
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/server"
	"dormouse/internal/testkit/shiftedtest"
	"dormouse/internal/util/ports/portstest"
	"dormouse/persistence/archive"
)

const (
	restoreSessions     = 500
	restoreTransferRate = 256 // MiB per second
)

// restoreDrill is a backup of a cluster that has been lost.
type restoreDrill struct {
	*stores
	lost        *cluster
	backup, key string
	bytes       int64 // of the backup's records
}

// BenchmarkRestore backs up six nodes with the aged store, and restores the backup onto one node, six and five.
func BenchmarkRestore(b *testing.B) {
	program := shiftedtest.Build(b)
	*devicesFlag = cmp.Or(*devicesFlag, *megabytesFlag*1e6/agedBytesPerDevice)
	d := newRestoreDrill(b, program, openStores(b, program))
	want := d.restoreOnto(1)
	for _, size := range []int{6, 5} {
		differing := 0.0
		for path, got := range d.restoreOnto(size) {
			if got != want[path] {
				differing++
				b.Errorf("on %d nodes, %s has %s", size, path, firstDifference(got, want[path]))
			}
		}
		reportAtMost(fmt.Sprintf("onto %d: responses that differ, of %d", size, len(want)), differing, "", 0)
	}
}

func firstDifference(got, want string) string {
	i := 0
	for i < min(len(got), len(want)) && got[i] == want[i] {
		i++
	}
	i = max(0, i-300)
	return fmt.Sprintf("\n%.600s\ninstead of\n%.600s", got[i:], want[i:])
}

func newRestoreDrill(t testing.TB, program string, s *stores) *restoreDrill {
	c := newCluster(t, program, s.dir, s.Built.Add(downtime))
	c.setTransferRate(restoreTransferRate)
	copyStore(t, filepath.Join(s.dir, agedDir), c.dataDir(0))
	for range 6 {
		c.addNode()
	}
	c.awaitPlacement("n0 n1 n2 n3 n4 n5", func() {})
	first := c.nodes[0]
	first.prefix = "secure-"
	first.join(restoreSessions, true)
	first.round()
	d := &restoreDrill{stores: s, lost: c, backup: filepath.Join(c.dir, "backups") + "/", key: filepath.Join(s.dir, agedDir, "seal.key")}
	d.run(func(int) {}, "backup", d.backup, "--api", first.API())
	first.round()
	c.destroy()
	backup, err := archive.Open(d.backup)
	check(t, err)
	defer backup.Close()
	_, d.bytes = backup.Totals()
	report("records in the backup", float64(d.bytes)/1e6, "MB")
	return d
}

// destroy kills all nodes, and deletes their data.
func (c *cluster) destroy() {
	for _, n := range c.nodes {
		check(c.t, n.Kill())
		check(c.t, os.RemoveAll(n.Data()))
	}
}

// run runs a command of the program, and calls sample with its process ID until it has ended.
func (d *restoreDrill) run(sample func(pid int), args ...string) {
	var output strings.Builder
	command, ended := exec.Command(d.lost.program, args...), make(chan error, 1)
	login := &http.Request{Header: http.Header{}}
	api.Authorize(login)
	_, password, _ := login.BasicAuth()
	command.Env, command.Stdout, command.Stderr = append(os.Environ(), "DORMOUSE_PASSWORD="+password), &output, &output
	check(d.lost.t, d.lost.controls.Start(command))
	go func() { ended <- command.Wait() }()
	for tick := time.Tick(50 * time.Millisecond); ; {
		select {
		case <-tick:
			sample(command.Process.Pid)
		case err := <-ended:
			if err != nil {
				d.lost.t.Fatalf("%v: %v\n%s", command, err, &output)
			}
			return
		}
	}
}

// restoreOnto restores the backup onto new nodes, reports what that costs, and returns their responses by path.
func (d *restoreDrill) restoreOnto(size int) map[string]string {
	t, name := d.lost.t, fmt.Sprintf("onto %d: ", size)
	c := newCluster(t, d.lost.program, d.dir, d.lost.controls.Now())
	c.setTransferRate(restoreTransferRate)
	defer c.destroy()
	disk, peakDisk := make([]float64, size), make([]float64, size)
	sampleDisk := func(i int) {
		used, err := server.Meter{Data: c.dataDir(i)}.Disk()
		check(t, err)
		disk[i], peakDisk[i] = float64(used), max(peakDisk[i], float64(used))
	}

	began, commandMemory := time.Now(), int64(0)
	for i := range size {
		args := []string{"restore", d.backup, "--data", c.dataDir(i), "--seal-key-file", d.key}
		if size > 1 {
			args = append(args, fmt.Sprintf("--part=%d/%d", i+1, size))
		}
		d.run(func(pid int) {
			peak, _ := server.Meter{PID: pid}.PeakMemory() // the command may have just ended
			commandMemory = max(commandMemory, peak)
			sampleDisk(i)
		}, args...)
	}
	report(name+"rate of one command", float64(d.bytes)/1e6/time.Since(began).Seconds(), "MB/s")
	reportAtMost(name+"peak memory of a command", float64(commandMemory)/mebibyte, "MiB", 256)

	began = time.Now()
	names := d.startNodes(c, size)
	report(name+"from the start until all nodes serve", time.Since(began).Seconds(), "s")
	memory, growth := make([]float64, size), 0.0
	c.awaitPlacement(names, func() {
		for i, n := range c.nodes {
			sampleDisk(i)
			memory[i] = cmp.Or(memory[i], n.residentMiB())
			growth = max(growth, n.residentMiB()-memory[i])
		}
	})
	report(name+"from the start until all replicas exist", time.Since(began).Seconds(), "s")
	reportAtMost(name+"largest additional memory of a node", growth, "MiB", 256)
	answers := d.answersOf(c.nodes[size-1])
	d.lost.nodes[0].round() // fails unless all sessions continue
	report(name+"devices that continue without a handshake", restoreSessions, "")
	for i := range size {
		sampleDisk(i)
		reportAtMost(fmt.Sprintf("%speak disk use of n%d, relative to its final %.0f MB", name, i, disk[i]/1e6), peakDisk[i]/disk[i], "", 1.3)
	}
	return answers
}

// startNodes starts all nodes together, because none serves without the others, and returns their names. The first
// node also listens where the devices had their server.
func (d *restoreDrill) startNodes(c *cluster, size int) (names string) {
	var starting sync.WaitGroup
	c.nodes = make([]*node, size)
	role := []string{"--coaps", d.lost.nodes[0].CoAPS().String()}
	for i := range size {
		name, address := fmt.Sprint("n", i), portstest.Reserve(c.t).Address(0).String()
		flags := slices.Concat(c.flags, role, []string{"--seal-key-file", d.key, "--node", name, "--cluster", address})
		starting.Go(func() { c.nodes[i] = startNodeWith(c.t, c.controls, c.program, c.dataDir(i), flags) })
		if names += " " + name; i == 0 {
			role = []string{"--join", address}
		}
	}
	if starting.Wait(); slices.Contains(c.nodes, nil) {
		c.nodes = nil
		c.t.FailNow()
	}
	return names
}

// expiry matches the end of a registration, which depends on how long the cluster was down.
var expiry = regexp.MustCompile(`"expires":"[^"]*"`)

// answersOf returns the first 2000 items of several lists that cover all shards and all ages of data.
func (d *restoreDrill) answersOf(n *node) map[string]string {
	paths := []string{
		"/inventory/managedObjects?withTotalPages=true", "/devicecontrol/operations?status=PENDING", "/devicecontrol/operations?status=FAILED",
		"/alarm/alarms?status=ACTIVE",
	}
	for _, age := range []time.Duration{day, 30 * day, 200 * day, 350 * day} {
		from := d.End.Add(-age)
		for _, list := range []string{"/measurement/measurements", "/event/events", "/alarm/alarms"} {
			paths = append(paths, fmt.Sprintf("%s?dateFrom=%s&dateTo=%s", list, from.Format(time.RFC3339), from.Add(time.Hour).Format(time.RFC3339)))
		}
	}
	answers := map[string]string{}
	for _, path := range paths {
		body, err := api.Call(n.t.Context(), http.MethodGet, n.API()+path+"&pageSize=2000", nil)
		check(n.t, err)
		answers[path] = expiry.ReplaceAllString(strings.ReplaceAll(string(body), n.API(), ""), "")
	}
	return answers
}
