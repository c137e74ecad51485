package balancertest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/server/servertest"
	"dormouse/internal/util/ports"
	"dormouse/internal/util/ports/portstest"
)

const (
	patience = 2 * time.Minute // for any one condition
	maxNodes = 6
)

// The ports of a production cluster. The tests replace each of them with a free port.
const (
	httpsPort, coapPort, coapsPort, bootstrapPort = 8443, 5783, 5784, 5684
	downloadPort, secureDownloadPort              = 8773, 8774
)

var standardPorts = []int{httpsPort, coapPort, coapsPort, bootstrapPort, downloadPort, secureDownloadPort}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// await waits until try succeeds.
func await(t *testing.T, what string, try func() error) {
	t.Helper()
	begun := time.Now()
	for range time.Tick(200 * time.Millisecond) {
		err := try()
		if err == nil {
			t.Logf("%s after %.1f s", what, time.Since(begun).Seconds())
			return
		}
		if time.Since(begun) > patience {
			t.Fatalf("waiting until %s: %v", what, err)
		}
	}
}

// process is a program with its children, which runs until the test ends.
type process struct {
	pid  int
	kill func()
}

func startProcess(t *testing.T, name, program string, args ...string) process {
	t.Helper()
	var log strings.Builder
	c := exec.Command(program, args...)
	c.Env, c.Stdout, c.Stderr = api.ServerEnvironment(), &log, &log
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	check(t, c.Start())
	p := process{c.Process.Pid, sync.OnceFunc(func() {
		_ = syscall.Kill(-c.Process.Pid, syscall.SIGKILL)
		_ = c.Wait()
	})}
	t.Cleanup(func() {
		if p.kill(); t.Failed() {
			t.Logf("the log of %s ends with:\n%s", name, log.String()[max(0, log.Len()-3000):])
		}
	})
	return p
}

func nodeHost(i int) netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, byte(11 + i)}) }

// httpsIdentity returns a certificate for all hosts and its key, in PEM. The tests share it, because a process reads its
// trusted certificates only once.
var httpsIdentity = sync.OnceValues(func() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{NotBefore: time.Now(), NotAfter: time.Now().AddDate(1, 0, 0), IPAddresses: []net.IP{ports.Loopback.AsSlice()}}
	template.Subject.CommonName = "dormouse"
	for i := range maxNodes {
		template.IPAddresses = append(template.IPAddresses, nodeHost(i).AsSlice())
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), err
})

type node struct {
	process
	name string
	host netip.Addr
	args []string
}

type cluster struct {
	t            *testing.T
	program, dir string
	ports        *ports.Block
	nodes        []*node
}

// startCluster starts a node in each of the given zones, one after the other, and then the load balancers.
func startCluster(t *testing.T, zones []string, flags ...string) *cluster {
	if os.Getenv("BALANCERS") == "" {
		t.Skip("this test needs HAProxy and nginx: make balancers runs it")
	}
	c := &cluster{t: t, program: servertest.Build(t), dir: t.TempDir(), ports: portstest.Reserve(t)}
	identity, err := httpsIdentity()
	check(t, err)
	identityFile := c.writeFile("https.pem", string(identity))
	t.Setenv("SSL_CERT_FILE", identityFile)
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin")
	t.Setenv("DORMOUSE_SEAL_KEY", strings.Repeat("5e", 32))
	gossipPort := portstest.Reserve(t).Address(0).Port()
	for i, zone := range zones {
		n := &node{name: fmt.Sprint("node-", i+1), host: nodeHost(i)}
		at := func(port int) string { return c.address(n.host, port).String() }
		n.args = append([]string{
			"--node", n.name, "--zone", zone, "--data", c.dir + "/" + n.name, "--shards=12", "--accept-unknown",
			"--low-space=2MiB", "--full-space=1MiB", "--cluster", netip.AddrPortFrom(n.host, gossipPort).String(),
			"--http", at(httpsPort), "--http-cert", identityFile, "--http-key", identityFile, "--http-insecure=false",
			"--coap=off", "--coaps", at(coapsPort), "--coap-tcp", at(coapPort), "--coaps-tcp", at(coapsPort),
			"--bootstrap-coap=off", "--bootstrap-coaps", at(bootstrapPort),
			"--firmware-http", at(downloadPort), "--firmware-https", at(secureDownloadPort),
		}, flags...)
		if i > 0 {
			n.args = append(n.args, "--join", netip.AddrPortFrom(nodeHost(0), gossipPort).String())
		}
		c.start(n)
		c.nodes = append(c.nodes, n)
		c.awaitStatus("/readyz", http.StatusOK, n)
	}
	c.startBalancers()
	return c
}

