// Package s3backuptest tests the backup and restore commands against a real S3 server on loopback.
package s3backuptest

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"dormouse/bench/api"
	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/s3test"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

// site is a node and an S3 server.
type site struct {
	*testing.T
	program string
	node    *server.Process
	s3      *s3test.Server
	random  *rand.Rand
	env     []string
	file    string // the path of the last uploaded file in the API
}

func newSite(t *testing.T) *site {
	suite.Integration(t)
	t.Setenv("DORMOUSE_PASSWORD", "a password for this test")
	start := s3test.Start
	if os.Getenv("S3") == "seaweedfs" {
		start = s3test.StartSeaweedFS
	}
	s := &site{T: t, s3: start(t), program: servertest.Build(t), random: seedtest.Rand(t)}
	s.node = s.startNode(t.TempDir())
	key, err := os.ReadFile(filepath.Join(s.node.Data(), "seal.key"))
	s.check(err)
	copied := filepath.Join(t.TempDir(), "seal.key")
	s.check(os.WriteFile(copied, key, 0o600))
	s.env = append(s.s3.Env(), "HOME="+t.TempDir(), "DORMOUSE_API="+s.node.API(), "DORMOUSE_PASSWORD="+os.Getenv("DORMOUSE_PASSWORD"),
		"DORMOUSE_SEAL_KEY_FILE="+copied)
	return s
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) startNode(data string, flags ...string) *server.Process {
	node, err := server.Start(s.Context(), server.Options{Program: s.program, Data: data, Flags: append(flags, "--shards", "4")})
	s.check(err)
	s.Cleanup(func() { node.Close() })
	return node
}

// replaceFile deletes the previous file from the node, and uploads a new one.
func (s *site) replaceFile() []byte {
	if s.file != "" {
		_, err := api.Call(s.Context(), http.MethodDelete, s.node.API()+s.file, nil)
		s.check(err)
	}
	content := make([]byte, 5<<20)
	for i := range content {
		content[i] = byte(s.random.Uint32())
	}
	address, err := api.Upload(s.Context(), s.node.API(), "file", content)
	s.check(err)
	s.file = strings.TrimPrefix(address, s.node.API())
	return content
}

// with returns the site with a further environment variable for its commands.
func (s site) with(variable string) *site {
	s.env = append(slices.Clone(s.env), variable)
	return &s
}

func (s *site) command(args ...string) *exec.Cmd {
	c := exec.CommandContext(s.Context(), s.program, args...)
	c.Env = s.env
	return c
}

// run runs a command, and checks its status and that its output contains a text, but no secret.
func (s *site) run(status int, text string, args ...string) string {
	s.Helper()
	c := s.command(args...)
	output, err := c.CombinedOutput()
	if c.ProcessState.ExitCode() != status || !bytes.Contains(output, []byte(text)) || bytes.Contains(output, []byte(s3test.SecretKey)) {
		s.Fatalf("%q: %v, want status %d and %q:\n%s", args, err, status, text, output)
	}
	return string(output)
}

func (s *site) verified(location string) []string {
	s.Helper()
	return regexp.MustCompile(`s3://.*\.json`).FindAllString(s.run(0, "All checksums are correct", "backup", "--verify", location), -1)
}

// rclone copies between directories and the S3 server.
func (s *site) rclone(from, to string) {
	s.Helper()
	remote := strings.NewReplacer("s3://", ":s3:")
	c := exec.Command(s3test.Program(s, "rclone"), "copy", "--checksum", remote.Replace(from), remote.Replace(to), "--s3-provider=Other",
		"--s3-endpoint="+s.s3.URL, "--s3-access-key-id="+s3test.AccessKey, "--s3-secret-access-key="+s3test.SecretKey, "--s3-no-check-bucket")
	c.Env = []string{"HOME=" + s.TempDir()}
	if output, err := c.CombinedOutput(); err != nil {
		s.Fatalf("rclone: %v\n%s", err, output)
	}
}

