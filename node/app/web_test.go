package app_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// TestBeyondLoopback: TLS with a certificate of its own, for any name, and the commands
// know it by its file; passwords that come in the clear are not read.
func TestBeyondLoopback(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	c.HTTP = "0.0.0.0:0"
	a := must[*app.App](t)(app.New(c, app.Options{Store: small}))
	t.Cleanup(func() { check(t, a.Stop()) })
	check(t, a.Start())
	_, port, _ := strings.Cut(a.HTTP().String(), "]:")
	file := filepath.Join(c.Data, "http.crt")
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must[[]byte](t)(os.ReadFile(file)))
	api := apptest.NewAPI("127.0.0.1:" + port)
	api.Client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	t.Cleanup(api.Close)
	if r := must[apptest.Reply](t)(api.Do("GET", "/livez", "")); r.Status != http.StatusBadRequest {
		t.Errorf("without TLS: %d %s", r.Status, r.Body)
	}
	api.Base = "https://localhost:" + port
	r := must[apptest.Reply](t)(api.Expect(200, "GET", "/platform", ""))
	if !strings.Contains(string(r.Body), api.Base+"/inventory") {
		t.Errorf("its links are %s", r.Body)
	}
	environment := map[string]string{cli.APIVariable: api.Base, cli.PasswordVariable: api.Password, cli.CAVariable: file}
	var out, told strings.Builder
	if status := cli.Run("members", []string{"list"}, cli.System{Out: &out, Err: &told, Getenv: func(name string) string { return environment[name] }}); status != cli.Done {
		t.Errorf("%d: %s", status, &told)
	}
}

// TestFirstPassword is told once, and is good from then on, for a node that starts again too.
func TestFirstPassword(t *testing.T) {
	t.Parallel()
	c := settings(t.TempDir())
	c.AdminPassword = ""
	var told []string
	announced := make(chan []string, 2)
	o := app.Options{Store: small, Announce: func(user, password string) { announced <- []string{user, password} }}
	for range 2 {
		a := must[*app.App](t)(app.New(c, o))
		check(t, a.Start())
		check(t, apptest.Eventually(func() error { // Start waits for it only some seconds
			for len(announced) > 0 {
				told = append(told, <-announced...)
			}
			if told == nil {
				return errors.New("no password is told")
			}
			return nil
		}))
		if len(told) != 2 || told[0] != "management/admin" || len(told[1]) != 24 {
			t.Fatalf("told %q", told)
		}
		api := apptest.NewAPI(a.HTTP().String()).As(told[0], told[1])
		must[apptest.Reply](t)(api.Expect(200, "GET", "/cluster/nodes", ""))
		api.Close()
		check(t, a.Stop())
		c.AdminPassword = "says nothing any more"
	}
}
