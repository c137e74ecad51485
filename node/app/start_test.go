package app_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/config"
)

// TestAPortThatIsTaken: whichever it is, alone or in a cluster, New or Start names it and
// gives all back.
func TestAPortThatIsTaken(t *testing.T) {
	suite.Integration(t)
	tcp := must[net.Listener](t)(net.Listen("tcp4", standing(t)[0])) // the next ports are free: a cluster binds them first
	defer tcp.Close()
	udp := must[net.PacketConn](t)(net.ListenPacket("udp4", "127.0.0.1:0"))
	defer udp.Close()
	for name, take := range map[string]func(c *config.Config) string{
		"http":    func(c *config.Config) string { c.HTTP = tcp.Addr().String(); return c.HTTP },
		"coap":    func(c *config.Config) string { c.CoAP = []string{udp.LocalAddr().String()}; return c.CoAP[0] },
		"coaps":   func(c *config.Config) string { c.CoAPS = []string{udp.LocalAddr().String()}; return c.CoAPS[0] },
		"cluster": func(c *config.Config) string { c.Cluster = tcp.Addr().String(); return c.Cluster },
	} {
		for _, cluster := range []string{"", "127.0.0.1:0"} {
			t.Run(name+" "+cluster, func(t *testing.T) {
				c := settings(t.TempDir())
				c.Cluster = cluster
				taken := take(&c)
				a, err := app.New(c, app.Options{Store: small})
				if err == nil {
					err = a.Start()
					check(t, a.Stop())
				}
				if err == nil || !strings.Contains(err.Error(), taken) || !strings.Contains(err.Error(), "address already in use") {
					t.Errorf("%s: %v", taken, err)
				}
			})
		}
	}
}

// TestAStartThatIsInterrupted: a node that looks for its cluster ends when it is told to.
func TestAStartThatIsInterrupted(t *testing.T) {
	suite.Integration(t)
	c := memberOf(t.TempDir(), "late", "127.0.0.1:1")
	ctx, cancel := context.WithCancel(t.Context())
	logger := slog.New(slog.NewTextHandler(io.Discard, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.String() == "no node in the --join list has responded yet" {
			cancel()
		}
		return a
	}}))
	if _, err := app.New(c, app.Options{Store: small, Context: ctx, Logger: logger}); !errors.Is(err, app.ErrInterrupted) || !strings.Contains(err.Error(), "127.0.0.1:1") {
		t.Error(err)
	}
}

// TestUnknownDevicesOfNoTenant is refused at the start, without a trace of it.
func TestUnknownDevicesOfNoTenant(t *testing.T) {
	c := settings(t.TempDir())
	c.UnknownTenant = "nosuch"
	a := must[*app.App](t)(app.New(c, app.Options{Store: small}))
	if err := a.Start(); err == nil || !strings.Contains(err.Error(), `the tenant "nosuch" does not exist`) {
		t.Error(err)
	}
	check(t, a.Stop())
	c.UnknownTenant = ""
	start(t, c, app.Options{})
}
