package app_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/test/releases"
)

// release is a program that was released.
type release struct {
	program string
	level   int // the highest format level that it reads
}

// lastRelease builds the last release of .ci/releases from the git history. A rolling upgrade works only from that one.
func lastRelease(t *testing.T) (r release) {
	if os.Getenv("UPGRADE") == "" {
		t.Skip("it builds the last release: make upgrade runs it")
	}
	lines := slices.Collect(strings.Lines(string(must[[]byte](t)(os.ReadFile("../../.ci/releases")))))
	var commit string
	must[int](t)(fmt.Sscan(lines[len(lines)-1], &commit, &r.level))
	build := exec.Command("../../.ci/build-release", commit)
	build.Stderr = os.Stderr
	r.program = filepath.Join(strings.TrimSpace(string(must[[]byte](t)(build.Output()))), "dormouse")
	t.Parallel() // the clusters spend most of their time waiting for elections
	return r
}

// releaseFlags are for the nodes of both programs.
var releaseFlags = []string{
	"--firmware-http", "127.0.0.1:0", "--firmware-https", "off", "--read-after-register", "off", "--decoder-targets", "127.0.0.1", "--outbound-targets", "127.0.0.1",
}

// levels is the range of format levels that the release reads, as messages word it.
func (r release) levels() string {
	return format.Range{Oldest: 1, Newest: format.Level(r.level)}.String()
}

// runOwnProgram is like tell, but runs the command with the program that the node currently has.
func (m *mate) runOwnProgram(args ...string) {
	m.t.Helper()
	if m.binary == os.Args[0] {
		m.tell(args...)
		return
	}
	command := exec.Command(m.binary, args...)
	for _, name := range []string{cli.APIVariable, cli.UserVariable, cli.PasswordVariable} {
		command.Env = append(command.Env, name+"="+m.variable(name))
	}
	output, err := command.CombinedOutput()
	if err != nil {
		m.t.Fatalf("dormouse %s: %v: %s", strings.Join(args, " "), err, output)
	}
}

// TestUpgradeFromRelease is a cluster of the last release, with data of every kind, that gets
// this program node by node and under load. Any node can go back until the upgrade is
// finalized. All data read the same at each step.
func TestUpgradeFromRelease(t *testing.T) {
	r := lastRelease(t)
	one, two, three := newMate(t, "one"), newMate(t, "two"), newMate(t, "three")
	all := []*mate{one, two, three}
	flags := slices.Concat(releaseFlags, []string{"--seal-key-file", keyFile(t, 7), "--public-host", "127.0.0.1", "--finalize-after", "never"})
	for _, m := range all {
		m.binary, m.flags = r.program, flags
	}
	addresses := standing(t)
	one.bootstrap = addresses[0]
	one.start()
	two.start(one)
	three.start(one, two)
	formed(t, 3, all...)
	one.settled()

	site := releases.Site{
		API: one.api, CoAP: one.coap(), DTLS: one.dtls(), Bootstrap: netip.MustParseAddrPort(one.bootstrap),
		Services: netip.MustParseAddrPort(addresses[1]), Device: netip.MustParseAddrPort(addresses[2]), Now: time.Now,
		ArchiveFolder: filepath.Join(t.TempDir(), "readings"),
	}
	site.Archive = func(flags ...string) { one.runOwnProgram(append([]string{"archive", site.ArchiveFolder}, flags...)...) }
	services := releases.Serve(t, site)
	data := releases.Store(t, site, services, r.level)
	createTenant(t, one, "mixed") // before the load begins, because hashing its password takes time
	data.Record(t, site)
	compare := func(when string, mates ...*mate) {
		t.Helper()
		for _, m := range mates {
			data.Compare(t, when+": "+m.name, m.api)
		}
	}

	h := newHerd(t, 2, all...)
	h.graze()
	h.progress("the release")
	var mixedChecks []func()
	for _, m := range all {
		m.become(os.Args[0], all...)
		h.progress(m.name + " has this program")
		compare(m.name+" has this program", one, three)
		if m == one {
			mixedChecks = defineWhileMixed(t, one, three)
		}
	}
	one.format(api.Format{Level: r.level, Next: levelNow})
	one.says("the upgrade is not finished")

	two.become(r.program, all...)
	h.progress("the second one went back")
	compare("the second one went back", two)
	one.refuses("doctor", "WARNING: An upgrade ") // "is not finished", or "has not been finalized" until the node has reported its release
	refusal := must[apptest.Reply](t)(one.api.Expect(http.StatusConflict, http.MethodPost, "/cluster/format/finalize", ""))
	if !strings.Contains(string(refusal.Body), "the release on node two reads format "+r.levels()) {
		t.Errorf("finalize: %s", refusal.Body)
	}
	two.become(os.Args[0], all...)
	for _, m := range all {
		m.format(api.Format{Level: r.level, Next: levelNow})
	}
	three.tell("members", "finalize")
	for _, m := range all {
		m.format(api.Format{Level: levelNow})
	}
	h.progress("the upgrade is finalized")
	compare("the upgrade is finalized", all...)
	one.tell("scrub") // the release has left nothing that differs between replicas
	for _, check := range mixedChecks {
		check()
	}

	two.terminate()
	two.binary = r.program
	two.start()
	two.gaveUp(fmt.Sprintf("the cluster writes format level %d, but this release reads only format %s", levelNow, r.levels()))
	h.serving(one, three)
	h.stop()
	h.verify(one)
	h.verify(three)
	h.once()
	h.verifyMeasurements(three)
	data.Resume(t, site, services)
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
