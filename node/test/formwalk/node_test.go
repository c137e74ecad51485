package formwalk

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/persistence/store"
)

// node is a running node with a client of its API.
type node struct {
	*apptest.API
	app *app.App
}

// start runs a node until the end of the test.
func start(t *testing.T, set ...func(*config.Config)) *node {
	t.Helper()
	c := config.Default()
	c.Data, c.HTTP, c.CoAP, c.CoAPS = t.TempDir(), "127.0.0.1:0", []string{"127.0.0.1:0"}, []string{"127.0.0.1:0"}
	c.BootstrapCoAP, c.BootstrapCoAPS, c.PublicHost = c.CoAP, c.CoAPS, "127.0.0.1"
	c.Node, c.AdminPassword, c.Cache, c.Shards = "node-1", apptest.AdminPassword, 8<<20, 4
	c.LowSpace, c.FullSpace = 2, 1 // how full the disk of the machine is does not matter
	c.AcceptUnknown = true
	c.DecoderTargets, c.OutboundTargets = "127.0.0.1/32", "127.0.0.1/32"
	c.Mail.Server, c.Mail.From, c.Mail.Domains = "127.0.0.1:0", "dormouse@example.com", []string{"example.com"}
	for _, f := range set {
		f(&c)
	}
	a, err := app.New(c, app.Options{
		Logger: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError})),
		Store:  func(o *store.Options) { o.MemTableBytes, o.BallastBytes = 4<<20, -1 },
	})
	must(t, err)
	t.Cleanup(func() { must(t, a.Stop()) })
	must(t, a.Start())
	api := apptest.NewAPI(a.HTTP().String())
	t.Cleanup(api.Close)
	return &node{api, a}
}

// startCluster runs nodes with the given names until the end of the test, and waits until all are ready.
func startCluster(t *testing.T, names ...string) (nodes []*node) {
	t.Helper()
	var join []string
	for _, name := range names {
		nodes = append(nodes, start(t, func(c *config.Config) {
			c.Node, c.Cluster, c.Join = name, "127.0.0.1:0", join
			c.SealKey = config.Secret(strings.Repeat("5e", 32))
		}))
		join = []string{nodes[0].app.ClusterAddress().String()}
	}
	for _, n := range nodes {
		must(t, apptest.Eventually(func() error {
			_, err := n.Expect(http.StatusOK, http.MethodGet, "/readyz", "")
			return err
		}))
	}
	return nodes
}

func (n *node) expect(t *testing.T, status int, method, path, body string, header ...string) apptest.Reply {
	t.Helper()
	reply, err := n.Expect(status, method, path, body, header...)
	must(t, err)
	return reply
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
