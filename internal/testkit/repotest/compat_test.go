package repotest

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// build is a source tree, and the directory of the programs that were built from it.
type build struct{ source, programs string }

// surface is a set of things that users rely on, each in words such as "route GET /alarm".
type surface map[string]bool

func (s surface) add(words ...string) { s[strings.Join(words, " ")] = true }

// TestCompatibleWithRelease fails for each part of the last release's interfaces that is
// gone or changed, unless the file acceptedBreaks lists it. It compares with the release itself, so there is no record to update.
func TestCompatibleWithRelease(t *testing.T) {
	t.Chdir(root)
	if os.Getenv("COMPAT") == "" {
		t.Skip("it builds the last release: make compat runs it")
	}
	dir := strings.TrimSpace(mustRun(t, ".", ".ci/build-release"))
	bin, err := filepath.Abs("bin")
	if err != nil {
		t.Fatal(err)
	}
	release, current := build{filepath.Join(dir, "src"), dir}, build{".", bin}

	accepted := readAcceptedBreaks(t)
	var currentCommands surface // a flag that this build accepts cannot be gone, so it need not be tried in the release
	listCommandsOf := func(t *testing.T, b build) surface {
		if b == current {
			currentCommands = listCommands(t, b, release, nil)
			return currentCommands
		}
		return listCommands(t, b, release, currentCommands)
	}
	for name, list := range map[string]func(*testing.T, build) surface{
		"client":   listClient,
		"API":      listAPI,
		"headers":  listHeaders,
		"pages":    listPages,
		"settings": listSettings,
		"commands": listCommandsOf,
		"bench":    listBenchCommands,
	} {
		t.Run(name, func(t *testing.T) {
			kept := list(t, current)
			released := list(t, release)
			if len(released) == 0 {
				t.Fatal("nothing was found in the release, so nothing can be compared")
			}
			for _, item := range slices.Sorted(maps.Keys(released)) {
				if !kept[item] && !accepted[item] {
					t.Errorf("gone: %s", item)
				}
			}
			t.Logf("the release has %d", len(released))
		})
	}
}

// mustRun runs a program in a directory, and returns its standard output.
func mustRun(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	var errors strings.Builder
	c := exec.Command(program, args...)
	c.Dir, c.Stderr = dir, &errors
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", program, strings.Join(args, " "), err, out, &errors)
	}
	return string(out)
}

// acceptedBreaks lists the deliberate changes, each of which has an upgrade step in the changelog.
const acceptedBreaks = ".ci/accepted-breaks"

func readAcceptedBreaks(t *testing.T) surface {
	text, err := os.ReadFile(acceptedBreaks)
	if err != nil {
		t.Fatal(err)
	}
	accepted := surface{}
	for line := range strings.Lines(string(text)) {
		accepted.add(strings.TrimSpace(line))
	}
	return accepted
}

func TestMissingReleaseIsAnError(t *testing.T) {
	t.Chdir(root)
	out, err := exec.Command(".ci/build-release", "0123456789ab").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "is not in this clone") {
		t.Errorf("%v\n%s", err, out)
	}
}
