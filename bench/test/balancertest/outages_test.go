package balancertest

import (
	"fmt"
	"net/http"
	"syscall"
	"testing"

	"dormouse/bench/server"
)

// startZones grows a cluster zone by zone, and returns it with the nodes of its first zone.
func startZones(t *testing.T) (c *cluster, firstZone []*node) {
	c = startCluster(t, []string{"a", "a", "b", "b", "c", "c"})
	firstZone = c.nodes[:2]
	c.awaitGroups("no group depends on the first zone", func(g group) bool { return 2*g.countVoters(firstZone...) < len(g.Voters) })
	return c, firstZone
}

func TestSixNodesLoseAZone(t *testing.T) {
	c, zone := startZones(t)
	f := c.startFleet()
	c.signal(syscall.SIGKILL, zone...)
	f.awaitValues()
	c.awaitHAProxy()
	c.awaitStatus("/readyz", http.StatusOK, c.nodes[2:]...)
	f.verify()
}

// Suspended processes cause neither ICMP errors nor TCP resets, like the machines of a zone without power.
func TestZoneFallsSilentAndReturns(t *testing.T) {
	c, zone := startZones(t)
	f := c.startFleet()
	c.startNginxCheck()
	c.signal(syscall.SIGSTOP, zone...)
	c.awaitMarkedDown(zone...)
	f.awaitValues()
	c.awaitHAProxy()

	c.signal(syscall.SIGCONT, zone...)
	c.awaitMarkedDown()
	f.awaitValues()
	f.verify()
}

func TestFiveNodesLoseTwo(t *testing.T) {
	c := startCluster(t, make([]string, 5), "--repair-after=10s")
	pair, others := c.chooseMajority()
	f := c.startFleet()
	pair[0].kill()
	f.awaitValues()
	c.awaitGroups("the first node's replicas are rebuilt", func(g group) bool { return g.countVoters(pair[0]) == 0 })
	pair[1].kill()
	f.awaitValues()
	c.awaitHAProxy()
	c.awaitStatus("/readyz", http.StatusOK, others...)
	f.verify()
}

func TestHealthChecksInAPartialOutage(t *testing.T) {
	const chartProbe = "/readyz?partial=true"
	c := startCluster(t, make([]string, 5))
	pair, others := c.chooseMajority()
	c.signal(syscall.SIGKILL, pair...)
	c.awaitStatus("/readyz", http.StatusServiceUnavailable, others...)
	c.awaitStatus("/servez", http.StatusOK, others...)
	c.awaitStatus(chartProbe, http.StatusOK, others...)

	t.Log("a node restarts during the outage")
	n := others[0]
	n.kill()
	c.start(n)
	c.awaitStatus(chartProbe, http.StatusOK, n)
	await(t, "HAProxy has checked the node five times", func() error {
		count, err := server.Counter(t.Context(), c.url(n.host), `dormouse_http_requests_total{method="GET",route="/servez",status="200"}`)
		if err == nil && count < 5 {
			err = fmt.Errorf("%v checks have passed", count)
		}
		return err
	})
	c.awaitHAProxy()

	t.Log("the node is cut off from all others")
	c.signal(syscall.SIGSTOP, others[1:]...)
	c.awaitStatus("/servez", http.StatusServiceUnavailable, n)
	c.awaitStatus(chartProbe, http.StatusServiceUnavailable, n)
	c.signal(syscall.SIGCONT, others[1:]...)
	c.awaitStatus("/servez", http.StatusOK, others...)
}
