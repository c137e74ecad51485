package app_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// diagnosed waits until `dormouse doctor` with some flags ends with a status and has findings
// of exactly these codes. It returns all that the command says.
func (m *mate) diagnosed(status int, codes string, flags ...string) (text string) {
	m.t.Helper()
	check(m.t, apptest.Eventually(func() error {
		var out strings.Builder
		got := cli.Run("doctor", append(flags, "--json"), cli.System{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: m.variable})
		var d api.Diagnosis
		err := json.Unmarshal([]byte(out.String()), &d)
		var found []string
		for _, f := range d.Findings {
			if f.Code != "disk_low" || len(flags) == 0 { // with --data, the marks are not those of the tests
				found = append(found, f.Code)
			}
		}
		if text = out.String(); err != nil || got != status || strings.Join(found, " ") != codes {
			<-time.After(lookEvery)
			return fmt.Errorf("doctor at %s ends with %d, want %d and %q: %s", m.name, got, status, codes, text)
		}
		return nil
	}))
	return text
}

func (m *mate) isWell() string {
	m.t.Helper()
	return m.diagnosed(cli.Done, "")
}

func mentions(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in %s", part, text)
		}
	}
}

// The cures of the findings on certificates work, and every node knows of a backup.
func TestDoctorOnCertificatesAndBackups(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a, b := newMate(t, "a"), newMate(t, "b")
	shareSeal(t, a, b)
	old, next, files := filepath.Join(t.TempDir(), "ca"), filepath.Join(t.TempDir(), "ca"), t.TempDir()
	issue := func(ca string, more ...string) {
		for _, name := range []string{"a", "b"} {
			a.tell(slices.Concat([]string{"certs", "issue", "--dir", ca, "--name", name, "--out", filepath.Join(files, name), "--force"}, more)...)
		}
	}
	a.tell("certs", "init", "--dir", old, "--days", "20")
	issue(old, "--days", "5")
	trusted := filepath.Join(files, "trusted.crt")
	trust := func(cas ...string) {
		var text []byte
		for _, ca := range cas {
			text = append(text, must[[]byte](t)(os.ReadFile(filepath.Join(ca, "ca.crt")))...)
		}
		check(t, os.WriteFile(trusted, text, 0o600))
	}
	trust(old)
	for _, m := range []*mate{a, b} {
		m.flags = append(m.flags, "--cluster-cert", filepath.Join(files, m.name, "node.crt"), "--cluster-key", filepath.Join(files, m.name, "node.key"),
			"--cluster-ca", trusted, "--cluster-key-file", filepath.Join(old, "cluster.key"))
	}
	a.start()
	b.start(a)
	mentions(t, a.diagnosed(3, "two_nodes certificate_expiring certificate_expiring"),
		"The cluster certificate of nodes a and b expires in 4 days", "The CA of the cluster certificate of nodes a and b expires in 19 days")

	a.tell("certs", "init", "--dir", next)
	trust(old, next)
	a.tell("reload")
	issue(next)
	a.tell("reload")
	mentions(t, a.diagnosed(3, "two_nodes"), "No backup has been made yet")

	a.tell("backup", filepath.Join(files, "backup.tar"))
	b.answers(api.DoctorPath, http.StatusOK, "The last backup was saved on")
	b.terminate()
	b.start(a)
	mentions(t, b.diagnosed(3, "two_nodes"), "The last backup was saved on")
}

func TestDoctorOnDownloadsAndRights(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	taken := must[net.Listener](t)(net.Listen("tcp", "127.0.0.1:0"))
	defer taken.Close()
	m := newMate(t, "single")
	shareSeal(t, m)
	closed := m.address(0) // a single node does not gossip
	m.startWith("--firmware-http", taken.Addr().String(), "--firmware-url", "https://"+closed+",coap://"+closed+",coaps://"+m.address(5))
	mentions(t, m.diagnosed(3, "download_unreachable download_port download_unreachable"),
		"coap://"+closed, "address already in use", "https://"+closed+", but cannot reach that address (connection refused)")
	m.terminate()

	m.startWith("--public-host", "127.0.0.1")
	mentions(t, m.isWell(), "at addresses that the nodes themselves can reach")
	must[apptest.Reply](t)(m.api.Expect(http.StatusOK, http.MethodPost, api.BackupPath, "")) // a client that confirms nothing
	mentions(t, m.isWell(), "The last backup was saved on")

	const password = "a word that nobody guesses"
	must[apptest.Reply](t)(m.api.Expect(http.StatusCreated, http.MethodPost, "/tenant/tenants", `{"id":"acme","company":"Acme","adminName":"ann","adminPass":"`+password+`"}`))
	ann := m.api.As("acme/ann", password)
	must[apptest.Reply](t)(ann.Expect(http.StatusForbidden, http.MethodGet, api.DoctorPath, ""))
	must[apptest.Reply](t)(ann.Expect(http.StatusForbidden, http.MethodPost, api.BackupSavedPath, ""))
}
