package servertest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// Build builds the node itself, for tests that need no stand-in. All packages share one
// file below bin, which the go tool leaves alone as long as it is up to date; each test
// gets a name of its own for it, so that a later build changes nothing under it.
func Build(t testing.TB) (program string) {
	t.Helper()
	return buildAs(t, "dormouse", "dormouse/node/cmd/dormouse")
}

// BuildBench builds the program dormouse-bench, in the same way that Build builds the node.
func BuildBench(t *testing.T) (program string) {
	t.Helper()
	return buildAs(t, "dormouse-bench", "dormouse/bench/cmd/dormouse-bench")
}

func buildAs(t testing.TB, name, pkg string) (program string) {
	t.Helper()
	program = filepath.Join(t.TempDir(), name)
	if err := errors.Join(build(program, pkg), look(pkg)); err != nil {
		t.Fatalf("building %s: %v", name, err)
	}
	return program
}

// look looks at every file that the node is made of. The go tool takes note of that, and
// runs the test again, instead of showing its last result, when one of them has changed.
func look(pkg string) error {
	const files = `{{if not .Standard}}{{$dir := .Dir}}{{range .GoFiles}}{{$dir}}/{{.}}
{{end}}{{range .EmbedFiles}}{{$dir}}/{{.}}
{{end}}{{end}}`
	list, err := exec.Command("go", "list", "-deps", "-f", files, pkg).Output()
	if err != nil {
		return fmt.Errorf("listing its files: %w", err)
	}
	for name := range strings.FieldsSeq(string(list)) {
		if _, err := os.Stat(name); err != nil {
			return err
		}
	}
	return nil
}

func build(program, pkg string) error {
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return fmt.Errorf("looking for go.mod: %w", err)
	}
	dir := filepath.Join(filepath.Dir(strings.TrimSpace(string(module))), "bin", "test")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	// One at a time: where the file is copied into its place, others would see half of it.
	lock, err := os.Create(filepath.Join(dir, "lock"))
	if err != nil {
		return err
	}
	defer lock.Close() // which opens it
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("waiting for another build: %w", err)
	}
	shared := filepath.Join(dir, filepath.Base(program))
	c := exec.Command("go", "build", "-trimpath", "-pgo=off", "-ldflags=-s -w", "-o", shared, pkg)
	c.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	if os.Link(shared, program) == nil {
		return nil
	}
	content, err := os.ReadFile(shared) // temporary files are elsewhere
	if err != nil {
		return err
	}
	return os.WriteFile(program, content, 0o755)
}
