package browser

import (
	"log/slog"
	"net/netip"
	"testing"

	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/persistence/store"
)

// node is a running one with a client of its API.
type node struct {
	*apptest.API
	address     string
	coap, coaps netip.AddrPort
	cluster     string // what others join, where it has a cluster
	failed      <-chan error
	stop        func() // which may be called before the end of the test
}

// start runs a node until the end of the test.
func start(t *testing.T, set ...func(*config.Config)) *node {
	t.Helper()
	c := config.Default()
	c.Data, c.HTTP, c.CoAP, c.CoAPS = t.TempDir(), "127.0.0.1:0", []string{"127.0.0.1:0"}, []string{"127.0.0.1:0"}
	c.BootstrapCoAP, c.BootstrapCoAPS, c.PublicHost = c.CoAP, c.CoAPS, "127.0.0.1"
	c.Node = "node-1"
	c.AdminPassword, c.Cache = apptest.AdminPassword, 8<<20
	c.LowSpace, c.FullSpace = 2, 1 // how full the disk of the machine is does not matter
	for _, f := range set {
		f(&c)
	}
	a, err := app.New(c, app.Options{
		Logger: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError})),
		Store:  func(o *store.Options) { o.MemTableBytes, o.BallastBytes = 4<<20, -1 },
	})
	if err != nil {
		t.Fatal(err)
	}
	stop := func() {
		if err := a.Stop(); err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(stop)
	if err := a.Start(); err != nil {
		t.Fatal(err)
	}
	api := apptest.NewAPI(a.HTTP().String())
	t.Cleanup(api.Close)
	n := &node{API: api, address: a.HTTP().String(), coap: a.CoAP()[0], cluster: a.ClusterAddress().String(), stop: stop, failed: a.Failed()}
	if secure := a.CoAPS(); len(secure) > 0 {
		n.coaps = secure[0]
	}
	return n
}

func acceptUnknown(c *config.Config) { c.AcceptUnknown = true }

// device registers a simulated one, which answers until the end of the test.
func (n *node) device(t *testing.T, name string, queries ...string) *apptest.Device {
	t.Helper()
	d, err := apptest.NewDevice(n.coap, name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	if err := d.Register(queries...); err != nil {
		t.Fatal(err)
	}
	return d
}
