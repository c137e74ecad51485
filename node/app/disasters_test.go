package app_test

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// These tests play the sections of docs/disasters.md, with its commands, and check what doctor says.

// threeWithDevice starts a cluster whose first node has no --join, and registers the device "kept".
func threeWithDevice(t *testing.T) (a, b, c *mate) {
	a, b, c = newMate(t, "a"), newMate(t, "b"), newMate(t, "c")
	shareSeal(t, a, b, c)
	a.start()
	b.start(a)
	c.start(a)
	formed(t, 3, a, b, c)
	device(t, a.coap(), "kept")
	return a, b, c
}

// refuses runs a command that must fail with all the texts.
func (m *mate) refuses(command string, texts ...string) {
	m.t.Helper()
	args := strings.Fields(command)
	var out strings.Builder
	status := cli.Run(args[0], args[1:], cli.System{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: m.variable})
	for _, text := range texts {
		if status == cli.Done || !strings.Contains(out.String(), text) {
			m.t.Fatalf("dormouse %s ended with %d, and without %q: %s", command, status, text, &out)
		}
	}
}

// answers waits until a GET has a status and a text.
func (m *mate) answers(path string, status int, text string) {
	m.t.Helper()
	check(m.t, apptest.Eventually(func() error {
		<-time.After(lookEvery)
		r, err := m.api.Expect(status, http.MethodGet, path, "")
		if err == nil && !strings.Contains(string(r.Body), text) {
			err = fmt.Errorf("%s at %s lacks %q: %s", path, m.name, text, r.Body)
		}
		return err
	}))
}

func (m *mate) hasDevice() {
	m.t.Helper()
	m.answers("/inventory/managedObjects?pageSize=100", http.StatusOK, `"kept"`)
}

// wipe empties the disk of a node that does not run, and forgets its log.
func (m *mate) wipe() {
	check(m.t, os.RemoveAll(m.data))
	m.words = &words{}
}

// replace starts a node empty. As soon as it is ready, the next node must be free to stop.
func (m *mate) replace(join *mate) {
	m.t.Helper()
	m.wipe()
	m.startWith("--cluster", m.gossip(), "--node", m.name, "--join", join.gossip(), "--replace")
	m.serves()
	var layout api.Layout
	check(m.t, m.get("/cluster/shards", &layout))
	for _, g := range layout.Shards {
		if len(g.Voters) != 3 || !slices.Contains(g.Voters, m.name) {
			m.t.Fatalf("%s is ready with %+v", m.name, g)
		}
	}
	m.hasDevice()
	m.isWell()
}

// oneDown are the findings on a cluster of three that lacks a node.
const oneDown = "node_down not_asked short_of_copies"

func TestDisasterFirstNodeLosesItsDisk(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a, b, _ := threeWithDevice(t)
	backup := filepath.Join(t.TempDir(), "backup.tar")
	a.tell("backup", backup)
	a.terminate() // so gossip does not look for it

	a.wipe()
	a.startWith("--cluster", a.gossip(), "--node", "a", "--replace")
	a.gaveUp("--replace requires --cluster, and --join")
	a.start()
	a.gaveUp("belongs to a second cluster")
	a.start(b) // the right flags do not make the data right
	a.gaveUp("To continue with this data instead")
	a.diagnosed(4, "no_answer")
	mentions(t, a.diagnosed(cli.Failed, "refused_data", "--data", a.data), "belongs to a second cluster", "--replace")

	a.wipe() // a restore is no way into a cluster that works, either
	a.tell(slices.Concat([]string{"restore", backup, "--data", a.data}, a.flags)...)
	a.start()
	a.gaveUp("belongs to a second cluster")

	b.hasDevice()
	mentions(t, b.diagnosed(cli.Failed, oneDown), "Node a is down", "--join "+b.gossip()+" --replace", "8 of 8 shards and the system group have an unavailable replica on node a")
	a.replace(b)
}

// A member whose record has changed, as it does in an upgrade, must not announce that change to a second cluster.
func TestDisasterFirstNodeLosesItsDiskWhileAllAreDown(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a, b, c := threeWithDevice(t)
	for _, m := range []*mate{a, b, c} {
		m.kill()
	}
	a.wipe()
	a.start()
	a.serves()

	for _, m := range []*mate{b, c} {
		m.startWith("--cluster", m.gossip(), "--node", m.name, "--zone", m.name)
	}
	a.gaveUp("belongs to a second cluster")
	b.serves()
	c.serves()
	a.flags = append(a.flags, "--zone", a.name)
	a.replace(b)
}

