package faulttest

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/bench/chaos/lab"
	"dormouse/bench/chaos/lab/labtest"
	"dormouse/bench/server"
	"dormouse/internal/testkit/seedtest"
)

// fault is a partial fault that is in force.
type fault struct {
	what    string
	disk    int // the node whose disk is at fault, or -1
	isNamed func(finding) bool
	heal    func()
}

// dropPackets makes the lab's hub drop the packets between nodes that fit any of the nftables matches.
func dropPackets(t *testing.T, matches ...string) {
	if !lab.Inside() {
		t.Fatal("the test has no network namespace of its own")
	}
	rules := "flush ruleset\ntable ip faults {\nchain between {\ntype filter hook forward priority 0;\n"
	for _, match := range matches {
		rules += match + " drop\n"
	}
	nft := exec.Command("nft", "-f", "-")
	nft.Stdin = strings.NewReader(rules + "}\n}\n")
	output, err := nft.CombinedOutput()
	if err != nil {
		t.Fatalf("nft: %v: %s", err, output)
	}
}

// disturbCalls injects an error or a delay into some system calls of a node, until heal is called.
func disturbCalls(t *testing.T, n *server.Process, calls, how string) (heal func()) {
	strace := exec.CommandContext(t.Context(), "strace", "-f", "-qq", "-o", os.DevNull, "-p", fmt.Sprint(n.PID()), "-e", "trace="+calls, "-e", "inject="+calls+":"+how)
	strace.Stderr = os.Stderr
	check(t, strace.Start())
	return func() {
		_ = strace.Process.Kill() // it may have ended with its node
		_ = strace.Wait()
	}
}

const syncCalls = "fsync,fdatasync"

func (c *cluster) breakDisk(r *rand.Rand) fault {
	kinds := []struct{ calls, how, code string }{
		{"pread64", "error=EIO", "disk_fails"},
		{"pread64", "delay_enter=400ms", "disk_slow"},
		{"pread64", "delay_enter=600s", "disk_hangs"},
		{syncCalls, "delay_enter=300ms", "disk_slow"},
		{syncCalls, "delay_enter=2s", "disk_slow"},
		{syncCalls, "delay_enter=600s", "disk_hangs"},
	}
	kind, node := kinds[r.IntN(len(kinds))], r.IntN(len(c.nodes))
	return fault{
		what: fmt.Sprintf("%s at %s: %s", kind.calls, nameOf(node), kind.how), disk: node,
		isNamed: func(f finding) bool { return f.Code == kind.code && slices.Equal(f.Nodes, []string{nameOf(node)}) },
		heal:    disturbCalls(c.t, c.nodes[node], kind.calls, kind.how),
	}
}

func (c *cluster) breakLink(r *rand.Rand) fault {
	kinds := []struct{ match, port string }{
		{"udp dport 7946", "UDP port 7946"},
		{"tcp dport 7946", "TCP port 7946"},
		{"th dport 7946", "port 7946"},
		{"udp dport 7947", "UDP port 7947"},
		{"udp dport 7947 ip length > 900", "UDP port 7947"},
		{"udp dport 7947 numgen random mod 10 < 6", "UDP port 7947"},
		{"ip protocol udp", "UDP port 7947"},
		{"tcp dport 7947", "TCP port 7947"},
		{"tcp dport 7948", "TCP port 7948"},
		{"ip protocol tcp", "TCP port 7947"},
		{"ip protocol tcp numgen random mod 10 < 5", "TCP port 7947"},
		{"", "TCP port 7947"},
		{"", "TCP port 7947"},
	}
	kind, order := kinds[r.IntN(len(kinds))], r.Perm(len(c.nodes))
	a, b := lab.Address(order[0]), lab.Address(order[1])
	ways := [][]string{
		{fmt.Sprintf("ip saddr %v ip daddr %v ", a, b)},
		{fmt.Sprintf("ip saddr %v ip daddr %v ", a, b), fmt.Sprintf("ip saddr %v ip daddr %v ", b, a)},
		{fmt.Sprintf("ip daddr %v ", a)},
		{fmt.Sprintf("ip saddr %v ", a)},
	}
	if kind.match == "" {
		ways = ways[:2] // a node without any link is simply down
	}
	matches := ways[r.IntN(len(ways))]
	for i := range matches {
		matches[i] += kind.match
	}
	dropPackets(c.t, matches...)
	return fault{
		what: "drop " + strings.Join(matches, ", "), disk: -1, heal: func() { dropPackets(c.t) },
		isNamed: func(f finding) bool {
			return f.Code == "channel_broken" && strings.Contains(f.Sentence, kind.port) && slices.Contains(f.Nodes, nameOf(order[0])) && len(f.Nodes) > 1
		},
	}
}

