package releases

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/shiftedtest"
	"dormouse/internal/testkit/suite"
)

// listedArchives returns the name of the archive of each release in .ci/releases.
func listedArchives(t *testing.T) (archives []string) {
	module := must[[]byte](t)(exec.Command("go", "env", "GOMOD").Output())
	list := must[[]byte](t)(os.ReadFile(filepath.Join(filepath.Dir(string(module)), ".ci", "releases")))
	for line := range strings.Lines(string(list)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		var commit string
		var level int
		must[int](t)(fmt.Sscan(line, &commit, &level))
		archives = append(archives, archiveOf(commit, level))
	}
	return archives
}

func TestEveryReleaseHasAFixture(t *testing.T) {
	want := append(listedArchives(t), unfinalizedArchive)
	slices.Sort(want)
	got := must[[]string](t)(filepath.Glob("testdata/*"))
	if !slices.Equal(got, want) {
		t.Errorf("the fixtures are %q, but the releases need %q: make fixture writes that of the last release", got, want)
	}
}

// programVariable passes today's program to the tests that run again in a namespace. Set it to the result of
// shiftedtest.Build to save that build.
const programVariable = "RELEASETEST_PROGRAM"

// fixture is an unpacked archive, with today's program.
type fixture struct {
	folder  string
	clock   *shiftedtest.Controls
	program program
}

// TestFixtures opens the fixtures of all releases with today's program.
func TestFixtures(t *testing.T) {
	suite.Integration(t)
	if os.Getenv(programVariable) == "" {
		t.Setenv(programVariable, shiftedtest.Build(t))
	}
	scenarios := []struct {
		name     string
		archives string // a pattern
		run      func(*testing.T, fixture)
	}{
		{"cluster", "*", openKilledCluster},
		{"single", "*", openSingleNode},
		{"backup", "level*", restoreBackup},
		{"recover", "level*", recoverFromBackup},
		{"days", "level[^1-7]*", openDaysLater},
		{"days", "unfinalized-*", openDaysLater},
		{"later", "level*", openTenYearsLater},
		{"killed", "level1-*", killSingleNodeWhileItStarts}, // the oldest and the newest data that is migrated
		{"killed", "unfinalized-*", killSingleNodeWhileItStarts},
	}
	for _, scenario := range scenarios {
		for _, archive := range must[[]string](t)(filepath.Glob("testdata/" + scenario.archives)) {
			t.Run(scenario.name+"-"+strings.TrimSuffix(filepath.Base(archive), ".tar.zst"), func(t *testing.T) {
				t.Parallel()
				if !isolated(t) {
					return
				}
				clock := shiftedtest.NewControls(t)
				scenario.run(t, fixture{unpack(t, archive), clock, program{path: os.Getenv(programVariable), start: clock.Start, now: clock.Now}})
			})
		}
	}
}

// load returns the description of a part of the fixture, and sets the clock to a minute after it was recorded.
func (f fixture) load(t *testing.T, part string) *Data {
	d := loadData(t, f.folder, part)
	f.clock.SetTime(d.Time.Add(time.Minute))
	return d
}

// openSingleNode starts today's program on the directory of a single node.
func openSingleNode(t *testing.T, f fixture) {
	useNode(t, newSingle(t, f.program, f.folder), f.load(t, "single"))
}

// restoreBackup restores the backup of a cluster as a single node.
func restoreBackup(t *testing.T, f fixture) {
	d := f.load(t, "backup")
	d.Restored = true
	n := newNode(t, f.program, f.folder, "restored", 7000, "--data", "restored", "--seal-key-file", sealKeyFile)
	// Without the last two flags, the restore would fail the queued software update and revoke the token on purpose.
	n.run("restore", "backup", "--data", "restored", "--seal-key-file", sealKeyFile, "--rerun-operations", "--keep-tokens")
	useNode(t, n, d)
}

