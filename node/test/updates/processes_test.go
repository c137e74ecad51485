package updates

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/node/cli"
)

// TestMegabyteInRealTime is TestMegabyte with three processes, sockets and kill -9.
// The node that dies leads the device's shard, and is the one that the device speaks to.
func TestMegabyteInRealTime(t *testing.T) {
	if os.Getenv("FIRMWARE_KILL") == "" {
		t.Skip("takes a quarter of an hour: make firmware-kill")
	}
	program := servertest.Build(t)
	for name, pull := range map[string][]string{"push": nil, "pull": byCoAP} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, program, fota.Options{Pull: pull})
			file := filepath.Join(t.TempDir(), "meter.bin")
			c.must(os.WriteFile(file, imageOf("2.0", 1<<20), 0o600))
			c.eventually("add", "meter", "2.0", file)
			c.eventually("update", "meter-0", "meter", "2.0")
			const deaths = 3
			for death := int64(1); death <= deaths; death++ {
				c.await(func(s platform.FirmwareStatus) bool { return s.Bytes >= death<<18 })
				c.killOwner(death < deaths)
			}
			_, s := c.await(func(s platform.FirmwareStatus) bool { return !s.Ended.IsZero() })
			needless := needlessBlocks(c.balancer.seen())
			t.Logf("%s by %s at %.0f B/s; %d blocks sent again without need", s.State, s.Delivery, s.BytesPerSecond, needless)
			if s.State != "DONE" || s.VersionNow != "2.0" || s.Attempt != 1 || needless > deaths {
				t.Errorf("%+v", s)
			}
		})
	}
}

// cluster is three nodes behind a balancer, and one device.
type cluster struct {
	*testing.T
	nodes    *server.Nodes
	alive    *server.Process
	balancer *balancer
}

func startCluster(t *testing.T, program string, o fota.Options) *cluster {
	c := &cluster{T: t}
	front, err := net.ListenUDP("udp", loopback)
	c.must(err)
	c.nodes, err = server.StartNodes(t.Context(), server.NodesOptions{Program: program, Count: 3, Dir: t.TempDir(), Flags: []string{
		"--accept-unknown", "--shards", "4", "--firmware-url", "coap://" + front.LocalAddr().String(),
	}})
	t.Cleanup(func() { _ = c.nodes.Close() }) // one is dead
	c.must(err)
	c.balancer = &balancer{front: front}
	c.use(0)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { c.balancer.run(t.Context()) })
	running.Go(func() {
		fleet := device.FleetOptions{Address: front.LocalAddr().String(), Prefix: "meter-", Grace: time.Millisecond}
		fleet.Lifetime, fleet.Firmware = 60, o
		if err := device.RunFleet(t.Context(), fleet, io.Discard); err != nil {
			t.Error(err)
		}
	})
	c.eventually("history", "meter-0") // it has registered
	id, err := api.Objects(t.Context(), c.alive.API(), map[string]bool{"meter-0": true})
	c.must(err)
	_, err = api.Call(t.Context(), http.MethodPut, c.alive.API()+platform.ObjectsPath+"/"+id["meter-0"].String(), []byte(`{"fwUpdateBlockSize":1024}`))
	c.must(err)
	return c
}

func (c *cluster) must(err error) {
	if c.Helper(); err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) use(node int) {
	c.alive = c.nodes.List()[node%3]
	c.balancer.mu.Lock()
	defer c.balancer.mu.Unlock()
	c.balancer.node = c.alive.CoAP()
}

// eventually runs `dormouse firmware` until it succeeds, for two minutes at most.
func (c *cluster) eventually(args ...string) []byte {
	login := &http.Request{Header: http.Header{}}
	api.Authorize(login)
	_, password, _ := login.BasicAuth()
	env := map[string]string{cli.APIVariable: c.alive.API(), cli.PasswordVariable: password}
	var out, told bytes.Buffer
	for tick, tries := time.Tick(time.Second), 0; tries < 120; tries++ {
		<-tick
		out.Reset()
		told.Reset()
		if cli.Run("firmware", args, cli.System{In: strings.NewReader(""), Out: &out, Err: &told, Getenv: func(name string) string { return env[name] }}) == cli.Done {
			return out.Bytes()
		}
	}
	c.Fatalf("dormouse firmware %q: %s", args, &told)
	return nil
}

func (c *cluster) await(holds func(platform.FirmwareStatus) bool) (platform.Operation, platform.FirmwareStatus) {
	for {
		op, err := platform.ParseOperation(c.eventually("status", "meter-0", "--json"))
		c.must(err)
		s, _ := op.Fragments.FirmwareStatus()
		if holds(s) {
			return op, s
		} else if !s.Ended.IsZero() {
			c.Fatalf("it has ended: %+v", s)
		}
	}
}

func (c *cluster) killOwner(restart bool) {
	op, before := c.await(func(platform.FirmwareStatus) bool { return true })
	leaderOf, err := c.nodes.Leaders(c.Context())
	c.must(err)
	owner := leaderOf(op.Device.Endpoint())
	c.use(owner)
	_, s := c.await(func(s platform.FirmwareStatus) bool { return s.Bytes > before.Bytes+64<<10 })
	c.Logf("kill -9 of node %d at: %s", owner, s.Text)
	if c.must(c.alive.Kill()); restart {
		c.must(c.alive.Start(c.Context()))
	} else {
		c.use(owner + 1)
	}
}

var loopback = &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}

// balancer relays datagrams to one node, and loses a tenth of them in each direction.
type balancer struct {
	front *net.UDPConn

	mu   sync.Mutex
	node netip.AddrPort
	sent []*datagram
}

func (b *balancer) seen() []*datagram {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.sent
}

func (b *balancer) run(ctx context.Context) {
	backs := map[netip.AddrPort]*net.UDPConn{}
	b.relay(ctx, b.front, false, func(raw []byte, client netip.AddrPort) {
		if backs[client] == nil {
			back, err := net.ListenUDP("udp", loopback)
			if err != nil {
				return
			}
			backs[client] = back
			go b.relay(ctx, back, true, func(raw []byte, _ netip.AddrPort) { _, _ = b.front.WriteToUDPAddrPort(raw, client) })
		}
		_, _ = backs[client].WriteToUDPAddrPort(raw, b.node)
	})
}

// relay reads a socket until ctx is done. It calls pass with mu held.
func (b *balancer) relay(ctx context.Context, conn *net.UDPConn, down bool, pass func([]byte, netip.AddrPort)) {
	context.AfterFunc(ctx, func() { conn.Close() })
	for ctx.Err() == nil {
		raw := make([]byte, 2048)
		n, from, err := conn.ReadFromUDPAddrPort(raw)
		d := &datagram{at: time.Now(), down: down, lost: rand.IntN(10) == 0}
		if err != nil || coap.Parse(raw[:n], &d.Message) != nil {
			continue
		}
		b.mu.Lock()
		if b.sent = append(b.sent, d); !d.lost {
			pass(raw[:n], from)
		}
		b.mu.Unlock()
	}
}
