package repotest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const (
	firstRelease = "7c5ddad81311"
	// knownBreaks lists what the second release broke of the first, and no alias can mend.
	knownBreaks = ".ci/first-release-breaks"
)

// listGoChanges returns apidiff's incompatible changes from a source tree to the working tree.
func listGoChanges(t *testing.T, source string) []string {
	t.Helper()
	names := filepath.Join(t.TempDir(), "names")
	mustRun(t, source, "go", "run", apidiff, "-m", "-w", names, "dormouse")
	return strings.FieldsFunc(mustRun(t, ".", "go", "run", apidiff, "-m", "-incompatible", names, "dormouse"), func(r rune) bool { return r == '\n' })
}

// The packages between which types have moved since each release, with an alias left behind.
var (
	movedSinceFirst = regexp.MustCompile(`dormouse/(node/(admin|backend|backend/backendtest|owner|system)|actors/(endpoint|internal/[\w/]+))\.| any\b`)
	movedSinceLast  = regexp.MustCompile(`dormouse/(node/internal/[\w/]+|node/bulkops|codec/platform|internal/[\w/]+|actors/endpoint|actors/internal/[\w/]+)\.`)
)

// isOnlyMoved reports that a line of apidiff differs only in the package of a type. apidiff
// takes an alias of another package's type for a change.
func isOnlyMoved(change string, moved *regexp.Regexp) bool {
	_, types, _ := strings.Cut(moved.ReplaceAllString(change, ""), ": changed from ")
	old, now, found := strings.Cut(types, " to ")
	return found && old == now
}

// checkFirstRelease fails for each Go name of the first release that is gone or changed and
// is not in knownBreaks, and for each line of that list that is no longer true.
func checkFirstRelease(t *testing.T) {
	source := t.TempDir()
	archive := filepath.Join(source, "src.tar")
	mustRun(t, ".", "git", "archive", "-o", archive, firstRelease)
	mustRun(t, source, "tar", "-x", "-f", archive)
	text, err := os.ReadFile(knownBreaks)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "#") {
			seen[strings.TrimSpace(line)] = false
		}
	}
	for _, change := range listGoChanges(t, source) {
		summary, _, _ := strings.Cut(strings.TrimPrefix(change, "- ./"), " from ")
		if isOnlyMoved(change, movedSinceFirst) { // apidiff does not compare the values of a constant whose type has moved
			asValue := strings.Replace(summary, ": changed", ": value changed", 1)
			if _, known := seen[asValue]; known {
				summary = asValue
			}
		}
		if _, known := seen[summary]; known {
			seen[summary] = true
		} else if !isOnlyMoved(change, movedSinceFirst) && !isAllowedRise(change) {
			t.Error(change)
		}
	}
	for summary, found := range seen {
		if !found {
			t.Errorf("%s lists %q, which is no longer so", knownBreaks, summary)
		}
	}
}

func TestOnlyMovedTypesPass(t *testing.T) {
	for change, moved := range map[string]bool{
		"- ./node/admin.Page: changed from Page to dormouse/node/backend.Page":                               true,
		"- ./node/admin.List: changed from List[T any] to dormouse/node/backend.List[T]":                     true,
		"- ./node/a.F: changed from func(dormouse/node/admin.Page) to func(dormouse/node/backend.Page)":      true,
		"- ./node/a.F: changed from func(dormouse/node/admin.Page) to func(dormouse/node/backend.Page, int)": false,
		"- ./node/admin.Page: changed from Page to dormouse/node/backend.Node":                               false,
		"- ./node/admin.Page: changed from Page to dormouse/node/ui.Page":                                    false,
		"- ./node/admin.Page: removed": false,
	} {
		if isOnlyMoved(change, movedSinceFirst) != moved {
			t.Errorf("%s: moved should be %t", change, moved)
		}
	}
}

// checkOldProgram builds and runs a program that uses the deprecated names.
func checkOldProgram(t *testing.T) {
	const want = "m1 true\nAt most 3. true false\n/3/0/ 9 /3/0\ntrue false 1\n"
	if got := mustRun(t, ".", "go", "run", "./testdata/firstrelease"); got != want {
		t.Errorf("the program prints\n%swant\n%s", got, want)
	}
}
