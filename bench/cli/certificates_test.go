package cli

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"os"
	"strings"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/device/secure"
	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
)

// until is an output that ends a context once it has a text.
type until struct {
	strings.Builder
	text   string
	cancel context.CancelFunc
}

func (u *until) Write(b []byte) (int, error) {
	u.Builder.Write(b)
	if strings.Contains(u.String(), u.text) {
		u.cancel()
	}
	return len(b), nil
}

func TestCertificatesAtANode(t *testing.T) {
	suite.Integration(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	node, err := server.Start(t.Context(), server.Options{Program: servertest.Build(t)})
	check(err)
	defer node.Close()
	t.Chdir(t.TempDir())
	const scenario = `
groups:
  - {name: cid, devices: 5, security: x509-cid, nat-timeout: 1ms}
  - {name: classic, devices: 3, security: x509, suite: cbc, nat-timeout: 1ms}
phases:
  - {name: join, load: [{group: cid, do: register}, {group: classic, do: register}]}
  - {name: rest, duration: 10ms}
  - name: wake
    load: [{group: cid, do: update, once: yes}, {group: classic, do: update, once: yes}]
    expect: [ok = 8, handshakes = 3]`
	ca, err := secure.NewAuthority()
	check(err)
	meter, err := ca.Issue("meter")
	check(err)
	key, err := x509.MarshalPKCS8PrivateKey(meter.Key)
	check(err)
	for name, content := range map[string][]byte{"s.yaml": []byte(scenario), "meter.der": meter.Chain[0], "meter.key": key, "ca.der": ca.Certificate.Raw} {
		check(os.WriteFile(name, content, 0o600))
	}
	at := " --server coaps://" + node.CoAPS().String()
	for _, c := range []struct{ args, want string }{
		{"run s.yaml --quiet --api " + node.API(), "met: 8"},
		{"run s.yaml --quiet --api " + node.API(), "met: 8"}, // the devices are there already
		{"device --x509 --provision " + node.API(), "device-0: registered"},
		{"device --certificate meter.der --key meter.key --provision " + node.API(), "meter: de-registered"},
	} {
		if strings.Contains(c.args, "meter.der") {
			trusted := node.API() + "/tenant/tenants/management/trusted-certificates"
			if list, err := api.Call(t.Context(), "GET", trusted, nil); err != nil || strings.Contains(string(list), "fingerprint") {
				t.Errorf("the runs have left %s, %v", list, err)
			}
			_, err = api.Call(t.Context(), "POST", trusted, []byte(`{"status":"ENABLED","certInPemFormat":"`+base64.StdEncoding.EncodeToString(ca.Certificate.Raw)+`"}`))
			check(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		out := &until{text: ": registered at", cancel: cancel}
		if status := run(ctx, strings.Fields(c.args+at), out, out); status != 0 || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: status %d, want %q in\n%s", c.args, status, c.want, out)
		}
		cancel()
	}
}
