package browser

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// memberOf is a node of a cluster in this process.
func memberOf(name string, join ...string) func(*config.Config) {
	return func(c *config.Config) {
		c.Node, c.Cluster, c.Join, c.CoAPS, c.BootstrapCoAPS = name, "127.0.0.1:0", join, nil, nil
		c.SealKey, c.Shards, c.AcceptUnknown = config.Secret(strings.Repeat("5e", 32)), 8, true
	}
}

// TestOneSignIn: who is signed in at one node is so at the others, and after a restart; each
// page shows the devices of all.
func TestOneSignIn(t *testing.T) {
	t.Parallel()
	a := start(t, memberOf("a"))
	b := start(t, memberOf("b", a.cluster))
	for _, n := range []*node{a, b} {
		if err := apptest.Eventually(func() error {
			_, err := n.Expect(http.StatusOK, http.MethodGet, "/readyz", "")
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"heat-1", "heat-2", "heat-3", "heat-4"} { // so that each node leads some
		a.device(t, name)
	}
	w := open(t, a, desktop)
	w.signIn("admin", apptest.AdminPassword)
	for _, n := range []*node{a, b} {
		w.base = "http://" + n.address
		w.visit("/ui/devices")
		for _, name := range []string{"heat-1", "heat-2", "heat-3", "heat-4"} {
			w.see(name)
		}
	}
	w.see("Live, b")
}

func TestASignInOutlivesARestart(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	in := func(c *config.Config) { c.Data = data }
	n := start(t, in)
	w := open(t, n, phone)
	w.signIn("admin", apptest.AdminPassword)
	w.base = "about:blank"
	w.visit("") // else its stream would miss the node
	n.stop()
	w.base = "http://" + start(t, in).address
	w.visit("/ui/me")
	w.see("User of tenant management")
	// The browser fetches the favicon late, so that request may have met the node as it stopped.
	for _, failure := range []string{"CONNECTION_REFUSED", "CONNECTION_RESET", "EMPTY_RESPONSE"} {
		w.expected("net::ERR_" + failure + " http://" + n.address + "/ui/static/mark-")
	}
	w.close() // the cleanups would stop the second node first, while the page still makes requests
}
