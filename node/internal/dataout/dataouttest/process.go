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

// process is a server that runs as a child of the test, with its files in a folder of its own.
type process struct {
	t          testing.TB
	dir        string
	port       int
	owner      *syscall.Credential // nil for the test's own user
	stopSignal syscall.Signal
	arguments  []string // the program first

	cmd    *exec.Cmd // nil while it is stopped
	exited chan struct{}
}

func newProcess(t testing.TB, owner *syscall.Credential) *process {
	dir, err := os.MkdirTemp("", "dataout") // another user cannot enter t.TempDir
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

// findProgram looks in the path, and where Debian puts servers.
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

// writeFile returns the path of the new file.
func (p *process) writeFile(name, text string) string {
	path := filepath.Join(p.dir, name)
	must(p.t, os.WriteFile(path, []byte(text), 0o600))
	p.chown(path)
	return path
}

func (p *process) command(arguments ...string) *exec.Cmd {
	cmd := exec.Command(arguments[0], arguments[1:]...)
	cmd.Dir, cmd.SysProcAttr = p.dir, &syscall.SysProcAttr{Credential: p.owner}
	return cmd
}

// run runs a tool that prepares the server's files.
func (p *process) run(arguments ...string) {
	if out, err := p.command(arguments...).CombinedOutput(); err != nil {
		p.t.Fatalf("%v: %v\n%s", arguments, err, out)
	}
}

// start returns when the server listens.
func (p *process) start() {
	log, err := os.OpenFile(filepath.Join(p.dir, "log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	must(p.t, err)
	defer log.Close()
	cmd, exited := p.command(p.arguments...), make(chan struct{})
	cmd.Stdout, cmd.Stderr = log, log
	must(p.t, cmd.Start())
	p.cmd, p.exited = cmd, exited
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