// isServing returns an error unless all devices at the nodes that pass /servez are served and can be given operations.
func (c *cluster) isServing(f fault) error {
	var avoided []int
	for i, n := range c.nodes {
		_, err := c.call(n, http.MethodGet, "/servez", "")
		if err != nil {
			avoided = append(avoided, i)
		}
	}
	if len(avoided) > 1 {
		return fmt.Errorf("the nodes %v are out of service", avoided)
	}
	err := c.eachDevice(func(d *device) error {
		if slices.Contains(avoided, d.node) {
			return nil
		}
		return cmp.Or(c.giveOperation(d), d.send())
	})
	if err != nil || f.disk < 0 {
		return err
	}
	n, err := get[struct{ Leads int }](c, c.nodes[(f.disk+1)%len(c.nodes)], "/cluster/nodes/"+nameOf(f.disk))
	if n.Leads > 0 {
		return errors.New("the node with the bad disk still leads")
	}
	return err
}

func (c *cluster) giveOperation(d *device) error {
	_, err := c.call(c.nodes[d.node], http.MethodPost, "/devicecontrol/operations", fmt.Sprintf(`{"deviceId":"%v","c8y_Command":{"text":"read /3303/0/5700"}}`, d.id))
	return err
}

// isNamed returns an error unless doctor names the fault at every node with a working disk.
func (c *cluster) isNamed(f fault) error {
	var all errgroup.Group
	for i, n := range c.nodes {
		if i == f.disk {
			continue
		}
		all.Go(func() error {
			d, err := get[findings](c, n, "/cluster/doctor")
			if !slices.ContainsFunc(d.Findings, f.isNamed) {
				return fmt.Errorf("doctor at %s: %v, %v", nameOf(i), d.Findings, err)
			}
			return nil
		})
	}
	return all.Wait()
}

// awaitBalance waits until the cluster has forgotten a fault.
func (c *cluster) awaitBalance() {
	type group struct {
		Leader string
		Wanted []string
	}
	await(c.t, "the cluster has recovered", func() error {
		all, err := get[struct{ Shards []group }](c, c.nodes[0], "/cluster/shards")
		if slices.ContainsFunc(all.Shards, func(g group) bool { return len(g.Wanted) > 0 && g.Leader != g.Wanted[0] }) {
			return fmt.Errorf("the leaders are not the preferred ones: %v", all)
		}
		return cmp.Or(err, c.isHealthy(c.nodes[0]))
	})
}

func TestPartialFaultsOnThreeNodes(t *testing.T) { tryPartialFaults(t, 3) }
func TestPartialFaultsOnFiveNodes(t *testing.T)  { tryPartialFaults(t, 5) }

// tryPartialFaults logs how long the cluster takes, which depends on the machine.
func tryPartialFaults(t *testing.T, count int) {
	total := trials(t, 3)
	t.Parallel()
	l := labtest.Open(t, count)
	if l == nil {
		return
	}
	c := startCluster(t, count, l)
	for range total {
		seed := seedtest.Next(t)
		r, inflict := rand.New(rand.NewPCG(seed, 0)), c.breakLink
		if r.IntN(3) == 0 {
			inflict = c.breakDisk
		}
		began, f := time.Now(), inflict(r)
		t.Logf("seed %d: %s", seed, f.what)
		// The service counts as restored after the last round that fails, so the rounds go on beyond the diagnosis.
		var servedAfter, namedAfter time.Duration
		await(t, f.what, func() error {
			err := c.isServing(f)
			if err != nil {
				servedAfter = 0
				return err
			}
			servedAfter = cmp.Or(servedAfter, time.Since(began))
			err = c.isNamed(f)
			if err == nil && namedAfter == 0 {
				namedAfter = time.Since(began)
				return errors.New("the devices have not been tried since the diagnosis")
			}
			return err
		})
		t.Logf("served after %.1f s, named after %.1f s: %s", servedAfter.Seconds(), namedAfter.Seconds(), f.what)
		f.heal()
		c.awaitBalance()
	}
	c.awaitIntact(c.nodes[0])
	c.verifyValues(c.nodes[0])
}

func TestRestartWhileGossipIsBlocked(t *testing.T) {
	trials(t, 1)
	t.Parallel()
	l := labtest.Open(t, 3)
	if l == nil {
		return
	}
	c, blocked := startCluster(t, 3, l), lab.Address(1)
	dropPackets(t, fmt.Sprintf("ip daddr %v th dport 7946", blocked), fmt.Sprintf("ip saddr %v th dport 7946", blocked))
	f := fault{disk: -1, isNamed: func(f finding) bool { return f.Code == "channel_broken" && len(f.Nodes) == 3 }}
	await(t, "the port is named", func() error { return c.isNamed(f) })
	for _, n := range []*server.Process{c.nodes[2], c.nodes[0]} {
		check(t, n.Kill())
		check(t, n.Start(t.Context()))
		await(t, "the nodes have met again", func() error { return cmp.Or(c.isNamed(f), c.isServing(f)) })
	}
}
