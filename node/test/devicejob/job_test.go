package devicejob

import (
	"bufio"
	"context"
	"encoding/hex"
	"encoding/xml"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/bench/device/secure"
	"dormouse/codec/lwm2m"
)

const endpoint = "meter-1"

// key is printable, so that a test can look for it both as text and in hexadecimal.
var key = []byte("a-key-for-the-CI")

func withKey(key []byte) *device.Security {
	return &device.Security{Credentials: secure.Credentials{Key: key}}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// job is a running `dormouse test-device --serve`.
type job struct {
	t         *testing.T
	process   *exec.Cmd
	stdout    strings.Builder
	stderr    *bufio.Reader
	address   string // at which the server listens
	dir, temp string // the working directory, and the directory for temporary files
}

// startJob returns when the server listens. The environment has settings for another node, which the job must ignore.
func startJob(t *testing.T, program string, flags ...string) *job {
	t.Helper()
	const limit = 10 * time.Minute
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	j := &job{t: t, dir: t.TempDir(), temp: t.TempDir()}
	args := strings.Fields("test-device " + endpoint + " --serve --listen 127.0.0.1:0 --junit report.xml --pcap capture.pcapng")
	j.process = exec.CommandContext(ctx, program, append(args, flags...)...)
	j.process.Dir = j.dir
	j.process.Env = []string{"TMPDIR=" + j.temp, "DORMOUSE_API=invalid", "DORMOUSE_TOKEN=other", "DORMOUSE_DATA=" + j.temp}
	j.process.Stdin = strings.NewReader(hex.EncodeToString(key) + "\n")
	j.process.Stdout = &j.stdout
	pipe, err := j.process.StderrPipe()
	check(t, err)
	j.stderr = bufio.NewReader(pipe)
	check(t, j.process.Start())
	line, _ := j.stderr.ReadString('\n')
	_, address, found := strings.Cut(line, "://")
	if !found {
		t.Fatalf("the job begins with %q", line)
	}
	j.address = strings.TrimSuffix(address, ".\n")
	return j
}

// connect runs a simulated device until the test ends.
func (j *job) connect(fault device.Fault, security *device.Security) {
	o := device.FleetOptions{
		Options: device.Options{Version: lwm2m.V1_2, Fault: fault},
		Address: j.address, Name: endpoint, Security: security, Grace: time.Millisecond,
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = device.RunFleet(j.t.Context(), o, io.Discard) // the job's result shows whether the device has run
	}()
	j.t.Cleanup(func() { <-done })
}

// finish waits for the job, and returns what it has printed. It checks the exit status, that no temporary file is
// left, and that no output contains the key.
func (j *job) finish(status int) string {
	j.t.Helper()
	errors, _ := io.ReadAll(j.stderr)
	_ = j.process.Wait() // the status is checked below
	printed := j.stdout.String() + string(errors)
	if got := j.process.ProcessState.ExitCode(); got != status {
		j.t.Fatalf("the exit status is %d, want %d\n%s", got, status, printed)
	}
	left, err := os.ReadDir(j.temp)
	check(j.t, err)
	written, err := os.ReadDir(j.dir)
	check(j.t, err)
	if len(left) != 0 || len(written) != 2 {
		j.t.Errorf("the job has left %v and %v", left, written)
	}
	all := printed + string(j.read("report.xml")) + string(j.read("capture.pcapng"))
	if strings.Contains(all, string(key)) || strings.Contains(all, hex.EncodeToString(key)) {
		j.t.Error("the output contains the key")
	}
	return printed
}

func (j *job) read(name string) []byte {
	j.t.Helper()
	content, err := os.ReadFile(filepath.Join(j.dir, name))
	check(j.t, err)
	return content
}

type report struct {
	Tests    int `xml:"tests,attr"`
	Failures int `xml:"failures,attr"`
	Errors   int `xml:"errors,attr"`
	Cases    []struct {
		Name    string `xml:"name,attr"`
		Failure string `xml:"failure"`
		Error   string `xml:"error"`
	} `xml:"testsuite>testcase"`
}

func (j *job) report() (r report) {
	j.t.Helper()
	check(j.t, xml.Unmarshal(j.read("report.xml"), &r))
	return r
}

// expectError checks that the report ends with an error that contains the given text.
func (j *job) expectError(text string) {
	j.t.Helper()
	r := j.report()
	if r.Errors != 1 || !strings.Contains(r.Cases[len(r.Cases)-1].Error, text) {
		j.t.Errorf("the report lacks the error %q:\n%s", text, j.read("report.xml"))
	}
}

// runTool runs another program in the job's directory, and returns its output. It skips the test if the command probe
// shows that the Debian package is missing.
func (j *job) runTool(t *testing.T, debianPackage string, probe []string, args ...string) string {
	t.Helper()
	err := exec.Command(probe[0], probe[1:]...).Run()
	if err != nil && os.Getenv("CI") != "true" {
		t.Skipf("the Debian package %s is not installed", debianPackage)
	}
	tool := exec.Command(probe[0], args...)
	tool.Dir = j.dir
	out, err := tool.Output()
	check(t, err)
	return string(out)
}
