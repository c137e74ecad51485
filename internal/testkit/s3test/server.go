// Package s3test starts real S3 servers on loopback for tests. It contains no S3 client.
package s3test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"dormouse/internal/util/ports/portstest"
)

// Every server has this bucket, and accepts these credentials.
const (
	Bucket    = "backups"
	AccessKey = "TESTACCESSKEY"
	SecretKey = "test/secret+key0123456789"
)

// Server is an S3 server that runs until the test ends. Its methods must not be called concurrently.
type Server struct {
	URL string

	t       testing.TB
	dir     string
	command []string
	env     []string
	prepare func() bool // finishes the start, and reports whether the server is ready
	process *exec.Cmd
}

// Start starts `rclone serve s3`.
func Start(t testing.TB) *Server {
	t.Helper()
	address := portstest.Reserve(t).Address(0).String()
	s := &Server{URL: "http://" + address, t: t, dir: t.TempDir(), prepare: func() bool { return true }}
	s.check(os.MkdirAll(filepath.Join(s.dir, "data", Bucket), 0o700))
	s.command = []string{Program(t, "rclone"), "serve", "s3", "--addr", address, "--auth-key", AccessKey + "," + SecretKey, "data"}
	t.Cleanup(s.Kill)
	s.Restart()
	return s
}

// StartSeaweedFS starts SeaweedFS, which takes much longer to start than rclone.
func StartSeaweedFS(t testing.TB) *Server {
	t.Helper()
	s := &Server{t: t, dir: t.TempDir()}
	s.check(os.WriteFile(filepath.Join(s.dir, "s3.json"), fmt.Appendf(nil, `{"identities":[{"name":"test","credentials":`+
		`[{"accessKey":%q,"secretKey":%q}],"actions":["Admin","Read","Write","List"]}]}`, AccessKey, SecretKey), 0o600))
	s.command = []string{Program(t, "weed"), "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", "-s3.config=s3.json",
		"-volume.max=100", "-master.volumeSizeLimitMB=1024", "-master.telemetry=false", "-s3.port.iceberg=0"}
	urls := map[string]string{}
	for _, part := range []string{"master", "volume", "filer", "s3"} {
		ports := portstest.Reserve(t)
		urls[part] = "http://" + ports.Address(0).String()
		s.command = append(s.command, fmt.Sprintf("-%s.port=%d", part, ports.Address(0).Port()),
			fmt.Sprintf("-%s.port.grpc=%d", part, ports.Address(1).Port()))
	}
	s.URL = urls["s3"]
	s.prepare = func() bool {
		return status(http.MethodPut, urls["filer"]+"/buckets/"+Bucket+"/.ready", "yes") == http.StatusCreated
	}
	t.Cleanup(s.Kill)
	s.Restart()
	return s
}

// StartMinIO starts MinIO, without its console and without a check for updates.
func StartMinIO(t testing.TB) *Server {
	t.Helper()
	address := portstest.Reserve(t).Address(0).String()
	s := &Server{URL: "http://" + address, t: t, dir: t.TempDir()}
	s.check(os.MkdirAll(filepath.Join(s.dir, "data", Bucket), 0o700))
	s.command = []string{Program(t, "minio"), "server", "--quiet", "--address", address, "data"}
	s.env = []string{"MINIO_ROOT_USER=" + AccessKey, "MINIO_ROOT_PASSWORD=" + SecretKey, "MINIO_BROWSER=off", "MINIO_UPDATE=off", "MINIO_CI_CD=on"}
	s.prepare = func() bool { return status(http.MethodGet, s.URL+"/minio/health/cluster", "") == http.StatusOK }
	t.Cleanup(s.Kill)
	s.Restart()
	return s
}

// Program returns the path of a program, preferring the one that .ci/run installs. If the program is missing, it skips
// the test, except in CI.
func Program(t testing.TB, name string) string {
	t.Helper()
	cache, _ := os.UserCacheDir()
	for _, candidate := range []string{filepath.Join(cache, "dormouse-tools", "s3", "bin", name), name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	if os.Getenv("CI") == "true" {
		t.Fatalf("%s is not installed", name)
	}
	t.Skipf("%s is not installed; conda-forge has the packages rclone, seaweedfs, minio-server and duckdb-cli", name)
	return ""
}

// Env returns the environment variables with which a command uses the server.
func (s *Server) Env() []string {
	return []string{"AWS_ENDPOINT_URL=" + s.URL, "AWS_ENDPOINT_URL_S3=", "AWS_REGION=us-east-1", "AWS_CA_BUNDLE=",
		"AWS_ACCESS_KEY_ID=" + AccessKey, "AWS_SECRET_ACCESS_KEY=" + SecretKey, "AWS_SESSION_TOKEN="}
}

// Kill ends the server with SIGKILL.
func (s *Server) Kill() {
	if s.process != nil {
		_ = s.process.Process.Kill()
		_ = s.process.Wait() // reports the signal
		s.process = nil
	}
}

// Restart kills the server if it is running, starts it with the same address and data, and waits until it responds.
func (s *Server) Restart() {
	s.t.Helper()
	s.Kill()
	var log strings.Builder
	c := exec.Command(s.command[0], s.command[1:]...)
	c.Dir = s.dir
	c.Env = append([]string{"HOME=" + s.dir, "TMPDIR=" + s.dir}, s.env...)
	c.Stdout = &log
	c.Stderr = &log
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	s.check(c.Start())
	s.process = c
	for began := time.Now(); status(http.MethodGet, s.URL, "") == 0 || !s.prepare(); time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > 2*time.Minute {
			s.Kill()
			s.t.Fatalf("the S3 server does not respond:\n%s", &log)
		}
	}
}

// status sends a request, and returns the status of the response, or 0 if there is none.
func status(method, url, body string) int {
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return 0
	}
	response, err := (&http.Client{Timeout: 10 * time.Second}).Do(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}

func (s *Server) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}
