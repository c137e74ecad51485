package cli

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
)

const transportsScenario = `
groups:
  - {name: psk, devices: 4, security: dtls, resume: true}
  - {name: x509, devices: 3, security: x509-cid, resume: true}
  - {name: tcp, devices: 2, transport: tcp}
  - {name: tls, devices: 1, transport: tcp, security: x509}
phases:
  - name: join
    load: [{group: psk, do: register}, {group: x509, do: register}, {group: tcp, do: register}, {group: tls, do: register}]
    expect: [ok = 10, handshakes-full = 8, handshakes-resumed = 0, connections = 3]
  - name: observe
    load: [{group: tcp, do: observe}, {group: tls, do: observe}]
  - name: notify
    load: [{group: tcp, do: notify, once: yes}, {group: tls, do: notify, once: yes}]
    expect: [ok = 3]
  - {name: crash, kill-server: true, duration: 100ms}
  - name: resume
    load: [{group: psk, do: connect}, {group: x509, do: connect}]
    expect: [ok = 7, handshakes-full = 0, handshakes-resumed = 7]
  - name: send
    load:
      - {group: psk, do: send, once: yes}
      - {group: x509, do: send, once: yes}
      - {group: tcp, do: send, once: yes}
      - {group: tls, do: send, once: yes}
    expect: [failed = 0, reregistrations = 0, tcp.update.ok = 2, handshakes-full = 1, connections = 3]
  - name: stall
    load: [{group: tls, do: stall, size: 1KiB}]
    expect: [ok = 1]`

func TestResumptionAndTCPAtANode(t *testing.T) {
	suite.Integration(t)
	program := servertest.Build(t)
	t.Chdir(t.TempDir())

	t.Run("scenario", func(t *testing.T) {
		if err := os.WriteFile("s.yaml", []byte(transportsScenario), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		args := []string{"run", "s.yaml", "--quiet", "--spawn", program + " --dtls-resume always"}
		if status := run(t.Context(), args, &out, &out); status != 0 {
			t.Errorf("status %d:\n%s", status, &out)
		}
	})

	node, err := server.Start(t.Context(), server.Options{Program: program, TCP: true, Flags: []string{"--dtls-resume", "always"}})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	const sleeper = "--cid=false --queue --awake 50ms --reconnect-on-wake --resume"
	secured := fmt.Sprintf("%v --provision %s", node.CoAPS(), node.API())
	for _, c := range []struct{ name, flags, until string }{
		{"psk", "--dtls " + sleeper + " --server coaps://" + secured, "session resumed"},
		{"x509", "--x509 " + sleeper + " --server coaps://" + secured, "session resumed"},
		{"tcp", "--server coap+tcp://" + node.CoAP().String(), ": sent"},
		{"tls", "--server coaps+tcp://" + secured, ": sent"},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			out := &until{text: c.until, cancel: cancel}
			args := "device --send /3303/0/5700 --send-every 500ms --prefix " + c.name + "- " + c.flags
			status := run(ctx, strings.Fields(args), out, out)
			text := out.String()
			if status != 0 || !strings.Contains(text, c.until) || !strings.Contains(text, "-0: de-registered") ||
				strings.Count(text, ": registered at") != 1 || strings.Contains(text, "nonce used twice") {
				t.Errorf("status %d, want %q between one Register and a De-register in\n%s", status, c.until, text)
			}
		})
	}
}
