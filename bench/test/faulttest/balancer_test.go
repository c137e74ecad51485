package faulttest

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/bench/api"
	"dormouse/bench/chaos/lab"
	"dormouse/bench/chaos/lab/labtest"
	"dormouse/bench/device/secure"
	"dormouse/bench/device/secure/securetest"
)

// balancerHost is the namespace of the load balancer, after those of the three nodes.
const balancerHost = 3

var publicCoAPS = netip.AddrPortFrom(lab.Address(balancerHost), 5784)

// balancer is the script in deploy/nftables, in front of a cluster.
type balancer struct {
	*cluster
	lab *lab.Lab
	log string
}

func (b balancer) execute(script string) string {
	var output strings.Builder
	command := exec.Command("sh", "-ec", script)
	command.Stdout = &output
	command.Stderr = &output
	check(b.t, b.lab.Start(balancerHost, command))
	err := command.Wait()
	if err != nil {
		b.t.Fatalf("%s: %v: %s", script, err, &output)
	}
	return output.String()
}

func startBalancer(t *testing.T, l *lab.Lab) balancer {
	b := balancer{startCluster(t, 3, l, "--coaps=HOST:5784"), l, filepath.Join(t.TempDir(), "log")}
	// The devices are in the lab's hub. It hands the nodes' datagrams to the load balancer, as their default route would.
	routing := exec.Command("sh", "-ec", `echo 1 >/proc/sys/net/ipv4/conf/all/accept_local
		ip route add default via `+lab.Address(balancerHost).String()+` dev node3 onlink table 7
		for node in 0 1 2; do ip rule add pref 50 iif node$node ipproto udp sport 5784 table 7; done`)
	routing.Stderr = os.Stderr
	check(t, routing.Run())
	b.execute(`cd /proc/sys/net; echo 1 >ipv4/ip_forward; echo 0 | tee ipv4/conf/*/send_redirects; echo 120 >netfilter/nf_conntrack_udp_timeout`)

	log, err := os.Create(b.log)
	check(t, err)
	defer log.Close()
	script := exec.CommandContext(t.Context(), "../../../deploy/nftables/dormouse-balancer")
	script.Env = append(os.Environ(), "PUBLIC="+publicCoAPS.Addr().String(), fmt.Sprintf("CHECK_URL=http://NODE:%d/servez", labAPIPort),
		fmt.Sprintf("NODES=%v %v %v", lab.Address(0), lab.Address(1), lab.Address(2)))
	script.Stdout = log
	script.Stderr = log
	check(t, l.Start(balancerHost, script))
	t.Cleanup(func() { _ = script.Wait() }) // the context has killed it
	b.awaitDown("none")
	return b
}

func (b balancer) awaitDown(nodes string) {
	await(b.t, "the nodes that are down are "+nodes, func() error {
		text, err := os.ReadFile(b.log)
		if err == nil && !strings.HasSuffix(string(text), ": "+nodes+"\n") {
			err = errors.New(string(text))
		}
		return err
	})
}

// connectSecurely returns devices that each make one handshake without a Connection ID, and never another one.
func (b balancer) connectSecurely() (devices []*device) {
	credential := func(i int) secure.Credential {
		name := fmt.Sprint("secure-", i)
		return secure.Credential{Endpoint: name, Identity: name, Key: secure.DeriveKey("test", name)}
	}
	check(b.t, api.PostCredentials(b.t.Context(), b.nodes[0].API(), deviceCount, credential))
	for i := range deviceCount {
		c := credential(i)
		tunnel := securetest.Tunnel(b.t, publicCoAPS, secure.Options{Identity: c.Identity, Key: c.Key, NoCID: true})
		conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(tunnel))
		check(b.t, err)
		b.t.Cleanup(func() { check(b.t, conn.Close()) })
		d := &device{name: c.Endpoint, conn: conn}
		await(b.t, "Register", d.register)
		devices = append(devices, d)
	}
	return devices
}

// Sessions without a Connection ID survive the stop and the start of a node. DEVICES=n then adds a large fleet.
func TestBehindNftables(t *testing.T) {
	trials(t, 1)
	t.Parallel()
	l := labtest.Open(t, balancerHost+1)
	if l == nil {
		return
	}
	b := startBalancer(t, l)
	devices := b.connectSecurely()
	allSend := func(when string) {
		for _, d := range devices {
			await(t, "a Send "+when, d.send)
		}
	}
	allSend("at first")
	check(t, b.nodes[1].Stop())
	b.awaitDown(lab.Address(1).String())
	allSend("while a node is down")
	check(t, b.nodes[1].Start(t.Context()))
	b.awaitDown("none")
	allSend("after the node has returned")
	b.execute("conntrack -F")
	allSend("after the flows have expired")

	if count := os.Getenv("DEVICES"); count != "" {
		load := exec.Command(b.program+"-bench", "load", "--server", publicCoAPS.String(), "--api", b.nodes[0].API(), "--provision",
			"--dtls", "--cid=false", "-n", count, "--kind", "send", "--rate", "1500", "--duration", "100s", "--every", "1m")
		load.Env = []string{"DORMOUSE_PASSWORD=" + password()}
		output, err := load.CombinedOutput()
		t.Logf("%s\nflows: %s", output, b.execute("conntrack -C"))
		check(t, err)
	}
}
