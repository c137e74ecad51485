package repotest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A finding counts in files that are newer than the first release alone: committed or
// not, but not where an old one was moved. Nobody silences one there.
func TestLintLooksAtNewFiles(t *testing.T) {
	t.Chdir(root)
	script, err := filepath.Abs(".ci/lint")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	run := func(environment []string, name string, args ...string) (string, error) {
		c := exec.Command(name, args...)
		c.Dir = dir
		c.Env = append(os.Environ(), append(environment, "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_SYSTEM=/dev/null")...)
		out, err := c.CombinedOutput()
		return string(out), err
	}
	git := func(args ...string) {
		t.Helper()
		if out, err := run(nil, "git", append([]string{"-c", "user.name=x", "-c", "user.email=x@x"}, args...)...); err != nil {
			t.Fatalf("git %q: %v\n%s", args, err, out)
		}
	}
	write := func(name, text string, mode os.FileMode) {
		t.Helper()
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(script)
	if err != nil {
		t.Fatal(err)
	}
	const code = "package a\n\n// Old is a function that is long enough to be known again.\nfunc Old() int { return 1 }\n"
	write(".ci/lint", string(text), 0o755)
	write("a/old.go", code, 0o644)
	write("a/before.go", strings.ReplaceAll(code, "Old", "Before"), 0o644)
	git("init", "-q")
	git("add", ".")
	git("commit", "-q", "-m", "the release")
	git("tag", "release")
	git("mv", "a/before.go", "a/moved.go")

	// The go tool of this test finds something in every file.
	write("go", "#!/bin/sh\nshift 2\nfor f in $(find $* -maxdepth 1 -name '*.go' | sed 's,^[.]/,,'); do echo \"$f:3:1: bad (SA1)\"; done\necho 'exit status 1' >&2\nexit 1\n", 0o755)
	lint := func(since string) (string, error) {
		return run([]string{"GO=" + filepath.Join(dir, "go"), "SINCE=" + since}, ".ci/lint")
	}
	if out, err := lint("release"); err != nil {
		t.Errorf("without a new file: %v\n%s", err, out)
	}
	write("a/committed.go", "package a\n\nvar Committed = []string{\"not like the others\"}\n", 0o644)
	git("add", ".")
	git("commit", "-q", "-m", "more")
	write("a/fresh.go", "package a\n\nvar x = 1 //no"+"lint\n", 0o644)
	out, err := lint("release")
	if err == nil || !strings.Contains(out, "a/committed.go:3:1: bad") || !strings.Contains(out, "a/fresh.go:3:1: bad") ||
		!strings.Contains(out, "silenced") || strings.Contains(out, "old.go") || strings.Contains(out, "moved.go") {
		t.Errorf("with new files: %v\n%s", err, out)
	}
	out, err = lint("0123456789ab") // as in a shallow clone
	if err != nil || !strings.Contains(out, "nothing is checked") {
		t.Errorf("without the release: %v\n%s", err, out)
	}
}
