package cli

import (
	"bytes"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFailedRequestsSayWhatHelps(t *testing.T) {
	refuse := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	plain, secure := httptest.NewServer(refuse), httptest.NewUnstartedServer(refuse)
	defer plain.Close()
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer secure.Close()
	ca := filepath.Join(t.TempDir(), "http.crt")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, environment := range map[string]map[string]string{
		"neither a password (DORMOUSE_PASSWORD)": {APIVariable: plain.URL},
		"the user name or password is wrong":     {APIVariable: secure.URL, CAVariable: ca, PasswordVariable: "x"},
		"wrong, has expired or was revoked":      {APIVariable: plain.URL, TokenVariable: "x"},
		"set DORMOUSE_CA":                        {APIVariable: secure.URL},
		"is not valid for this host name":        {APIVariable: strings.Replace(secure.URL, "127.0.0.1", "localhost", 1), CAVariable: ca},
		"use " + secure.URL:                      {APIVariable: strings.Replace(secure.URL, "https", "http", 1)},
		"use " + plain.URL:                       {APIVariable: strings.Replace(plain.URL, "http", "https", 1)},
	} {
		var told bytes.Buffer
		status := Run("shards", nil, System{Out: io.Discard, Err: &told, Getenv: func(name string) string { return environment[name] }})
		if status != Failed || !strings.Contains(told.String(), want) {
			t.Errorf("status %d, %q; want %q", status, &told, want)
		}
	}
}

func TestSecretsAreReadLineByLine(t *testing.T) {
	s := System{In: strings.NewReader("\ufefffirst\r\n second \nthird")}
	for _, want := range []string{"first", " second ", "third", ""} {
		if got, err := s.secret("Key"); got != want || err != nil {
			t.Errorf("%q, %v; want %q", got, err, want)
		}
	}
}
