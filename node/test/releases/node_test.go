package releases

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"dormouse/bench/chaos/lab/labtest"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

// isolated reports whether the test runs in a network namespace of its own. If it does not, isolated has run the test
// again in such a namespace, and the caller must return.
func isolated(t *testing.T) bool {
	if !labtest.Within(t) {
		return false
	}
	output, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput()
	if err != nil {
		t.Fatalf("cannot bring up the loopback interface: %v: %s", err, output)
	}
	return true
}

// program is a dormouse program, with the way to start it.
type program struct {
	path  string
	level int                   // the highest format level that it reads; 0 for today's program
	start func(*exec.Cmd) error // sets the clock of today's program
	now   func() time.Time      // the time on that clock
}

// node is a node whose data and addresses stay the same from one process to the next. It runs in the folder of a
// fixture and gets only relative paths, so that no path of the machine gets into its data.
type node struct {
	t       *testing.T
	program program
	folder  string
	name    string
	port    uint16   // the first of its ten ports
	flags   []string // in addition to those that all nodes have
	api     *apptest.API

	process *exec.Cmd
	log     *syncBuffer
	ended   chan struct{} // closed when the process has ended
	status  error         // of the process, once it has ended
}

const sealKeyFile = "cluster/seal.key"

func newNode(t *testing.T, p program, folder, name string, port uint16, flags ...string) *node {
	n := &node{t: t, program: p, folder: folder, name: name, port: port, flags: flags}
	n.api = apptest.NewAPI(n.address(3).String())
	t.Cleanup(func() {
		n.kill()
		if t.Failed() {
			t.Logf("the log of %s:\n%s", name, n.log)
		}
	})
	return n
}

// newSingle returns the single node of a fixture. It keeps its seal key in its data directory, as it does by default.
func newSingle(t *testing.T, p program, folder string) *node {
	return newNode(t, p, folder, "single", 7000, "--data", "single")
}

// cluster is the cluster of a fixture.
type cluster []*node

func newCluster(t *testing.T, p program, folder string) (c cluster) {
	for i, name := range []string{"one", "two", "three"} {
		n := newNode(t, p, folder, name, uint16(7000+10*i), "--data", filepath.Join("cluster", name), "--seal-key-file", sealKeyFile)
		n.flags = append(n.flags, "--cluster", n.address(0).String())
		for _, earlier := range c {
			n.flags = append(n.flags, "--join", earlier.address(0).String())
		}
		c = append(c, n)
	}
	return c
}

func (n *node) address(i uint16) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), n.port+i)
}

func (n *node) site() Site {
	archive := "cluster-archive" // a node that was restored from the cluster's backup continues the cluster's archive
	if n.name == "single" {
		archive = "single-archive"
	}
	return Site{
		API: n.api, CoAP: n.address(4), DTLS: n.address(5), Bootstrap: n.address(6), Services: n.address(8), Device: n.address(9), Now: n.program.now,
		ArchiveFolder: filepath.Join(n.folder, archive),
		Archive:       func(flags ...string) { n.run(append([]string{"archive", archive}, flags...)...) },
	}
}

// start starts a process, and does not wait for it.
func (n *node) start(flags ...string) {
	args := []string{
		"--node", n.name, "--shards", "4", "--http", n.address(3).String(), "--admin-password", apptest.AdminPassword, "--public-host", "127.0.0.1",
		"--coap", n.address(4).String(), "--coaps", n.address(5).String(), "--bootstrap-coap", n.address(6).String(), "--bootstrap-coaps", "off",
		"--low-space", "2", "--full-space", "1", "--cache", "8MiB",
	}
	if n.program.level != 1 {
		args = append(args, "--firmware-http", n.address(7).String(), "--firmware-https", "off", "--read-after-register", "off",
			"--decoder-targets", "127.0.0.1", "--finalize-after", "never")
	}
	if n.program.level != 1 && n.program.level != 2 {
		args = append(args, "--outbound-targets", "127.0.0.1")
	}
	n.log, n.ended = new(syncBuffer), make(chan struct{})
	process := n.command(slices.Concat(args, n.flags, flags)...)
	process.Stderr = n.log
	check(n.t, n.program.start(process))
	n.process = process
	go func() {
		n.status = process.Wait()
		close(n.ended)
	}()
}

