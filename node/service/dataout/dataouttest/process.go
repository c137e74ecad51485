//go:build servers

package dataouttest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// process is a server program that runs as a child process of the test, with its files in its own
// temporary directory.
type process struct {
	t          testing.TB
	dir        string
	port       int
	owner      *syscall.Credential // the user to run as; nil for the user that runs the test
	stopSignal syscall.Signal
	arguments  []string // the command line, starting with the program

	cmd    *exec.Cmd // nil while the server is stopped
	exited chan struct{}
}

// newProcess creates the directory and reserves the port for a server, without starting the server.
// When the test ends, the server is stopped and the directory is removed.
func newProcess(t testing.TB, owner *syscall.Credential) *process {
	dir, err := os.MkdirTemp("", "dataout") // not t.TempDir, which other users cannot access
	must(t, err)
	p := &process{t: t, dir: dir, port: freePort(t), owner: owner, stopSignal: syscall.SIGTERM}
	t.Cleanup(func() {
		p.Stop()
		if log, _ := os.ReadFile(filepath.Join(dir, "log")); t.Failed() {
			t.Logf("the log of %v ends with:\n%s", p.arguments, log[max(0, len(log)-500):])
		}
		os.RemoveAll(dir)
	})
	p.chown(dir)
	return p
}

// findProgram returns the path of a server program, which it looks up in PATH and in Debian's
// directories for servers. If the program is not installed, it skips the test, or fails the test if
// CI=true is set.
func findProgram(t testing.TB, name, debianPackage string) string {
	t.Helper()
	versions, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name)
	for _, candidate := range append([]string{name, "/usr/sbin/" + name}, versions...) {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	if os.Getenv("CI") == "true" {
		t.Fatalf("%s is not installed, and CI must run this test", name)
	}
	t.Skipf("%s is not installed: Debian's package %s has it", name, debianPackage)
	return ""
}

func (p *process) chown(path string) {
	if p.owner != nil {
		must(p.t, os.Chown(path, int(p.owner.Uid), int(p.owner.Gid)))
	}
}

// writeFile creates a file with the given text in the server's directory, and returns the file's path.
func (p *process) writeFile(name, text string) string {
	path := filepath.Join(p.dir, name)
	must(p.t, os.WriteFile(path, []byte(text), 0o600))
	p.chown(path)
	return path
}

func (p *process) command(arguments ...string) *exec.Cmd {
	cmd := exec.Command(arguments[0], arguments[1:]...)
	cmd.Dir = p.dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: p.owner}
	return cmd
}

// run runs a setup command in the server's directory, and fails the test if the command fails.
func (p *process) run(arguments ...string) {
	if out, err := p.command(arguments...).CombinedOutput(); err != nil {
		p.t.Fatalf("%v: %v\n%s", arguments, err, out)
	}
}

// start starts the server process and waits until it accepts TCP connections.
func (p *process) start() {
	log, err := os.OpenFile(filepath.Join(p.dir, "log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	must(p.t, err)
	defer log.Close()
	cmd := p.command(p.arguments...)
	exited := make(chan struct{})
	cmd.Stdout = log
	cmd.Stderr = log
	must(p.t, cmd.Start())
	p.cmd = cmd
	p.exited = exited
	go func() {
		cmd.Wait()
		close(exited)
	}()
	Eventually(p.t, func() error {
		select {
		case <-exited:
			p.t.Fatalf("%s has ended: %v", p.arguments[0], cmd.ProcessState)
		default:
		}
		conn, err := net.Dial("tcp", loopback(p.port))
		if err == nil {
			conn.Close()
		}
		return err
	})
}

// Stop implements Server.
func (p *process) Stop() {
	if p.cmd == nil {
		return
	}
	p.cmd.Process.Signal(p.stopSignal)
	select {
	case <-p.exited:
	case <-time.After(patience):
		p.cmd.Process.Kill()
		<-p.exited
	}
	p.cmd = nil
}