func TestDisasterTwoNodesOfOneName(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a, b, c := threeWithDevice(t)
	double := newMate(t, "c", c.flags...)
	double.start(a)
	mentions(t, b.diagnosed(cli.Failed, "doubled_name"), "Stop the node at "+double.gossip())
	double.answers("/readyz", http.StatusServiceUnavailable, "belongs to node") // it has met the others
	mentions(t, double.diagnosed(cli.Failed, "not_ready not_asked"), "belongs to node")

	var old api.Node // it loses its disk, and the other one is to take its place
	check(t, a.get("/cluster/nodes/c", &old))
	c.terminate()
	check(t, apptest.Eventually(func() error {
		<-time.After(lookEvery)
		var d api.Diagnosis
		if err := a.get(api.DoctorPath, &d); err != nil || !strings.Contains(fmt.Sprint(d), "dormouse members remove "+old.ID) {
			return fmt.Errorf("%+v, %v", d, err)
		}
		return nil
	}))
	a.tell("members", "remove", old.ID)
	double.isWell()
	double.hasDevice()
}

func TestDisasterDiskSetBack(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a, b, c := threeWithDevice(t)
	snapshot := filepath.Join(t.TempDir(), "snapshot")
	c.kill()
	check(t, os.CopyFS(snapshot, os.DirFS(c.data)))
	for _, stop := range []func(){c.terminate, c.kill} { // no healthy start is refused
		c.start(a)
		formed(t, 3, a, b, c)
		stop()
	}
	c.wipe()
	check(t, os.CopyFS(c.data, os.DirFS(snapshot)))
	for range 2 { // the second start repeats the incarnation of the last good one
		c.start(a)
		c.gaveUp("Its disk was rolled back")
		c.start(a)
		c.gaveUp("To continue with this data instead")
		mentions(t, c.diagnosed(cli.Failed, "refused_data", "--data", c.data), "Its disk was rolled back")
		c.words = &words{}
		check(t, os.Remove(filepath.Join(c.data, "REFUSED")))
	}
	a.answers("/cluster/nodes/c", http.StatusOK, `"state":"down"`)
	mentions(t, a.diagnosed(cli.Failed, "outdated_data not_asked short_of_copies"), "Its disk was rolled back", "--replace")
	a.refuses("members stop b", "would lose its majority")
	c.replace(a)
}

func TestTwoStopsInARowKeepTheMajority(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	a, _, _ := threeWithDevice(t)
	a.isWell()
	a.tell("members", "stop", "b")
	a.refuses("members stop c", "Without node c")
}

func TestDisasterMajorityLost(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a, b, c := threeWithDevice(t)
	const recoverAll = "unsafe-recover all --i-accept-data-loss"
	a.refuses(recoverAll, "nothing was changed")
	b.kill()
	c.kill()
	c.startWith()
	c.gaveUp("--cluster is missing")
	const cause = "8 of 8 shards and the system group have lost their majority, because these nodes are down or unreachable: b, c."
	a.answers("/readyz", http.StatusServiceUnavailable, cause)
	a.refuses("members remove b", cause, "unsafe-recover all")
	mentions(t, a.diagnosed(cli.Failed, "no_majority node_down not_asked not_asked"), "8 of 8 shards and the system group", "nodes b and c", "dormouse "+recoverAll)
	a.diagnosed(cli.Failed, "no_majority not_asked", "--user", "management/nobody")
	a.refuses("unsafe-recover all", "--confirm lose-writes")
	a.tell(strings.Fields(recoverAll)...)
	a.hasDevice()
	mentions(t, a.diagnosed(cli.Failed, oneDown), "never start a lost node with its old data")
	a.tell("members", "remove", "b")
	a.tell("members", "remove", "c")
	for _, m := range []*mate{b, c} {
		m.wipe()
		m.start(a)
	}
	formed(t, 3, a, b, c)
	c.hasDevice()
	c.isWell()
}

