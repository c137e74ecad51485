package interop

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
)

// announce registers a device with further fields, each behind a comma.
func (n node) announce(t *testing.T, endpoint, fields string) {
	t.Helper()
	body := fmt.Sprintf(`{"endpointId":%q,"securityMode":"NO_SEC"%s}`, endpoint, fields)
	if _, err := n.Expect(http.StatusCreated, http.MethodPost, platform.RegistrationsPath, body); err != nil {
		t.Fatal(err)
	}
}

// TestLibcoapBootstraps: what a device asks first, and how it is refused. The client
// answers nothing, so that the bootstrap itself fails.
func TestLibcoapBootstraps(t *testing.T) {
	suite.Integration(t)
	c, n := startLibcoap(t)
	n.announce(t, "known", "")
	n.announce(t, "sealed", `,"bootstrapSecurityMode":"PSK","bootstrapPskId":"id","bootstrapPskKey":"00"`)
	c.base = "coap://" + n.bootstrap.String()
	for _, tc := range []struct {
		code string
		run  []string
	}{
		{"4.00", []string{"-m", "post", "/bs?ep=unknown"}},
		{"4.00", []string{"-m", "post", "/bs"}},
		{"4.03", []string{"-m", "post", "/bs?ep=sealed"}},
		{"4.15", []string{"-m", "post", "/bs?ep=known&pct=0"}},
		{"4.05", []string{"-m", "get", "/bs?ep=known"}},
		{"4.04", []string{"-m", "post", "-t", "40", "-e", "</3/0>", "/rd?ep=known&lwm2m=1.1"}},
		{"4.04", []string{"-m", "get", "/bspack?ep=unknown"}},
		{"4.01", []string{"-m", "get", "/bspack?ep=sealed"}},
		{"4.06", []string{"-m", "get", "-A", "0", "/bspack?ep=known"}},
		{"2.04", []string{"-m", "post", "/bs?ep=known&pct=112"}},
	} {
		c.last(tc.code, tc.run...)
	}
	if h := c.last("2.05", "-m", "get", "/.well-known/core"); !strings.Contains(h.payload, "</bs>") {
		t.Errorf("discovered %+v", h)
	}
	c.base = "coap://" + n.coap.String()
	c.last("4.04", "-m", "post", "/bs?ep=known")
}

// TestLibcoapFetchesAPack in blocks, each of which is cut from the same whole.
func TestLibcoapFetchesAPack(t *testing.T) {
	suite.Integration(t)
	c, n := startLibcoap(t)
	n.announce(t, "known", "")
	c.base = "coap://" + n.bootstrap.String()
	name := c.file("")
	all := c.ask("-m", "get", "-b", "64", "-A", "110", "-o", name, "/bspack?ep=known")
	whole, err := os.ReadFile(name)
	if err != nil || len(all) < 4 || !strings.Contains(string(whole), `"vs":"coap://`+n.coap.String()+`"`) {
		t.Errorf("%d blocks: %s, %v", len(all), whole, err)
	}
}

// TestSealedBootstrap: the bootstrap server has keys of its own, and knows by them who
// asks.
func TestSealedBootstrap(t *testing.T) {
	suite.Integration(t)
	sealed(t, func(t *testing.T, c libcoap, n node) {
		n.announce(t, "known", fmt.Sprintf(`,"bootstrapSecurityMode":"PSK","bootstrapPskId":"account","bootstrapPskKey":"%x"`, key))
		server := c.provisioned(n, "other")
		c.base = "coaps://" + n.bootstraps.String()
		server.base = c.base
		server.shut("-m", "post", "/bs")
		c.as("account", "another key").shut("-m", "post", "/bs")
		c = c.as("account", key)
		c.last("2.04", "-m", "post", "/bs")
		c.last("2.04", "-m", "post", "/bs?ep=known")
		c.last("4.03", "-m", "post", "/bs?ep=other")
		c.last("2.05", "-m", "get", "/bspack")
		c.base = "coaps://" + n.coaps.String()
		c.shut("-m", "post", "/dp")
	})
}