func TestBackupsInS3(t *testing.T) {
	const location = "s3://backups/größe 1+1"
	s := newSite(t)
	content, file := s.replaceFile(), s.file
	neighbours := []string{location + "0/", location + "/packs/", "s3://backups"}
	for _, other := range neighbours {
		s.run(0, "Saved", "backup", other)
	}
	s.run(0, "MB of encrypted data", "backup", location)
	s.run(0, "kB of encrypted data", "backup", location+"/")
	s.replaceFile()
	s.run(0, "Older backups removed: 1", "backup", location, "--keep", "2")
	data := t.TempDir()
	s.run(0, "Restored", "restore", s.verified(location)[0], "--data", data)
	restored := s.startNode(data, "--seal-key-file", filepath.Join(s.node.Data(), "seal.key"))
	request, err := http.NewRequest(http.MethodGet, restored.API()+file, nil)
	s.check(err)
	api.Authorize(request)
	response, err := http.DefaultClient.Do(request)
	s.check(err)
	defer response.Body.Close()
	if got, err := io.ReadAll(response.Body); !bytes.Equal(got, content) {
		t.Errorf("the restored file differs: %d bytes, %v", len(got), err)
	}
	s.run(0, "Older backups removed: 2", "backup", location, "--keep", "1")
	for _, other := range neighbours {
		s.verified(other)
	}

	for _, args := range [][]string{{"backup"}, {"backup", "--list"}, {"restore", "--dry-run"}} {
		s.with("AWS_SECRET_ACCESS_KEY="+s3test.SecretKey+"x").run(1, "check the credentials", append(args, location)...)
		s.run(1, `the bucket "missing" does not exist`, append(args, "s3://missing/a/")...)
		s.run(2, "without a host, credentials", append(args, "s3://id:"+s3test.SecretKey+"@backups/")...)
	}
	s.run(1, "not a dormouse backup", "backup", "--list", "s3://backups/empty/")
	key := filepath.Join(t.TempDir(), "key")
	s.check(os.WriteFile(key, bytes.Repeat([]byte("1f"), 32), 0o600))
	s.run(1, "seal key does not match", "restore", "--dry-run", "--seal-key-file", key, location)

	local := t.TempDir()
	s.rclone(location, local)
	s.run(0, "is intact", "restore", "--dry-run", local)
	packs, _ := filepath.Glob(local + "/packs/*-2??????")
	pack, err := os.ReadFile(packs[0])
	s.check(err)
	pack[len(pack)/2] ^= 1
	s.check(os.WriteFile(packs[0], pack, 0o600))
	s.rclone(local, location)
	s.run(1, filepath.Base(packs[0]), "restore", "--data", t.TempDir(), location)
	s.run(1, filepath.Base(packs[0]), "backup", "--verify", location)
	s.run(0, "fetches it again", "backup", location)
	s.verified(location)

	// The foreign objects push the chunks to the second page of the listing.
	local = t.TempDir()
	s.run(0, "Saved", "backup", local)
	s.check(os.Mkdir(local+"/chunks/0", 0o700))
	for n := range 1001 {
		s.check(os.WriteFile(fmt.Sprint(local, "/chunks/0/", n), nil, 0o600))
	}
	s.rclone(local, "s3://backups/copied")
	s.run(0, "is intact", "restore", "--dry-run", "s3://backups/copied")
	s.run(0, "kB of encrypted data", "backup", "s3://backups/copied", "--keep", "1")
	s.verified("s3://backups/copied")
}

// The moment of each kill is the arrival of a randomly chosen request at a proxy in front of the S3 server.
func TestKillsDuringBackupsToS3(t *testing.T) {
	const location = "s3://backups/nightly/"
	s := newSite(t)
	target, err := url.Parse(s.s3.URL)
	s.check(err)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ErrorLog = log.New(io.Discard, "", 0)
	s.run(0, "Saved", "backup", location)
	for round := range 8 {
		s.replaceFile()
		var remaining atomic.Int32
		remaining.Store(1 + s.random.Int32N([]int32{45, 16, 45, 45}[round%4])) // the node takes part only at the beginning
		reached, ended := make(chan struct{}), make(chan struct{})
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if remaining.Add(-1) == 0 {
				close(reached)
			}
			forward.ServeHTTP(w, r)
		}))
		c := s.with("AWS_ENDPOINT_URL="+proxy.URL).command("backup", location, "--keep", "1")
		before := s.verified(location)
		s.check(c.Start())
		go func() { _ = c.Wait(); close(ended) }()
		select {
		case <-reached:
		case <-ended:
		}
		switch round % 4 {
		case 0:
			_ = c.Process.Kill() // it may have ended
		case 1:
			s.check(s.node.Kill())
			s.check(s.node.Start(t.Context()))
		case 2:
			s.s3.Restart()
		case 3:
			s.s3.Kill()
			_ = c.Process.Kill()
			s.s3.Restart()
		}
		<-ended
		proxy.Close()
		after := s.verified(location)
		for _, backup := range after {
			s.run(0, "is intact", "restore", "--dry-run", backup)
		}
		mayKeepOlder := round%4 == 1 // a node that is down cannot confirm the new backup
		hasNew := slices.ContainsFunc(after, func(backup string) bool { return !slices.Contains(before, backup) })
		if c.ProcessState.Success() && (!hasNew || len(after) > 1 && !mayKeepOlder) {
			t.Fatalf("a successful backup has turned %q into %q", before, after)
		}
	}
	s.run(0, "Saved", "backup", location, "--keep", "1")
	s.run(0, "Restored", "restore", location, "--data", t.TempDir())
}
