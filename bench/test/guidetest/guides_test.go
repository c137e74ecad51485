package guidetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/bench/chaos/lab"
	"dormouse/bench/chaos/lab/labtest"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
)

const root = "../../.."

// guide says how to follow one page.
type guide struct {
	page  string   // the file name below docs
	flags string   // the flags of the node that the prerequisites ask for
	from  string   // the heading at which the steps begin, if the page has other examples before them
	until string   // the heading at which the steps end, if the page continues with other examples
	tools []string // other programs that the steps run
	mails string   // a text in the Excel workbook that the steps send to mailServerAddress
}

var guides = []guide{
	{page: "alarms.md", from: "## Creating an alarm rule", until: "## Fields of a rule", flags: "--accept-unknown"},
	{page: "backup.md", from: "## Recovering deleted devices"},
	{page: "campaigns.md", from: "## Bulk operations", until: "## The API", flags: "--accept-unknown"},
	{page: "cellular.md", until: "## The awake time", tools: []string{"curl"}},
	{page: "certificates.md", until: "## Before a certificate expires", tools: []string{"openssl"}},
	{page: "commands.md", from: "## Your first commands", until: "## Commands", tools: []string{"curl", "jq"}},
	{page: "configuration-files.md", until: "## The folder"},
	{page: "consumption.md", from: "## Meter readings for billing", until: "## Flags", tools: []string{"curl", "jq"}},
	{page: "cumulocity.md", tools: []string{"curl", "jq"}},
	{page: "data.md", until: "## Storage quotas", tools: []string{"curl", "jq"}},
	{page: "decoders.md", from: "## Decoding with a script", until: "## Entry points and input"},
	{page: "desired-state.md", from: "## Comparing and copying settings", until: "## Profiles", flags: "--accept-unknown"},
	{page: "desired-state.md", from: "## Keeping a profile on a device", until: "## States", flags: "--accept-unknown"},
	{page: "device-types.md", from: "## Record a temperature", until: "## Recording a standard object", flags: "--accept-unknown"},
	{page: "devices.md", until: "## Adding a device over HTTP"},
	{page: "firmware.md", from: "## A first update", until: "## Starting and cancelling updates", flags: "--accept-unknown --firmware-probation 10s"},
	{page: "gateways.md", flags: "--accept-unknown"},
	{page: "groups.md", from: "## Creating groups", until: "## In the web interface"},
	{page: "import.md", until: "## Devices that already exist"},
	{page: "import.md", from: "### Import and find two meters", until: "### Names and values"},
	{page: "meters.md", until: "## Objects", flags: "--accept-unknown"},
	{page: "migrating.md", tools: []string{"jq"}},
	{page: "replacing-devices.md"},
	{page: "software.md"},
	{page: "waking.md", until: "## Sending an urgent command"},
	{page: "water-utility.md", mails: "004711"},
}

func TestGuides(t *testing.T) {
	suite.Integration(t)
	programs := buildPrograms(t)
	for i, g := range guides {
		t.Run(fmt.Sprintf("%s-%d", g.page, i), func(t *testing.T) {
			t.Parallel()
			needTools(t, g.tools...)
			if !enterNamespace(t) {
				return
			}
			r := &reader{terminal: openTerminal(t, programs), page: "docs/" + g.page}
			var box mailbox
			if g.mails != "" {
				box = openMailbox(t)
			}
			steps := r.stepsBetween(g.from, g.until)
			if !startsNode.MatchString(steps[0].commands) {
				r.startNode("dormouse " + g.flags)
			}
			for _, s := range steps {
				r.follow(s)
			}
			if box != nil {
				box.wantWorkbook(t, g.mails)
			}
		})
	}
}

// The README is followed up to the installation, which needs root or a container engine.
func TestREADME(t *testing.T) {
	suite.Integration(t)
	programs := buildPrograms(t)
	needTools(t, "make")
	if !enterNamespace(t) {
		return
	}
	r := &reader{terminal: openTerminal(t, programs), page: "README.md"}
	// The folder stands in for a clone in which the programs are already built: with GO=true, make runs
	// the command true instead of the go tool.
	check(t, os.Mkdir(filepath.Join(r.folder, "bench"), 0o700))
	for _, name := range []string{"Makefile", "bench/benchmarks.mk"} {
		check(t, os.WriteFile(filepath.Join(r.folder, name), []byte(readFile(t, filepath.Join(root, name))), 0o600))
	}

	r.follow(step{commands: "mkdir -p bin/dev && ln -s '" + programs + "'/* bin/dev && export GO=true"})

	steps := r.stepsBetween("", "## Install it")
	demo, rest, _ := strings.Cut(steps[0].commands, "\n")
	run, test, _ := strings.Cut(rest, "\n")
	if !strings.HasPrefix(demo, "make demo") || !strings.HasPrefix(run, "make run") || !strings.HasPrefix(test, "make test") {
		t.Fatalf("the README must begin with make demo, make run and make test, but has\n%s", steps[0].commands)
	}
	// The demo ends when head closes the pipe. A browser test looks at the whole demo.
	r.follow(step{commands: "make -s demo | head -n 1", output: "Starting a temporary node in …\n"})
	r.startNode(run) // CI runs make test separately
	for _, s := range steps[1:] {
		s.commands = strings.Replace(s.commands, "export DORMOUSE_PASSWORD=…", r.login, 1)
		r.follow(s)
	}
}

// reader follows the steps of a page.
type reader struct {
	*terminal
	page  string // the path from the root of the repository
	login string // the line that the node has printed to set the password of admin
}

