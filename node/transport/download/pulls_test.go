package download_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/bench/device/secure"
	"dormouse/bench/device/secure/securetest"
	"dormouse/bench/echo"
	"dormouse/bench/server"
	"dormouse/codec/coap"
	"dormouse/node/app/apptest"
)

const (
	pulls     = 1000
	imageSize = 4 << 20
	blockSZX  = 5
	blockSize = 16 << blockSZX
	// span is how long each state is measured. An endpoint leaves memory after 10 s.
	span = 14 * time.Second
	// sampleEvery is the rate of the heap profile, in bytes.
	sampleEvery = 32 << 10
)

// BenchmarkPulls has 1000 devices download from one node at once, each as fast as it is served
// (make pulls). The node is a process of its own, with its default rates. Reported are:
//
//	µs/block     all CPU of the node for 512 bytes, less what it takes when calm
//	×echo        that against a bare UDP echo of 512 bytes at the same rate, over CoAP
//	kB/transfer  live heap and stacks without the store's, above the node before the updates
//	×calm-p99    of another device's Updates
func BenchmarkPulls(b *testing.B) {
	bin := os.Getenv("PULLS_BIN")
	if bin == "" {
		b.Skip("PULLS_BIN does not name the directory of the programs: make pulls does")
	}
	b.Setenv("DORMOUSE_PASSWORD", apptest.AdminPassword)
	b.Setenv("GODEBUG", fmt.Sprint("memprofilerate=", sampleEvery))
	for _, scheme := range []string{"coap", "coaps", "http", "https"} {
		b.Run(scheme, func(b *testing.B) { startFleet(b, bin, scheme).measure(bin) })
	}
}

