package repotest

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const apidiff = "golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f"

// build is a source tree, and the directory of the programs that were built from it.
type build struct{ source, programs string }

// surface is a set of things that users rely on, each in words such as "route GET /alarm".
type surface map[string]bool

func (s surface) add(words ...string) { s[strings.Join(words, " ")] = true }

// TestCompatibleWithRelease fails for each part of the last release's interfaces that is
// gone or changed. It compares with the release itself, so there is no record to update.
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

	t.Run("Go", func(t *testing.T) {
		for _, change := range listGoChanges(t, release.source) {
			if !isAllowedRise(change) && !isOnlyMoved(change, movedSinceLast) {
				t.Error(change)
			}
		}
	})
	t.Run("Go of the first release", checkFirstRelease)
	t.Run("old program", checkOldProgram)
	var currentCommands surface // a flag that this build accepts cannot be gone, so it need not be tried in the release
	listCommandsOf := func(t *testing.T, b build) surface {
		if b == current {
			currentCommands = listCommands(t, b, release, nil)
			return currentCommands
		}
		return listCommands(t, b, release, currentCommands)
	}
	for name, list := range map[string]func(*testing.T, build) surface{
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
				if !kept[item] {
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
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, &errors)
	}
	return string(out)
}

var risingConstant = regexp.MustCompile(`^- \./codec/(?:release\.Version|format\.Synthetic): value changed from "?([\d.]+)"? to "?([\d.]+)"?$`)

// isAllowedRise reports that a line of apidiff only says that the version or the highest
// format level rose.
func isAllowedRise(change string) bool {
	values := risingConstant.FindStringSubmatch(change)
	return values != nil && slices.CompareFunc(strings.Split(values[1], "."), strings.Split(values[2], "."), func(old, now string) int {
		a, _ := strconv.Atoi(old) // the pattern allows only digits
		b, _ := strconv.Atoi(now)
		return a - b
	}) < 0
}

func TestOnlyVersionAndLevelMayRise(t *testing.T) {
	for change, allowed := range map[string]bool{
		`- ./codec/format.Synthetic: value changed from 3 to 4`:             true,
		`- ./codec/format.Synthetic: value changed from 3 to 2`:             false,
		`- ./codec/format.Synthetic: removed`:                               false,
		`- ./codec/format.Second: value changed from 2 to 3`:                false,
		`- ./codec/release.Version: value changed from "0.9.1" to "0.10.0"`: true,
		`- ./codec/release.Version: value changed from "0.2.0" to "0.1.9"`:  false,
		`- ./codec/release.Version: changed from const to var`:              false,
	} {
		if isAllowedRise(change) != allowed {
			t.Errorf("%s: allowed should be %t", change, allowed)
		}
	}
}

func TestMissingReleaseIsAnError(t *testing.T) {
	t.Chdir(root)
	out, err := exec.Command(".ci/build-release", "0123456789ab").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "is not in this clone") {
		t.Errorf("%v\n%s", err, out)
	}
}
