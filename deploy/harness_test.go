package deploy_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/bench/server/servertest"
)

// built is the program that all tests share: asking the go tool for it takes a second.
var built struct {
	sync.Once
	dir string
}

func TestMain(m *testing.M) {
	m.Run()
	os.RemoveAll(built.dir)
}

// dormouse returns the program, in a folder of the test's own.
func dormouse(t *testing.T) string {
	t.Helper()
	built.Do(func() {
		var err error
		built.dir, err = os.MkdirTemp("", "deploy")
		check(t, err)
		check(t, os.Rename(servertest.Build(t), built.dir+"/dormouse"))
	})
	program := t.TempDir() + "/dormouse"
	check(t, os.Symlink(built.dir+"/dormouse", program))
	return program
}

// tool finds a program. Without it the test is skipped, but not in CI.
func tool(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil && os.Getenv("CI") == "true" {
		t.Fatalf("%s is not installed; .ci/run installs it", name)
	}
	if err != nil {
		t.Skipf("%s is not installed; .ci/run installs it", name)
	}
	return path
}

// command has the test's environment without its DORMOUSE_ variables, and env.
func command(env []string, program string, args ...string) *exec.Cmd {
	c := exec.Command(program, args...)
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "DORMOUSE_") {
			c.Env = append(c.Env, variable)
		}
	}
	c.Env = append(c.Env, env...)
	return c
}

// run returns the standard output of a program that must succeed.
func run(t *testing.T, env []string, program string, args ...string) string {
	t.Helper()
	var told strings.Builder
	c := command(env, program, args...)
	c.Stderr = &told
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", c, err, out, &told)
	}
	return string(out)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, name, text string) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(name), 0o700))
	check(t, os.WriteFile(name, []byte(text), 0o600))
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

func eventually(t *testing.T, try func() error) {
	t.Helper()
	deadline := time.Now().Add(2 * time.Minute)
	for now := range time.Tick(200 * time.Millisecond) {
		if err := try(); err == nil || now.After(deadline) {
			check(t, err)
			return
		}
	}
}

// node is a process whose listeners for devices and metrics have free ports on loopback.
type node struct {
	t    *testing.T
	log  string // file
	kill func()
}

func startNode(t *testing.T, program string, env []string, args ...string) node {
	t.Helper()
	return startProcess(t, command(env, program, append(args, "--shards=2", "--low-space=2MiB", "--full-space=1MiB", "--metrics=127.0.0.1:0",
		"--coap=127.0.0.1:0", "--coaps=127.0.0.1:0", "--bootstrap-coap=off", "--bootstrap-coaps=off")...))
}

// startProcess runs a command until the test ends, and shows its log if the test fails.
func startProcess(t *testing.T, c *exec.Cmd) node {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	check(t, err)
	defer log.Close()
	c.Dir, c.Stderr = t.TempDir(), log
	check(t, c.Start())
	n := node{t, log.Name(), sync.OnceFunc(func() {
		_ = c.Process.Kill()
		_ = c.Wait()
	})}
	t.Cleanup(func() {
		if n.kill(); t.Failed() {
			t.Log(read(t, n.log))
		}
	})
	return n
}

// logged waits for a line of the log, and returns the first group of the pattern.
func (n node) logged(pattern string) (group string) {
	n.t.Helper()
	line := regexp.MustCompile(pattern)
	eventually(n.t, func() error {
		match := line.FindStringSubmatch(read(n.t, n.log))
		if match == nil {
			return fmt.Errorf("the log has no %s", pattern)
		}
		group = match[1]
		return nil
	})
	return group
}

func (n node) httpPort() string { return n.logged(`serving HTTP" address=\S+:(\d+) `) }

func (n node) metrics() string {
	n.t.Helper()
	response, err := http.Get("http://" + n.logged(`serving metrics" address=(\S+)\n`) + "/metrics")
	check(n.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	check(n.t, err)
	return string(text)
}

// await waits until the metrics have lines that begin with each of these.
func (n node) await(samples ...string) {
	n.t.Helper()
	eventually(n.t, func() error {
		text := n.metrics()
		for _, sample := range samples {
			if !strings.Contains(text, "\n"+sample) {
				return fmt.Errorf("the metrics have no %s", sample)
			}
		}
		return nil
	})
}