// fleet is a node with a package, and devices that have registered.
type fleet struct {
	*testing.B
	scheme   string
	node     *server.Process
	api      *apptest.API
	image    []byte
	command  string
	devices  []*apptest.Puller
	other    *apptest.Puller
	received atomic.Int64 // bytes
	begun    atomic.Int64 // downloads
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func startFleet(b *testing.B, bin, scheme string) *fleet {
	f := &fleet{B: b, scheme: scheme, image: make([]byte, imageSize)}
	f.node = must(server.Start(b.Context(), server.Options{Program: filepath.Join(bin, "dormouse"), Dir: b.TempDir(), Flags: []string{"--firmware-probation", "0"}}))
	b.Cleanup(func() { f.node.Close() })
	f.api = apptest.NewAPI(strings.TrimPrefix(f.node.API(), "http://"))
	f.api.Client.Timeout = 5 * time.Minute // a heap profile as text takes long
	rand.Read(f.image)
	f.command = "fwupdate meter;2.0;" + must(f.api.UploadFile(f.image))
	f.other = must(apptest.NewPuller(f.node.CoAP(), "other", "coap"))
	b.Cleanup(func() { f.other.Close() })
	// The cache is shared, and no part of a transfer: one update fills it.
	first, uri := must(f.api.Submit(f.other.ID, f.command, "")), must(f.other.URI())
	for num := uint32(0); num < imageSize/blockSize; num += 32 {
		must(f.other.GetBlock(uri.Path, coap.Block{Num: num, SZX: blockSZX}))
	}
	must(0, f.other.Reboot("2.0", 1))
	must(f.api.Ended(first.ID))
	for i := range pulls {
		if o := keys(i); scheme == "coaps" {
			must(0, f.api.Provision(o.Identity, o.Identity, o.Key))
		}
		d := must(apptest.NewPuller(f.socket(i), keys(i).Identity, scheme))
		b.Cleanup(func() { d.Close() })
		f.devices = append(f.devices, d)
	}
	return f
}

func keys(device int) secure.Options {
	return secure.Options{Identity: "meter-" + strconv.Itoa(device), Key: []byte("sixteen byte key")}
}

// socket is where a new socket of a device sends to; over coaps it makes a new session.
func (f *fleet) socket(device int) netip.AddrPort {
	if f.scheme == "coaps" {
		return securetest.Tunnel(f, f.node.CoAPS(), keys(device))
	}
	return f.node.CoAP()
}

func (f *fleet) measure(bin string) {
	calmP99, calmCPU := f.updates()
	calmMemory := f.memory()
	for _, d := range f.devices {
		must(f.api.Submit(d.ID, f.command, ""))
	}
	downloads := make([]func(context.Context) error, pulls)
	for i := range downloads {
		downloads[i] = f.download(i)
	}
	ctx, stop := context.WithCancel(f.Context())
	var running errgroup.Group
	for _, download := range downloads {
		running.Go(func() error { return download(ctx) })
	}
	must(0, apptest.Eventually(func() error {
		if n := f.begun.Load(); n < pulls {
			return fmt.Errorf("%d downloads have begun", n)
		}
		return nil
	}))
	f.updates() // until the reads that follow the URI are over
	before := f.received.Load()
	p99, cpu := f.updates()
	blocks := float64(f.received.Load()-before) / blockSize
	memory := f.memory()
	stop()
	must(0, running.Wait())

	perBlock, rate := float64(cpu-calmCPU)/blocks, blocks/span.Seconds()
	f.ReportMetric(0, "ns/op")
	f.ReportMetric(rate, "blocks/s")
	f.ReportMetric(perBlock/1000, "µs/block")
	f.ReportMetric((memory-calmMemory)/pulls/1000, "kB/transfer")
	f.ReportMetric(calmP99.Seconds()*1000, "calm-p99-ms")
	f.ReportMetric(float64(p99)/float64(calmP99), "×calm-p99")
	if strings.HasPrefix(f.scheme, "coap") {
		bare := must(echo.Run(f.Context(), echo.Options{Exec: filepath.Join(bin, "dormouse-bench"), Rate: int(rate), PayloadBytes: blockSize}))
		f.ReportMetric(perBlock/float64(bare.CPUPerExchange), "×echo")
	}
}

// updates sends 100 a second for a span. It returns their p99, and the node's CPU in that time.
func (f *fleet) updates() (p99, cpu time.Duration) {
	var took []time.Duration
	before, tick := must(f.node.Meter().CPU()), time.Tick(10*time.Millisecond)
	for began := time.Now(); time.Since(began) < span; <-tick {
		sent := time.Now()
		if code := must(f.other.Update()); code != coap.Changed {
			f.Fatalf("an Update is answered %s", code)
		}
		took = append(took, time.Since(sent))
	}
	slices.Sort(took)
	return took[len(took)*99/100], must(f.node.Meter().CPU()) - before
}

var (
	heapSample = regexp.MustCompile(`(?m)^([1-9]\d*): (\d+) \[.*\n((?:#\t.*\n)+)`)
	stackBytes = regexp.MustCompile(`# Stack = (\d+)`)
	notCounted = regexp.MustCompile(`cockroachdb/|cluster/shards|runtime/pprof`)
)

// memory adds up the heap profile and the stacks. It leaves out memtables and raft logs, which
// have bounds of their own, and come and go by megabytes.
func (f *fleet) memory() (total float64) {
	const path = "/debug/pprof/heap?gc=1"
	must(f.api.Expect(http.StatusOK, http.MethodGet, path, "")) // pools outlast one collection
	profile := string(must(f.api.Expect(http.StatusOK, http.MethodGet, path+"&debug=1", "")).Body)
	for _, m := range heapSample.FindAllStringSubmatch(profile, -1) {
		if !notCounted.MatchString(m[3]) {
			count, size := must(strconv.ParseFloat(m[1], 64)), must(strconv.ParseFloat(m[2], 64))
			total += size / (1 - math.Exp(-size/count/sampleEvery)) // as pprof scales a sample
		}
	}
	return total + must(strconv.ParseFloat(stackBytes.FindStringSubmatch(profile)[1], 64))
}

// download prepares that of a device, which runs until ctx is done and checks every byte.
func (f *fleet) download(device int) func(ctx context.Context) error {
	var body io.Reader
	if uri := must(f.devices[device].URI()); strings.HasPrefix(f.scheme, "coap") {
		blocks := &blockReader{conn: must(net.Dial("udp", uri.Host)), path: uri.Path}
		if f.scheme == "coaps" {
			blocks.link = must(secure.Over(f.Context(), blocks.conn, keys(device)))
		}
		f.Cleanup(func() { blocks.conn.Close() })
		body = blocks
	} else {
		client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
		response := must(client.Get(uri.String()))
		f.Cleanup(func() { response.Body.Close() })
		body = response.Body
	}
	return func(ctx context.Context) error {
		for at, b := 0, make([]byte, 16<<10); ctx.Err() == nil; {
			n, err := body.Read(b)
			if err != nil || !bytes.HasPrefix(f.image[at:], b[:n]) {
				return fmt.Errorf("device %d at byte %d: %v, or other bytes", device, at, err)
			}
			if at == 0 && n > 0 {
				f.begun.Add(1)
			}
			at += n
			f.received.Add(int64(n))
		}
		return nil
	}
}

// blockReader is a small client: the load shares its processors with the node.
type blockReader struct {
	conn net.Conn
	link *secure.Link // nil: plain
	path string
	num  uint32
}

// Read asks for the next block. It reads nothing where request or answer is lost.
func (r *blockReader) Read(p []byte) (int, error) {
	m := coap.Message{Type: coap.Confirmable, Code: coap.GET, MessageID: uint16(r.num)}
	m.AddPath(r.path)
	m.AddBlock(coap.OptBlock2, coap.Block{Num: r.num, SZX: blockSZX})
	request := must(m.Append(p[:0]))
	if r.link != nil {
		request = r.link.Seal(nil, request)
	}
	must(r.conn.Write(request))
	must(0, r.conn.SetReadDeadline(time.Now().Add(2*time.Second)))
	for {
		n, err := r.conn.Read(p)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return 0, nil
		}
		answer := p[:must(n, err)]
		if r.link != nil {
			answer = must(r.link.Open(answer))[0]
		}
		if err := coap.Parse(answer, &m); err != nil || m.Code != coap.Content {
			return 0, fmt.Errorf("the answer is %s, %v", m.Code, err)
		}
		if m.MessageID == uint16(r.num) {
			r.num++
			return copy(p, m.Payload), nil
		}
	}
}
