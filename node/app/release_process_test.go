package app_test

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/node/app/apptest"
	"dormouse/node/backend"
	"dormouse/node/cli"
)

// release is a program that was released.
type release struct {
	commit  string
	program string
	level   int // the highest format level that it reads
}

// chosenReleases returns the releases of .ci/releases that RELEASES selects, oldest first.
func chosenReleases(t *testing.T) (list []release) {
	if os.Getenv("UPGRADE") == "" {
		t.Skip("it builds earlier releases: make upgrade runs it")
	}
	chosen := strings.Fields(os.Getenv("RELEASES"))
	for line := range strings.Lines(string(must[[]byte](t)(os.ReadFile("../../.ci/releases")))) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		var r release
		must[int](t)(fmt.Sscan(line, &r.commit, &r.level))
		if len(chosen) == 0 || slices.Contains(chosen, r.commit) {
			list = append(list, r)
		}
	}
	return list
}

// build builds the release from the git history, and sets r.program.
func (r *release) build(t *testing.T) {
	build := exec.Command("../../.ci/build-release", r.commit)
	build.Stderr = os.Stderr
	r.program = filepath.Join(strings.TrimSpace(string(must[[]byte](t)(build.Output()))), "dormouse")
}

// forEachRelease runs a subtest with each of the chosen releases.
func forEachRelease(t *testing.T, test func(*testing.T, release)) {
	for _, r := range chosenReleases(t) {
		t.Run(r.commit, func(t *testing.T) {
			r.build(t)
			t.Parallel() // the clusters spend most of their time waiting for elections
			test(t, r)
		})
	}
}

// laterFlags are for all programs but the first release, which does not know them.
var laterFlags = []string{"--firmware-http", "127.0.0.1:0", "--firmware-https", "off", "--read-after-register", "off", "--decoder-targets", "127.0.0.1"}

// currentFlags are for the programs that have data out.
var currentFlags = slices.Concat(laterFlags, []string{"--outbound-targets", "127.0.0.1"})

// flags are those that a node of the release gets.
func (r release) flags() []string {
	switch format.Level(r.level) {
	case format.First:
		return nil
	case format.Second:
		return laterFlags
	}
	return currentFlags
}

// levels is the range of format levels that the release reads, as messages word it.
func (r release) levels() string {
	return format.Range{Oldest: format.First, Newest: format.Level(r.level)}.String()
}

// TestUpgradeFromRelease is a cluster of each release, with data of every kind, that gets
// this program node by node and under load. Any node can go back until the upgrade is
// finalized. All data read the same at each step, and from a backup of the old level.
func TestUpgradeFromRelease(t *testing.T) { forEachRelease(t, upgradeFrom) }

