package guidetest

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// terminal is a shell that keeps its variables, functions and background jobs between commands.
type terminal struct {
	t        *testing.T
	folder   string // where the commands run
	captures string // where their scripts and outputs are kept
	input    io.Writer
	statuses *bufio.Scanner
	count    int
}

// openTerminal starts a shell in an empty folder, with the folder programs first in its PATH. The shell and
// everything that it has started end with the test.
func openTerminal(t *testing.T, programs string) *terminal {
	term := &terminal{t: t, folder: t.TempDir(), captures: t.TempDir()}
	shell := exec.Command("bash", "--norc", "--noprofile")
	shell.Dir = term.folder
	shell.Env = []string{"PATH=" + programs + ":" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "TMPDIR=" + t.TempDir(), "TZ=UTC"}
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	input, err := shell.StdinPipe()
	check(t, err)
	output, err := shell.StdoutPipe()
	check(t, err)
	check(t, shell.Start())
	t.Cleanup(func() {
		check(t, syscall.Kill(-shell.Process.Pid, syscall.SIGKILL))
		// The background jobs have inherited the pipe as descriptor 3, so it closes when the last of them has ended.
		_, err := io.Copy(io.Discard, output)
		check(t, err)
		_ = shell.Wait() // it reports the signal
	})
	term.input, term.statuses = input, bufio.NewScanner(output)
	_, err = io.WriteString(input, "exec 3>&1; set -o pipefail; trap 'failed=$?' ERR\n")
	check(t, err)
	return term
}

// run runs commands, and reports whether all of them succeeded. The function output returns what they have
// printed so far, which includes the output of jobs that they have left running in the background.
func (term *terminal) run(commands string) (output func() string, succeeded bool) {
	term.t.Helper()
	term.count++
	script := filepath.Join(term.captures, fmt.Sprint(term.count))
	check(term.t, os.WriteFile(script, []byte(commands), 0o600))
	_, err := fmt.Fprintf(term.input, "failed=0; source '%s' >'%[1]s.out' 2>&1 </dev/null; echo $failed\n", script)
	check(term.t, err)
	output = func() string { return readFile(term.t, script+".out") }
	if !term.statuses.Scan() {
		term.t.Fatalf("the shell ended during\n%s\n%s", commands, output())
	}
	return output, term.statuses.Text() == "0"
}

// logs returns the contents of the *.log files in the folder, to which guides redirect background jobs.
func (term *terminal) logs() string {
	files, err := filepath.Glob(filepath.Join(term.folder, "*.log"))
	check(term.t, err)
	var logs []string
	for _, file := range files {
		logs = append(logs, readFile(term.t, file))
	}
	return strings.Join(logs, "")
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	check(t, err)
	return string(text)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
