package interop

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"
)

// script is a client from the npm registry that a program of this folder plays. It
// tells what happens to it, a JSON array a line, and takes commands, likewise a line each.
type script struct {
	t     *testing.T
	stdin io.Writer
	lines <-chan string // what it tells; closed at its end
}

// startScript runs a program, which needs that package, until the end of the test.
func startScript(t *testing.T, needed, file string, arguments ...string) script {
	t.Helper()
	program := tool(t, "node", "nodejs")
	if _, err := os.Stat("node_modules/" + needed); err != nil {
		missing(t, "%s is not installed (npm ci in node/test/interop)", needed)
	}
	cmd := exec.CommandContext(t.Context(), program, append([]string{file}, arguments...)...)
	cmd.Stderr = os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := make(chan string, 100)
	go func() {
		defer close(lines)
		for r := bufio.NewScanner(stdout); r.Scan(); {
			lines <- r.Text()
		}
	}()
	t.Cleanup(func() {
		stdin.Close() // the program ends with its input
		for range lines {
		}
		_ = cmd.Wait() // an end by the test's context is none of its faults
	})
	return script{t, stdin, lines}
}

// tell has the program do something.
func (s script) tell(command string) {
	s.t.Helper()
	if _, err := io.WriteString(s.stdin, command+"\n"); err != nil {
		s.t.Fatal(err)
	}
}

// hear waits for something that the program tells, and returns its parts.
func (s script) hear(what string) []any {
	s.t.Helper()
	late := time.NewTimer(silence)
	defer late.Stop()
	for {
		select {
		case line, ok := <-s.lines:
			if !ok {
				s.t.Fatalf("the client ended before it told %q", what)
			}
			var parts []any
			if err := json.Unmarshal([]byte(line), &parts); err != nil || len(parts) == 0 {
				s.t.Fatalf("the client told %q: %v", line, err)
			}
			if parts[0] == what {
				return parts[1:]
			}
			s.t.Logf("the client told %s", line)
		case <-late.C:
			s.t.Fatalf("the client did not tell %q", what)
		}
	}
}
