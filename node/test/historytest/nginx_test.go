package historytest

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	benchapi "dormouse/bench/api"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/ports/portstest"
	"dormouse/node/app/apptest"
)

// nginxConfig leaves all that concerns proxying at its default. Before version 1.29.7, that includes HTTP/1.0.
const nginxConfig = `daemon off; master_process off; pid nginx.pid; events {}
http {
	access_log off; client_body_temp_path body; proxy_temp_path proxy;
	fastcgi_temp_path unused; uwsgi_temp_path unused; scgi_temp_path unused;
	server { listen %s; location / { proxy_pass %s; } }
}`

// startNginx returns the URL of nginx in front of the node.
func (n node) startNginx() string {
	program, err := exec.LookPath("nginx")
	if err != nil {
		program, err = exec.LookPath("/usr/sbin/nginx")
	}
	if err != nil && os.Getenv("CI") != "true" {
		n.t.Skip("nginx is not installed")
	}
	must(n.t, err)
	dir := n.t.TempDir()
	address := portstest.Reserve(n.t).Address(0).String()
	must(n.t, os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, nginxConfig, address, n.API()), 0o600))
	c := exec.Command(program, "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	c.Stderr = n.t.Output()
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(n.t, c.Start())
	n.t.Cleanup(func() {
		_ = c.Process.Kill()
		_ = c.Wait() // it reports the signal
	})
	must(n.t, apptest.Eventually(func() error {
		_, err := benchapi.Call(n.t.Context(), http.MethodGet, "http://"+address+"/livez", nil)
		return err
	}))
	return "http://" + address
}

// loadBulkyReadings gives the first meter readings whose type has the given length.
func (n node) loadBulkyReadings(count, typeLength int) {
	file := bytes.NewBufferString("endpoint,time,series,value\n")
	first := time.Now().UTC().Add(-time.Duration(count) * time.Minute)
	for i := range count {
		fmt.Fprintf(file, "%s,%s,water.used,%d\n", meterName(0), first.Add(time.Duration(i)*time.Minute).Format(time.RFC3339), i)
	}
	n.load("?type="+strings.Repeat("t", typeLength), file)
}

func TestAnExportThroughNginxIsCompleteOrFailsVisibly(t *testing.T) {
	suite.Integration(t)
	const readings = 100_000
	const password = "a password for this test"
	t.Setenv("DORMOUSE_PASSWORD", password)
	program := servertest.Build(t)
	n, _ := startCluster(t, program, 1, 1)
	proxy := n.startNginx()
	n.loadBulkyReadings(readings, 500)
	get := func(path string) io.ReadCloser {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, proxy+path, nil)
		must(t, err)
		benchapi.Authorize(request)
		request.Header.Set("Accept-Encoding", "identity") // gzip would reveal a missing end by itself
		response, err := http.DefaultClient.Do(request)
		must(t, err)
		t.Cleanup(func() { _ = response.Body.Close() })
		if response.StatusCode != http.StatusOK {
			t.Fatal(response.Status)
		}
		return response.Body
	}
	whole, err := io.ReadAll(get(exportCSV))
	if rows := bytes.Count(whole, []byte("\n")) - 1; err != nil || rows != readings {
		t.Fatalf("the export has %d rows: %v", rows, err)
	}

	output := filepath.Join(t.TempDir(), "readings.parquet")
	command := exec.Command(program, "measurements", "export", "--output", output, "--api", proxy)
	command.Env = []string{"HOME=" + t.TempDir(), "DORMOUSE_PASSWORD=" + password}
	said, err := command.CombinedOutput()
	saved, _ := os.ReadFile(output)
	if err != nil || string(saved) != n.get(exportParquet) {
		t.Fatalf("the command has saved %d bytes that differ from the export: %v\n%s", len(saved), err, said)
	}

	// nginx reads ahead of its client, so a fast node may finish before it is killed. The attempt is then repeated.
	for attempt := 1; ; attempt++ {
		body := get(exportCSV)
		must(t, n.Kill())
		part, err := io.ReadAll(body)
		switch {
		case err != nil:
			return
		case len(part) != len(whole):
			t.Fatalf("%d of %d bytes look like a complete export", len(part), len(whole))
		case attempt == 20:
			t.Fatal("no export could be interrupted")
		}
		must(t, n.Start(t.Context()))
	}
}
