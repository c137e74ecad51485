package demo

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
)

// processesIn returns the IDs of the processes whose working directory is, or was, below a folder.
func processesIn(folder string) (ids []int) {
	links, _ := filepath.Glob("/proc/[0-9]*/cwd") // the pattern is valid
	for _, link := range links {
		if target, _ := os.Readlink(link); strings.HasPrefix(target, folder+"/") {
			id, _ := strconv.Atoi(filepath.Base(filepath.Dir(link)))
			ids = append(ids, id)
		}
	}
	return ids
}

// running is a process of `dormouse-bench demo`.
type running struct {
	pid    int
	tmp    string
	output io.Closer
}

// send returns a function that signals the demo's process group, as a terminal does.
func send(signal syscall.Signal) func(running) error {
	return func(r running) error { return syscall.Kill(-r.pid, signal) }
}

func killNode(r running) error {
	for _, id := range processesIn(r.tmp) {
		if line, _ := os.ReadFile("/proc/" + strconv.Itoa(id) + "/cmdline"); bytes.Contains(line, []byte("--data")) {
			return syscall.Kill(id, syscall.SIGKILL)
		}
	}
	return os.ErrNotExist
}

// The demos run side by side, with an environment that is meant for another server.
func TestEveryEndLeavesNothing(t *testing.T) {
	suite.Integration(t)
	program, bench := servertest.Build(t), servertest.BuildBench(t)
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the server in DORMOUSE_API has received %s %s", r.Method, r.URL)
	}))
	t.Cleanup(other.Close)
	for _, c := range []struct {
		name, after string
		end         func(running) error
		complaint   string
	}{
		{"node dies", "In the next minute", killNode, "the node has exited unexpectedly"},
		{"Ctrl-C at the start", "Starting", send(syscall.SIGINT), ""},
		{"Ctrl-C during the setup", "Adding", send(syscall.SIGINT), ""},
		{"SIGTERM", "Adding", send(syscall.SIGTERM), ""},
		{"SIGHUP", "Adding", send(syscall.SIGHUP), ""},
		{"closed pipe", "Starting", func(r running) error { return r.output.Close() }, "broken pipe"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			tmp := t.TempDir()
			var complaint strings.Builder
			// env restores the default handling of signals, in case the tests run under nohup.
			demo := exec.CommandContext(ctx, "env", "--default-signal", bench, "demo", "--program", program)
			demo.Env = append(os.Environ(), "TMPDIR="+tmp, "DORMOUSE_API="+other.URL, "DORMOUSE_TOKEN=other",
				"DORMOUSE_DATA="+tmp+"/other", "DORMOUSE_CONFIG="+tmp+"/other.yaml")
			demo.Stderr, demo.SysProcAttr = &complaint, &syscall.SysProcAttr{Setpgid: true}
			output, err := demo.StdoutPipe()
			if err == nil {
				err = demo.Start()
			}
			if err != nil {
				t.Fatal(err)
			}
			for lines := bufio.NewScanner(output); lines.Scan(); {
				if strings.HasPrefix(lines.Text(), c.after) {
					if err := c.end(running{demo.Process.Pid, tmp, output}); err != nil {
						t.Error(err)
					}
				}
			}
			if err := demo.Wait(); (err == nil) != (c.complaint == "") || !strings.Contains(complaint.String(), c.complaint) {
				t.Errorf("the demo has ended with %v and %q, want the complaint %q", err, &complaint, c.complaint)
			}
			files, err := os.ReadDir(tmp)
			if processes := processesIn(tmp); err != nil || len(files)+len(processes) > 0 {
				t.Errorf("left behind: the files %v (%v) and the processes %v", files, err, processes)
			}
		})
	}
}
