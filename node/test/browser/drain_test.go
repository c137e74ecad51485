package browser

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// threeNodes starts the nodes a, b and c, and waits until each votes in all shards and leads some.
func threeNodes(t *testing.T, set func(*config.Config)) []*node {
	t.Helper()
	a := start(t, memberOf("a"), set)
	nodes := []*node{a, start(t, memberOf("b", a.cluster), set), start(t, memberOf("c", a.cluster), set)}
	waitFor(t, 3*patience, func() error {
		var l api.Layout
		a.readJSON(t, "/cluster/shards", &l)
		for _, s := range l.Shards {
			if len(s.Voters) < 3 || len(s.Wanted) > 0 && s.Leader != s.Wanted[0] {
				return fmt.Errorf("a shard is not in its place: %+v", s)
			}
		}
		return nil
	})
	return nodes
}

// waitFor tries until there is no error.
func waitFor(t *testing.T, most time.Duration, try func() error) {
	t.Helper()
	for deadline := time.Now().Add(most); ; <-time.After(200 * time.Millisecond) {
		if err := try(); err == nil {
			return
		} else if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// balancer sends each request to the first of the nodes that takes the connection.
func balancer(t *testing.T, nodes ...*node) *node {
	return startBalancer(t, func() []*node { return nodes })
}

// roundRobinBalancer sends each request to another node than the one before.
func roundRobinBalancer(t *testing.T, nodes ...*node) *node {
	var turn atomic.Int64
	return startBalancer(t, func() []*node { return slices.Concat(nodes[int(turn.Add(1))%len(nodes):], nodes) })
}

func startBalancer(t *testing.T, candidates func() []*node) *node {
	dial := func(context.Context, string, string) (conn net.Conn, err error) {
		for _, n := range candidates() {
			if conn, err = net.Dial("tcp", n.address); err == nil {
				break
			}
		}
		return conn, err
	}
	server := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", r.In.Host },
		Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true},
		ErrorLog:  log.New(io.Discard, "", 0),
	})
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	return &node{address: server.Listener.Addr().String()}
}

// inspect judges the open page like every other, in a state that only a scenario reaches.
// With SHOTS it takes its pictures.
func (w *window) inspect(name string) {
	w.t.Helper()
	if dir := os.Getenv("SHOTS"); dir != "" {
		w.shoot(ask[string](w, "location.pathname + location.search"), filepath.Join(dir, name))
	}
	w.checkOpenPage()
}

// checkOpenPage judges the open page in all sizes and colours.
func (w *window) checkOpenPage() {
	w.t.Helper()
	axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	if err != nil {
		missing(w.t, "axe-core is not installed (npm ci in node/test/browser): %v", err)
	}
	w.colours("light")
	w.suits(string(axe))
	w.resize(desktop)
}

// Both browsers are served by the very node that is taken away.
func TestDrainAndStop(t *testing.T) {
	t.Parallel()
	nodes := threeNodes(t, acceptUnknown)
	a, c := nodes[0], nodes[2]
	device := a.page(t, a.device(t, "heat-1"))
	front := balancer(t, c, a)
	owner, operator := open(t, front, desktop), open(t, front, desktop)
	owner.signIn("admin", apptest.AdminPassword)
	operator.signIn("admin", apptest.AdminPassword)

	owner.press("Cluster")
	owner.see("The cluster can currently tolerate the failure or shutdown of any one node.")
	owner.see("All checks passed.")
	owner.inspect("cluster-three")
	owner.press("Add a node")
	owner.see("--join " + a.cluster)
	owner.press("Drain c")
	owner.see("Draining moves this node's 8 shards to 2 other nodes.")
	owner.press("Drain the node")
	owner.see("fewer than three nodes hold the data")
	owner.expected("409")
	owner.press("Drain the node")
	operator.visit(device)
	operator.see("Apodemus")
	operator.visit("/ui/")
	operator.see("Live, c")
	owner.see("Node c is drained")
	owner.inspect("cluster-drained")
	owner.press("Stop…")
	owner.press("Stop the node")
	owner.see("Node c is stopping")
	select {
	case err := <-c.failed: // as the program does
		if c.stop(); !errors.Is(err, app.ErrStopAsked) {
			t.Fatal(err)
		}
	case <-time.After(patience):
		t.Fatal("node c was not told to stop")
	}

	a.device(t, "heat-2")
	operator.see("All 2 devices are on time") // without a reload
	operator.press("Devices")
	operator.see("heat-2")
	operator.see("Live, a")

	owner.press("Continue to the cluster")
	owner.see("The cluster cannot currently tolerate the failure or shutdown of any node.")
	owner.see("Node c is drained and stopped")
	owner.see("Remove a stopped node on its page.")
	owner.press("Remove c")
	owner.press("Remove the node")
	owner.see("Node c was removed")
	owner.visit("/ui/cluster/b/stop")
	owner.see("would lose its majority")
	if _, err := a.Expect(http.StatusConflict, http.MethodPost, "/cluster/nodes/b/stop", ""); err != nil {
		t.Error(err)
	}

	// It fails all the same: the cluster page still comes, but other pages cannot check the login.
	operator.visit("/ui/alarms")
	operator.see("Live, ")
	nodes[1].stop()
	operator.see("This page is out of date.")
	operator.see("Not live since")
	operator.visit("/ui/cluster")
	operator.see("not served")
	operator.see("because node b is missing")
	operator.see("Some shards are unavailable already")
	operator.see("The repair of node b")
	operator.inspect("cluster-findings")
	operator.visit("/ui/")
	operator.see("This node cannot check logins at the moment")
	operator.expected("503")
	owner.expected("/ui/events") // the streams broke
	operator.expected("/ui/events")
}