func (n *node) command(args ...string) *exec.Cmd {
	c := exec.Command(n.program.path, args...)
	c.Dir, c.Env = n.folder, []string{"TMPDIR=" + os.TempDir()}
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return c
}

// run runs a command of the node's program, which must succeed.
func (n *node) run(args ...string) {
	n.t.Helper()
	var output bytes.Buffer
	c := n.command(args...)
	c.Env = append(c.Env, "DORMOUSE_API="+n.api.Base, "DORMOUSE_PASSWORD="+n.api.Password)
	c.Stdout, c.Stderr = &output, &output
	check(n.t, n.program.start(c))
	err := c.Wait()
	if err != nil {
		n.t.Fatalf("dormouse %q: %v: %s", args, err, &output)
	}
}

// kill ends the process with SIGKILL, if it is running.
func (n *node) kill() {
	if n.process != nil {
		_ = n.process.Process.Kill() // it may have ended
		<-n.ended
	}
}

// stop ends the process with SIGTERM, and expects it to succeed.
func (n *node) stop() {
	n.t.Helper()
	check(n.t, n.process.Process.Signal(syscall.SIGTERM))
	<-n.ended
	check(n.t, n.status)
}

func (n *node) hasEnded() bool {
	select {
	case <-n.ended:
		return true
	default:
		return false
	}
}

// await waits until a condition holds, and fails at once if the process ends.
func (n *node) await(condition func() error) {
	n.t.Helper()
	check(n.t, apptest.Eventually(func() error {
		if n.hasEnded() {
			n.t.Fatalf("%s has ended: %v", n.name, n.status)
		}
		return condition()
	}))
}

func (n *node) awaitReady() {
	n.t.Helper()
	n.await(func() error {
		_, err := n.api.Expect(http.StatusOK, http.MethodGet, "/readyz", "")
		return err
	})
}

func (n *node) get(path string, result any) error {
	r, err := n.api.Expect(http.StatusOK, http.MethodGet, path, "")
	if err != nil {
		return err
	}
	return json.Unmarshal(r.Body, result)
}

// awaitLevel waits until the node reports that a format level is in force.
func (n *node) awaitLevel(level int) {
	n.t.Helper()
	n.await(func() error {
		var f api.Format
		err := n.get("/cluster/format", &f)
		if err == nil && f.Level != level {
			err = fmt.Errorf("%s is at format level %d, not %d", n.name, f.Level, level)
		}
		return err
	})
}

// start starts all nodes, and waits for their leaders.
func (c cluster) start(flags ...string) {
	for _, n := range c {
		n.start(flags...)
	}
	c.awaitLeaders()
}

// awaitLeaders waits until each node is ready, and sees three voters and the planned leader in every shard.
func (c cluster) awaitLeaders() {
	for _, n := range c {
		n.awaitReady()
		n.await(func() error {
			var groups struct{ Shards []api.ShardGroup }
			err := n.get("/cluster/shards", &groups)
			for _, g := range groups.Shards {
				if len(g.Voters) != len(c) || g.Leader == "" || g.Shard != "system" && g.Leader != g.Wanted[0] {
					return fmt.Errorf("%s sees %+v", n.name, g)
				}
			}
			return err
		})
	}
}

// stop stops all nodes at the same time.
func (c cluster) stop() {
	for _, n := range c {
		check(n.t, n.process.Process.Signal(syscall.SIGTERM))
	}
	for _, n := range c {
		<-n.ended
		check(n.t, n.status)
	}
}

// kill kills all nodes at the same time.
func (c cluster) kill() {
	for _, n := range c {
		check(n.t, n.process.Process.Kill())
	}
	for _, n := range c {
		<-n.ended
	}
}

// syncBuffer collects the log of a process.
type syncBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