var (
	startsNode      = regexp.MustCompile(`^dormouse --`)
	startsDevices   = regexp.MustCompile(`(?m)^(bin/dev/)?dormouse-bench device .*(\\\n.*)*\n\z`)
	loginLine       = regexp.MustCompile(`export DORMOUSE_PASSWORD=\$\(cat '.*'\)`)
	startedDevices  = regexp.MustCompile(`device: (\d+) started`)
	trailingComment = regexp.MustCompile(`\s+# .*`)
)

// stepsBetween returns the steps between two headings. An empty heading stands for the page's start or end.
func (r *reader) stepsBetween(from, until string) []step {
	page := readFile(r.t, filepath.Join(root, r.page))
	if from != "" {
		page = page[r.findHeading(page, from):]
	}
	if until != "" {
		page = page[:r.findHeading(page, until)]
	}
	steps := parseSteps(page)
	if len(steps) < 2 {
		r.t.Fatalf("%s has only %d steps", r.page, len(steps))
	}
	return steps
}

func (r *reader) findHeading(page, heading string) int {
	at := strings.Index(page, "\n"+heading+"\n")
	if at < 0 {
		r.t.Fatalf("%s has no heading %q", r.page, heading)
	}
	return at
}

// follow runs a step and checks its output. A reader takes some seconds from one step to the next, in which
// devices report and the server does its work. The test does not pause, and instead repeats a step until the
// expected output appears.
func (r *reader) follow(s step) {
	r.t.Helper()
	switch {
	case startsNode.MatchString(s.commands) && strings.Contains(s.commands, "--coap off"):
		r.run(inBackground(s.commands)) // a restored copy has the original's password, and prints none
		return
	case startsNode.MatchString(s.commands):
		r.startNode(s.commands)
		return
	case startsDevices.MatchString(s.commands):
		r.startDevices(s)
		return
	}
	var first, last string
	if !eventually(func() bool {
		output, succeeded := r.run(s.commands)
		if last = output(); first == "" {
			first = last
		}
		// A page may show how a command fails, so the exit status matters only if the page shows no output.
		return len(missingLines(s.output, last)) == 0 && (succeeded || s.output != "")
	}) {
		r.t.Fatalf("%s:%d:\n%s\nfailed or did not print\n%s\n\nThe first attempt printed\n%s\nThe last attempt printed\n%s",
			r.page, s.line, s.commands, strings.Join(missingLines(s.output, last), "\n"), first, last)
	}
}

// startNode runs a command that starts a node, and pastes the line with the password as a reader would.
func (r *reader) startNode(command string) {
	r.t.Helper()
	output, _ := r.run(inBackground(command))
	if !eventually(func() bool {
		r.login = loginLine.FindString(output())
		return r.login != ""
	}) {
		r.t.Fatalf("%s printed no password:\n%s", command, output())
	}
	r.follow(step{commands: r.login + "; dormouse devices list"})
}

// startDevices runs a step that ends by starting simulated devices, and waits until all of them have registered.
func (r *reader) startDevices(s step) {
	r.t.Helper()
	earlierLogs := r.logs()
	output, succeeded := r.run(inBackground(s.commands))
	if !succeeded || !eventually(func() bool {
		printed := output() + strings.TrimPrefix(r.logs(), earlierLogs)
		started := startedDevices.FindStringSubmatch(printed)
		if started == nil {
			return false
		}
		devices, _ := strconv.Atoi(started[1]) // the pattern matches only digits
		return strings.Count(printed, ": registered at ") >= devices && len(missingLines(s.output, printed)) == 0
	}) {
		r.t.Fatalf("%s:%d:\n%s\nshould register and print\n%s\nbut printed\n%s%s", r.page, s.line, s.commands, s.output, output(), r.logs())
	}
}

// inBackground makes the last of the commands a background job. A reader runs it in another terminal.
func inBackground(commands string) string {
	return strings.TrimRight(trailingComment.ReplaceAllString(commands, ""), "& \n") + " &\n"
}

// eventually reports whether a condition becomes true before a deadline that even a busy machine meets.
func eventually(condition func() bool) bool {
	deadline := time.Now().Add(3 * time.Minute)
	for pause := 50 * time.Millisecond; !condition(); pause = min(2*pause, 2*time.Second) {
		if time.Now().After(deadline) {
			return false
		}
		<-time.After(pause)
	}
	return true
}

// buildPrograms returns a folder with both programs. The copies of the test that run in namespaces inherit
// the folder from the test that has started them.
func buildPrograms(t *testing.T) (folder string) {
	const variable = "GUIDETEST_PROGRAMS"
	if lab.Inside() {
		return os.Getenv(variable)
	}
	folder = t.TempDir()
	for _, program := range []string{servertest.Build(t), servertest.BuildBench(t)} {
		check(t, os.Rename(program, filepath.Join(folder, filepath.Base(program))))
	}
	// Reading the pages here makes the go tool run the test again when one of them changes.
	readFile(t, filepath.Join(root, "README.md"))
	for _, g := range guides {
		readFile(t, filepath.Join(root, "docs", g.page))
	}
	t.Setenv(variable, folder)
	return folder
}

// enterNamespace reports whether the test runs in a network namespace of its own, which has only a loopback
// interface. If it does not, enterNamespace has already run the test again in such a namespace.
func enterNamespace(t *testing.T) bool {
	if !labtest.Within(t) {
		return false
	}
	if output, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		t.Skipf("this machine does not allow a loopback interface in a namespace: %v: %s", err, output)
	}
	return true
}

// needTools skips the test if bash or one of the named programs is missing, except in CI.
func needTools(t *testing.T, names ...string) {
	for _, name := range append([]string{"bash"}, names...) {
		if _, err := exec.LookPath(name); err != nil && os.Getenv("CI") == "true" {
			t.Fatalf("%s is not installed; .ci/run installs it", name)
		} else if err != nil {
			t.Skipf("%s is not installed; .ci/run installs it", name)
		}
	}
}