func (c *cluster) start(n *node) { n.process = startProcess(c.t, n.name, c.program, n.args...) }

func (c *cluster) signal(s syscall.Signal, nodes ...*node) {
	for _, n := range nodes {
		check(c.t, syscall.Kill(n.pid, s))
	}
}

func (c *cluster) writeFile(name, text string) (path string) {
	path = c.dir + "/" + name
	check(c.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// address returns the address that stands for a standard port of a host.
func (c *cluster) address(host netip.Addr, port int) netip.AddrPort {
	return netip.AddrPortFrom(host, c.ports.Address(slices.Index(standardPorts, port)).Port())
}

func (c *cluster) url(host netip.Addr) string {
	return "https://" + c.address(host, httpsPort).String()
}

// get decodes the response to an API request through HAProxy.
func (c *cluster) get(path string, result any) error {
	body, err := api.Call(c.t.Context(), http.MethodGet, c.url(ports.Loopback)+path, nil)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, result)
}

// expectStatus sends a request without a login, over a new connection.
func expectStatus(url string, want int) error {
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(url)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != want {
		return fmt.Errorf("%s responds with %s", url, response.Status)
	}
	return nil
}

func (c *cluster) awaitStatus(path string, want int, nodes ...*node) {
	c.t.Helper()
	for _, n := range nodes {
		await(c.t, fmt.Sprintf("%s of %s is %d", path, n.name, want), func() error { return expectStatus(c.url(n.host)+path, want) })
	}
}

type group struct {
	Shard, Leader  string
	Voters, Wanted []string
}

// countVoters returns how many of the given nodes vote in the group.
func (g group) countVoters(nodes ...*node) (count int) {
	for _, n := range nodes {
		if slices.Contains(g.Voters, n.name) {
			count++
		}
	}
	return count
}

// awaitGroups waits until each Raft group has its planned voters and meets the condition, and returns the groups.
func (c *cluster) awaitGroups(what string, meets func(group) bool) (groups []group) {
	c.t.Helper()
	await(c.t, what, func() error {
		var list struct{ Shards []group }
		err := c.get("/cluster/shards", &list)
		groups = list.Shards
		for _, g := range groups {
			slices.Sort(g.Voters)
			slices.Sort(g.Wanted)
			if g.Leader == "" || len(g.Voters) < 3 || g.Shard != "system" && !slices.Equal(g.Voters, g.Wanted) || !meets(g) {
				return fmt.Errorf("%+v", g)
			}
		}
		return err
	})
	return groups
}

// chooseMajority returns two nodes that are the majority of a shard, but of as few shards as possible, and the other nodes.
func (c *cluster) chooseMajority() (pair, others []*node) {
	groups := c.awaitGroups("the shards are placed", func(g group) bool { return g.Shard != "system" || len(g.Voters) == 5 })
	fewest := len(groups)
	for i, a := range c.nodes {
		for _, b := range c.nodes[:i] {
			shared := 0
			for _, g := range groups {
				if 2*g.countVoters(a, b) > len(g.Voters) {
					shared++
				}
			}
			if shared > 0 && shared < fewest {
				pair, fewest = []*node{a, b}, shared
			}
		}
	}
	return pair, slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return slices.Contains(pair, n) })
}
