// Package shiftedtest builds the real dormouse program with a wall clock that a test can set, and with a disk that
// a test can slow down. The monotonic clock and the machine's clock stay as they are, so the program sees what it would
// see if an administrator had set the time.
//
// The kernel's timestamps of datagrams are not shifted. A cluster whose clocks are ahead by less than 30 days therefore
// takes its datagrams for old ones, so start the trial of a cluster in the past.
//
// The build adds the files in testdata to the packages time and persistence/store, through go build -overlay. The
// first build therefore compiles nearly everything again, which takes a few minutes.
package shiftedtest

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Build builds the program, and returns its path. Start it with [Controls.Start].
func Build(t testing.TB) (program string) {
	t.Helper()
	return build(t, "dormouse/node/cmd/dormouse")
}

// BuildFrom is like Build for another copy of the source, such as that of a release. The path must be absolute.
func BuildFrom(t testing.TB, source string) (program string) {
	t.Helper()
	return buildFrom(t, source, "dormouse/node/cmd/dormouse")
}

func build(t testing.TB, pkg string) (program string) {
	t.Helper()
	return buildFrom(t, filepath.Dir(runGo(t, "env", "GOMOD")), pkg)
}

func buildFrom(t testing.TB, source, pkg string) (program string) {
	t.Helper()
	dir := t.TempDir()
	program = filepath.Join(dir, "dormouse")
	runGo(t, "build", "-C", source, "-trimpath", "-ldflags=-w", "-overlay", writeOverlay(t, dir, source), "-o", program, pkg)
	statSources(t, source, pkg)
	return program
}

// statSources looks at every file that the program is made of. The go tool notes that, and runs the test again instead of
// showing its cached result when one of the files has changed.
func statSources(t testing.TB, source, pkg string) {
	t.Helper()
	const files = `{{if not .Standard}}{{range .GoFiles}}{{println (print $.Dir "/" .)}}{{end}}{{range .EmbedFiles}}{{println (print $.Dir "/" .)}}{{end}}{{end}}`
	for name := range strings.Lines(runGo(t, "list", "-C", source, "-deps", "-f", files, pkg)) {
		_, err := os.Stat(strings.TrimSpace(name))
		check(t, err)
	}
}

// writeOverlay writes the file for go build -overlay into dir, and returns its path.
func writeOverlay(t testing.TB, dir, source string) string {
	t.Helper()
	timeDir := filepath.Join(runGo(t, "env", "GOROOT"), "src", "time")
	module := filepath.Dir(runGo(t, "env", "GOMOD"))
	original, err := os.ReadFile(filepath.Join(timeDir, "time.go"))
	check(t, err)
	call := []byte(":= runtimeNow()")
	if bytes.Count(original, call) != 1 {
		t.Fatalf("cannot shift the clock: time.Now of this Go release does not contain %q exactly once", call)
	}
	patched := filepath.Join(dir, "time.go")
	added := filepath.Join(module, "internal/testkit/shiftedtest/testdata")
	check(t, os.WriteFile(patched, bytes.Replace(original, call, []byte(":= shiftedNow()"), 1), 0o600))
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {
		filepath.Join(timeDir, "time.go"):                          patched,
		filepath.Join(timeDir, "shifted.go"):                       filepath.Join(added, "clock.go.txt"),
		filepath.Join(source, "persistence/store/shiftedcloud.go"): filepath.Join(added, "clouddisk.go.txt"),
		filepath.Join(source, "persistence/store/shifted.go"):      filepath.Join(added, "disk.go.txt"),
	}})
	check(t, err)
	path := filepath.Join(dir, "overlay.json")
	check(t, os.WriteFile(path, overlay, 0o600))
	return path
}

func runGo(t testing.TB, args ...string) string {
	t.Helper()
	var errors strings.Builder
	command := exec.Command("go", args...)
	command.Env = append(os.Environ(), "CGO_ENABLED=0")
	command.Stderr = &errors
	output, err := command.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s", command, err, &errors)
	}
	return strings.TrimSpace(string(output))
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
