package interop

import (
	"bytes"
	"context"
	"crypto/rand"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device/secure"
	"dormouse/bench/device/secure/securetest"
	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

// libcoap and curl download the URI that a device was given, until its update is cancelled.
func TestFirmwareDownloads(t *testing.T) {
	suite.Integration(t)
	const key = "sixteen byte key"
	n, image := start(t), make([]byte, 150_001)
	rand.Read(image)
	file, err := n.UploadFile(image)
	if err != nil {
		t.Fatal(err)
	}
	curl := []string{"--silent", "--show-error", "--fail", "--noproxy", "*", "--continue-at", "-"}
	for name, c := range map[string]struct {
		scheme, program, debian string
		arguments               []string
		has                     int // bytes of an earlier try
		refusal                 string
	}{
		"plain":   {"coap", "coap-client-notls", "libcoap3-bin", nil, 0, "4.04"},
		"openssl": {"coaps", "coap-client-openssl", "libcoap3-bin", []string{"-b", "1024", "-u", "openssl", "-k", key}, 0, "4.04"},
		"gnutls":  {"coaps", "coap-client-gnutls", "libcoap3-bin", []string{"-b", "256", "-u", "gnutls", "-k", key}, 0, "4.04"},
		"resumed": {"http", "curl", "curl", curl, 70_001, "404"},
		"tls":     {"https", "curl", "curl", append([]string{"--insecure"}, curl...), 0, "404"},
	} {
		t.Run(name, func(t *testing.T) {
			check := func(err error) {
				if t.Helper(); err != nil {
					t.Fatal(err)
				}
			}
			program, server := tool(t, c.program, c.debian), n.coap
			if c.scheme == "coaps" {
				check(n.Provision(name, name, []byte(key)))
				server = securetest.Tunnel(t, n.coaps, secure.Options{Identity: name, Key: []byte(key)})
			}
			d, err := apptest.NewPuller(server, name, c.scheme)
			check(err)
			defer d.Close()
			op, err := n.Submit(d.ID, "fwupdate meter;2.0;"+file, "")
			check(err)
			uri, err := d.URI()
			check(err)
			download := func() (got []byte, said string) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				to := filepath.Join(t.TempDir(), "image")
				check(os.WriteFile(to, image[:c.has], 0o600))
				out, _ := exec.CommandContext(ctx, program, append(c.arguments, "-o", to, uri.String())...).CombinedOutput()
				got, err := os.ReadFile(to)
				check(err)
				return got, string(out)
			}
			if got, said := download(); uri.Scheme != c.scheme || !bytes.Equal(got, image) {
				t.Errorf("%s: %d bytes that are not the image\n%s", uri, len(got), said)
			}
			if code, err := d.Update(); code != coap.Changed {
				t.Errorf("an Update after the download: %s, %v", code, err)
			}
			_, err = n.Expect(http.StatusNoContent, http.MethodDelete, platform.OperationsPath+"/"+op.ID.String(), "")
			check(err)
			if got, said := download(); len(got) != c.has || !strings.Contains(said, c.refusal) {
				t.Errorf("after the end of the job: %d bytes\n%s", len(got), said)
			}
		})
	}
}