// useNode checks that a node has all data after its first start and after a restart, that it keeps a new write, and
// that the release's work continues once the upgrade is finalized.
func useNode(t *testing.T, n *node, d *Data) {
	services := Serve(t, n.site())
	n.start()
	n.awaitReady()
	n.awaitLevel(levelAfterOpening(d))
	d.Compare(t, "after the first start", n.api)
	expectUsedKeyIsWithheld(n, d)

	management := caller{t, n.api}
	written := platform.ObjectsPath + "/" + management.post(platform.ObjectsPath, `{"name":"written today"}`)
	n.stop()
	n.start()
	n.awaitReady()
	management.await(written, "written today")
	d.Compare(t, "after a restart", n.api)
	if group := d.Notes["rule's group"]; group != "" { // the rule could not follow the rename yet
		administratorOf(t, n.api, "acme").expectStatus(http.StatusConflict, http.MethodPut, platform.ObjectsPath+"/"+group, `{"name":"Docks"}`)
	}

	management.awaitStatus(http.StatusOK, http.MethodPost, "/cluster/format/finalize")
	n.awaitLevel(int(format.Program().Newest))
	d.Compare(t, "after finalizing", n.api)
	d.Resume(t, n.site(), services)
}

// openKilledCluster starts today's program on the directories of a cluster whose nodes were all killed. An older
// cluster opens only with --migrate, which can be interrupted.
func openKilledCluster(t *testing.T, f fixture) {
	d, c := f.load(t, "cluster"), newCluster(t, f.program, f.folder)
	services := Serve(t, c[0].site())
	var flags []string
	if d.Level < levelAfterOpening(d) {
		for _, n := range c {
			expectRefusal(t, n)
		}
		killMigratingMember(c[0])
		flags = []string{"--migrate"}
	}
	c.start(flags...)
	c[2].stop()
	c[2].start() // one start with --migrate is enough
	c.awaitLeaders()
	for _, n := range c {
		n.awaitLevel(levelAfterOpening(d))
		d.Compare(t, "at node "+n.name, n.api)
	}
	expectUsedKeyIsWithheld(c[0], d)
	caller{t, c[0].api}.awaitStatus(http.StatusOK, http.MethodPost, "/cluster/format/finalize")
	c[0].awaitLevel(int(format.Program().Newest))
	c[0].run("scrub") // it fails if the replicas differ
	d.Resume(t, c[0].site(), services)
}

// openDaysLater starts a single node after the stored schedule has become due. By then, a key that the release has sent
// for another server also counts as used.
func openDaysLater(t *testing.T, f fixture) {
	d, n := f.load(t, "single"), newSingle(t, f.program, f.folder)
	f.clock.SetTime(d.Time.Add(scheduleDueAfter + time.Hour))
	n.start()
	n.awaitReady()
	n.awaitLevel(levelAfterOpening(d))
	expectPlainBootstrap(n, keyUsed, coap.Forbidden)
	expectPlainBootstrap(n, keySentElsewhere, coap.Forbidden)
	expectPlainBootstrap(n, keyUnused, coap.Changed)
	if !slices.Contains(d.Features, "schedule") {
		return
	}
	water := administratorOf(t, n.api, waterUtility)
	n.await(func() error {
		runs := water.runs()
		if len(runs) != 3 || runs[0].Due.IsZero() || runs[0].Outcome != "started" {
			return fmt.Errorf("the schedule has not started a third run by itself: %+v", runs)
		}
		return nil
	})
}

// openTenYearsLater starts a single node after ten years. Data with a long retention period must still be there.
func openTenYearsLater(t *testing.T, f fixture) {
	d, n := f.load(t, "single"), newSingle(t, f.program, f.folder)
	f.clock.SetTime(d.Time.AddDate(10, 0, 0))
	n.start()
	n.awaitReady()
	n.run("clock", "confirm", f.clock.Now().UTC().Format(time.DateOnly))

	// A cluster that was founded below level 6 keeps its operations for ever, and the others delete them after 400 days.
	var defaults struct{ OperationMaximumAge int }
	check(t, n.get("/retention/defaults", &defaults))
	operationsExpire := d.Level >= 6
	if (defaults.OperationMaximumAge > 0) != operationsExpire {
		t.Errorf("at format level %d, operations are kept for %d days by default", d.Level, defaults.OperationMaximumAge)
	}
	d.Responses = slices.DeleteFunc(d.Responses, func(r Response) bool {
		return !r.Lasting || operationsExpire && strings.HasPrefix(r.Path, platform.OperationsPath)
	})
	d.Compare(t, "ten years later", n.api)
}