func upgradeFrom(t *testing.T, r release) {
	one, two, three := newMate(t, "one"), newMate(t, "two"), newMate(t, "three")
	all, key := []*mate{one, two, three}, keyFile(t, 7)
	install := func(m *mate, program string, flags ...string) {
		m.binary, m.flags = program, append([]string{"--seal-key-file", key, "--public-host", "127.0.0.1"}, flags...)
	}
	// A cluster that the first release founded must wait for the command even so.
	after := "1s"
	if r.level > int(format.First) {
		after = "never"
	}
	upgrade := func(m *mate) {
		install(m, os.Args[0], slices.Concat(currentFlags, []string{"--finalize-after", after})...)
		m.become(m.binary, all...)
	}
	for _, m := range all {
		install(m, r.program, r.flags()...)
	}
	one.bootstrap = standing(t)[0]
	one.start()
	two.start(one)
	three.start(one, two)
	formed(t, 3, all...)
	one.settled()

	data := storeEveryKind(t, one, r.level)
	createTenant(t, one, "mixed") // before the load begins, because hashing its password takes time
	var left *leftBehind
	if r.level == int(format.Second) { // the only release that leaves histories behind
		left = leaveBehind(t, all...)
	}
	if r.level >= int(format.Seventh) { // such a release adds the failed logins to the audit log after a delay
		check(t, apptest.Eventually(func() error {
			if !bytes.Contains(tenantAt(t, one, "acme").do(http.MethodGet, "/audit/auditRecords", ""), []byte("login.locked")) {
				return errors.New("the failed logins are not in the audit log yet")
			}
			return nil
		}))
	}
	three.terminate()
	three.holdsEveryClass(r.level)
	three.start()
	formed(t, 3, all...)
	data.record(one)
	backups := t.TempDir()
	if r.level > int(format.First) {
		backup := exec.Command(r.program, "backup", backups)
		backup.Env = []string{cli.APIVariable + "=" + one.api.Base, cli.PasswordVariable + "=" + one.api.Password}
		if words, err := backup.CombinedOutput(); err != nil {
			t.Fatalf("the backup of the release: %v: %s", err, words)
		}
	}

	h := newHerd(t, 2, all...)
	h.graze()
	h.progress("the release")
	var mixedChecks []func()
	for _, m := range all {
		upgrade(m)
		h.progress(m.name + " has this program")
		data.compare(m.name+" has this program", one, three)
		if m == one {
			mixedChecks = defineWhileMixed(t, format.Level(r.level), one, three)
		}
	}
	one.format(backend.Format{Level: r.level, Next: levelNow})
	one.says("the upgrade is not finished")
	if r.level == int(format.First) { // that release makes no backups
		one.tell("backup", backups)
	}
	if left != nil {
		t.Run("left behind, before finalizing", func(t *testing.T) { left.checkLists(t, two); left.checkTenantIsEmpty(t, two, "gone1") })
	}

	install(two, r.program, r.flags()...)
	two.become(two.binary, all...)
	h.progress("the second one went back")
	data.compare("the second one went back", two)
	const unfinished = "WARNING: An upgrade " // "is not finished", or "has not been finalized" until the node has reported its release
	if r.level < int(format.Third) {          // those releases have neither doctor nor campaigns
		for _, m := range []*mate{one, two} {
			m.refuses("doctor", "NOT CHECKED", unfinished)
		}
		one.refuses("campaigns create --firmware meter --version 2.0 --filter *", "cannot run campaigns until its upgrade is finalized")
	} else {
		one.refuses("doctor", unfinished)
	}
	if r.level < int(format.Sixth) {
		one.refuses("retention add OPERATION 400", "store a retention rule for operations")
	}
	refusal := must[apptest.Reply](t)(one.api.Expect(http.StatusConflict, http.MethodPost, "/cluster/format/finalize", ""))
	if !strings.Contains(string(refusal.Body), "the release on node two reads format "+r.levels()) {
		t.Errorf("finalize: %s", refusal.Body)
	}
	upgrade(two)
	for _, m := range all {
		m.format(backend.Format{Level: r.level, Next: levelNow})
	}
	three.tell("members", "finalize")
	for _, m := range all {
		m.format(backend.Format{Level: levelNow})
	}
	h.progress("the upgrade is finalized")
	data.compare("the upgrade is finalized", all...)
	one.tell("scrub") // no release has left anything that differs between replicas
	for _, check := range mixedChecks {
		check()
	}

	install(two, r.program, r.flags()...)
	two.terminate()
	two.start()
	reads := "and this program reads"
	if r.level >= int(format.Fifth) {
		reads = "but this release reads only format"
	}
	two.gaveUp(fmt.Sprintf("the cluster writes format level %d, %s %s", levelNow, reads, r.levels()))
	h.serving(one, three)
	h.stop()
	h.verify(one)
	h.verify(three)
	h.once()
	if r.level > int(format.First) {
		h.verifyMeasurements(three)
	}

	restored := newMate(t, "restored")
	install(restored, os.Args[0], laterFlags...)
	// Without the flags, the restore would fail the queued software update and end the token, and the data would differ on purpose.
	restored.tell("restore", backups, "--data", restored.data, "--seal-key-file", key, "--rerun-operations", "--keep-tokens")
	data.ignored = append(data.ignored, "c8y_Connection") // a restore does not trust the addresses of unencrypted devices
	restored.startWith()
	restored.serves()
	data.compare("the backup is restored", restored)
	restored.tell("members", "finalize")
	restored.format(backend.Format{Level: levelNow})
	data.compare("the restored data are finalized", restored)
	if r.level < int(format.Sixth) {
		restored.answers(backend.DoctorPath, http.StatusOK, "dormouse retention add OPERATION 400")
	}
	if left != nil {
		t.Run("left behind, in the backup", func(t *testing.T) { left.checkLists(t, restored) })
	}
	restored.terminate()

	data.resume()
	if left != nil {
		t.Run("left behind, after finalizing", func(t *testing.T) {
			left.checkLists(t, three)
			left.checkTenantIsEmpty(t, three, "gone2")
			left.clearAndDelete(t, three)
		})
	}
}

// verifyMeasurements checks that each acknowledged Send became a measurement of its device.
func (h *herd) verifyMeasurements(m *mate) {
	for _, s := range h.all {
		got := slices.Compact(caller{h.t, m.api}.temperatures("&source=" + s.object.String()))
		if len(got) != int(s.last) || got[len(got)-1] != s.last {
			h.t.Errorf("%s sent 1 to %v, and has the measurements %v", s.name, s.last, got)
		}
	}
}

// awaitStatus repeats a request, with pauses, until it gets a status.
func awaitStatus(t testing.TB, api *apptest.API, status int, method, path, body string) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		<-time.After(lookEvery)
		_, err := api.Expect(status, method, path, body)
		return err
	}))
}