// The two nodes that are left of three both keep their votes, so every acknowledged write stays on two disks.
func TestTwoOfThreeNodesKeepTheirVotes(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	stays, lost, drained := threeWithDevice(t)
	stays.tell("drain", drained.name, "--wait", "--confirm", "lose-redundancy")
	stays.tell("members", "remove", drained.name)
	drained.terminate()
	formed(t, 2, stays, lost)
	stays.settled()
	lost.terminate()
	stays.answers("/cluster/nodes/"+lost.name, http.StatusOK, `"state":"down"`)
	stays.refuses("members remove "+lost.name, "lost their majority")
	stays.tell("unsafe-recover", "all", "--i-accept-data-loss")
	stays.hasDevice()
	stays.tell("members", "remove", lost.name)
	stays.isWell()
}

// A single node gets a damaged table, loses its log, then its disk. The backup survives that, and brings all back.
func TestDisasterSingleNode(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	m := newMate(t, "single")
	shareSeal(t, m)
	m.startWith()
	m.serves()
	device(t, m.coap(), "kept")
	backup := filepath.Join(t.TempDir(), "backup.tar")
	m.tell("backup", backup)
	m.terminate()
	m.startWith() // it writes the log into a table
	m.serves()
	m.diagnosed(4, "in_use", "--data", m.data)
	m.terminate()

	table := must[[]string](t)(filepath.Glob(filepath.Join(m.data, "*.sst")))[0]
	whole := must[[]byte](t)(os.ReadFile(table))
	check(t, os.WriteFile(table, bytes.Repeat([]byte{'x'}, len(whole)), 0o600))
	m.startWith()
	m.gaveUp("the data is damaged")
	mentions(t, m.diagnosed(cli.Failed, "damaged_data", "--data", m.data), "dormouse restore")
	check(t, os.WriteFile(table, whole, 0o600))
	m.startWith()
	m.hasDevice()
	m.terminate()

	for _, log := range must[[]string](t)(filepath.Glob(filepath.Join(m.data, "*.log"))) {
		check(t, os.Remove(log))
	}
	m.startWith()
	m.gaveUp("acknowledged writes are missing")
	mentions(t, m.diagnosed(cli.Failed, "damaged_data", "--data", m.data), "writes are missing", "dormouse salvage")

	m.wipe()
	m.diagnosed(4, "no_data", "--data", m.data)
	m.startWith()
	m.serves()
	m.refuses("backup "+backup, "the file is a backup of cluster")
	mentions(t, m.isWell(), "No backup has been made yet") // a refused backup does not count
	m.terminate()

	m.wipe()
	m.tell(slices.Concat([]string{"restore", backup, "--data", m.data}, m.flags)...)
	m.startWith()
	m.hasDevice()
	mentions(t, m.isWell(), "The last backup was saved on")
}

// A node that was set back cannot replace a newer backup. One that loses its files and its key
// while it runs takes no writes, and its backup brings all back.
func TestDisasterOlderDataAndDeletedFiles(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	m, dir := newMate(t, "single"), t.TempDir()
	file, backups, snapshot := filepath.Join(dir, "b.tar"), filepath.Join(dir, "b")+"/", filepath.Join(dir, "snapshot")
	m.startWith()
	m.serves()
	m.terminate()
	check(t, exec.Command("cp", "-a", m.data, snapshot).Run())
	m.startWith()
	m.serves()
	device(t, m.coap(), "kept")
	m.tell("backup", backups, "--seal-key-file", copySealKey(t, m.data))

	m.wipe()
	mentions(t, m.diagnosed(cli.Failed, "lost_files"), "Do not stop the node")
	m.answers("/readyz", http.StatusServiceUnavailable, "was deleted")
	_, err := m.api.Expect(http.StatusServiceUnavailable, http.MethodPost, "/inventory/managedObjects", `{"name":"late"}`)
	check(t, err)
	m.tell("backup", file)
	m.kill()
	key := filepath.Join(dir, "seal.key")
	check(t, os.Rename(filepath.Join(m.data, "seal.key"), key))

	m.wipe()
	check(t, exec.Command("cp", "-a", snapshot, m.data).Run())
	m.startWith()
	m.serves()
	m.tell("backup", filepath.Join(dir, "other.tar"), "--seal-key-file", key)
	m.refuses("backup "+file, "data that this node lacks")
	m.refuses("backup --keep 1 "+backups, "data that this node lacks")
	m.terminate()

	m.wipe()
	m.tell("restore", file, "--data", m.data, "--seal-key-file", key)
	m.startWith()
	m.gaveUp("Specify the key file with --seal-key-file")
	m.startWith("--seal-key-file", key)
	m.hasDevice()
	m.tell("backup", file)
	m.tell("backup", "--keep", "1", backups)
}
