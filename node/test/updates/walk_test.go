package updates

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/testkit/suite"
)

const (
	oldFirmware = "FAILED: After the installation, the device still runs the old firmware 1.0.0. The package has version 2.0. " +
		"If the device did install it, correct the package's version or its versionResource, or set fwUpdateVerifyVersion to false."
	tooLarge = "FAILED: The package is too large for the device (4.13)."
)

// endings are all ways in which the simulated client ends an update.
var endings = []struct {
	fail     int
	fault    fota.Fault
	pullOnly bool
	want     string
}{
	{want: installed},
	{fail: 2, want: "FAILED: The device does not have enough storage for the package (result 2)."},
	{fail: 3, want: "FAILED: The device ran out of memory during the download (result 3)."},
	{fail: 4, want: "FAILED: The connection was lost during the download (result 4). The server gave up after"},
	{fail: 5, want: "FAILED: The package arrived damaged, or its signature is not accepted (result 5)."},
	{fail: 6, want: "FAILED: The device does not support this type of package (result 6)."},
	{fail: 7, pullOnly: true, want: "FAILED: The device cannot use the download URI (result 7)."},
	{fail: 8, want: "FAILED: The device reports that the installation failed (result 8)."},
	{fail: 9, pullOnly: true, want: "FAILED: The device does not support the download protocol (result 9)."},
	{fail: 10, want: "FAILED: The update was cancelled on the device (result 10)."},
	{fail: 11, want: "FAILED: The device deferred the installation (result 11)."},
	{fault: fota.InstallsAlone, want: installed},
	{fault: fota.BootsOld, want: oldFirmware},
	{fault: fota.RefusesExecute, want: "FAILED: The device has downloaded the package, but rejected the installation: it responded with 4.05"},
	{fault: fota.IgnoresExecute, want: "FAILED: The device has downloaded the package and accepted the Execute request twice"},
	{fault: fota.NeverFetches, pullOnly: true, want: "FAILED: The device accepted the coap download URI, but did not start the download."},
}

// mishap happens at one datagram of an update.
type mishap struct {
	name string
	do   func(w *world, d *datagram)
}

var mishaps = []mishap{
	{"loss", func(_ *world, d *datagram) { d.lost = true }},
	{"repetition", func(_ *world, d *datagram) { d.repeatAfter = time.Millisecond }},
	{"late repetition", repeatLate},
	{"reboot", func(w *world, _ *datagram) { w.after(0, func() { w.device.PowerCut(w.now) }) }},
	{"sleep", func(w *world, _ *datagram) { w.darkUntil = w.now.Add(40 * time.Minute) }},
	{"kill", func(w *world, d *datagram) { w.after(0, func() { w.kill(3 * time.Second) }) }},
}

// repeatLate lets a copy of the datagram arrive behind the next one. On a lossy link it spares the
// first block: if Wakaama's answer to that copy is lost too, no server can know that it began again.
func repeatLate(w *world, d *datagram) {
	if b, carries := d.block(); !carries || b.Num > 0 || w.loss == 0 {
		d.repeatAfter = 150 * time.Millisecond
	}
}

// gaps are mishaps after which a device may have forgotten a push, or its answers too.
var gaps = []mishap{
	{"70 s away", func(w *world, _ *datagram) { w.darkUntil = w.now.Add(70 * time.Second) }},
	{"270 s away", func(w *world, _ *datagram) { w.darkUntil = w.now.Add(270 * time.Second) }},
	{"long kill", func(w *world, _ *datagram) { w.after(0, func() { w.kill(70 * time.Second) }) }},
}

// walksAll asks for every combination (make firmware-walk).
var walksAll = os.Getenv("WALK") == "all"

// stride is 1, or in a short run n: that takes each nth case.
func stride(n int) int {
	if testing.Short() {
		return n
	}
	return 1
}

// A client is the plain device with a dialect of object 5, or a device with all manners of a real client.
type client struct {
	like    device.Like
	dialect fota.Dialect
}

// wholeClients have all manners of a real client.
var wholeClients = []client{{like: device.Zephyr}, {like: device.AnjayLite}, {like: device.Anjay}, {like: device.Wakaama}}

// clients are all of them. The dialects that a whole client has are left to it, unless walksAll.
var clients = func() []client {
	all := []client{{}}
	for _, dialect := range fota.Dialects {
		if walksAll || !slices.Contains(device.Likes, device.Like(dialect)) {
			all = append(all, client{dialect: dialect})
		}
	}
	return append(all, wholeClients...)
}()

func (c client) String() string {
	if c.like != "" {
		return "like " + string(c.like)
	}
	return string(c.dialect)
}

// options are those of the client with that object 5.
func (c client) options(o fota.Options) device.Options {
	o.Dialect = c.dialect
	return device.Options{Like: c.like, Firmware: o}
}

// TestWalk lets a mishap happen at each datagram of each ending, by push and by pull.
// The update that succeeds gets every mishap with every client. Those that fail take
// clients and mishaps in turn, unless walksAll.
func TestWalk(t *testing.T) {
	suite.Integration(t)
	runs := 0
	for i, ending := range endings {
		for j, pull := range [][]string{nil, byCoAP} {
			for k, c := range clients {
				inTurn := i == 0 || k == (2*i+j)%len(clients) || walksAll
				if !inTurn || ending.pullOnly && pull == nil {
					continue
				}
				o := fota.Options{Pull: pull, NoPush: pull != nil, Fail: ending.fail, Fault: ending.fault}
				t.Run(fmt.Sprint(o.Fail, o.Fault, pull, c), func(t *testing.T) { runs += walk(t, c, o, ending.want) })
			}
		}
	}
	t.Logf("%d runs", runs)
}

// maxWalked bounds the datagrams of a walk: behind them an update only repeats itself.
const maxWalked = 48

func walk(t *testing.T, c client, o fota.Options, want string) (runs int) {
	const size = 1300
	options := c.options(o)
	if c.like == "" {
		options.Version = lwm2m.V1_2 // which defers for an hour at most
	}
	online := productOf(t, options)
	options.Queue = true
	sleeper := productOf(t, options)
	calm := newWorld(t, online, 0)
	calm.update("2.0", size)
	calm.ends(want)
	mishaps, failing := mishaps, o.Fail != 0 || o.Fault != ""
	if walksAll || !failing && o.Pull == nil {
		mishaps = slices.Concat(mishaps, gaps)
	}
	for at := 0; at < min(len(calm.sent), maxWalked); at += stride(3) {
		for i, m := range mishaps {
			if failing && !walksAll && i != (at+o.Fail)%len(mishaps) || !failing && (at+i)%stride(4) != 0 {
				continue
			}
			if b, carries := calm.sent[at].block(); o.Fault == fota.InstallsAlone && m.name == "late repetition" && carries && b.Num == 0 {
				continue // the copy cuts the image, and the server has no Execute to withhold
			}
			product := online
			if m.name == "sleep" {
				product = sleeper
			}
			w := newWorld(t, product, uint64(at))
			w.label += fmt.Sprintf(", %s at datagram %d", m.name, at)
			w.meddle = func(d *datagram) {
				if len(w.sent) == at+1 {
					m.do(w, d)
				}
			}
			w.update("2.0", size)
			if got := w.verdict(); !strings.HasPrefix(got, want) && !excused(w, m, c, o, got) {
				w.fatalf("got  %s\nwant %s", got, want)
			}
			w.expectTruth()
			runs++
		}
	}
	return runs
}

// excused reports the other verdicts that a reboot or a gap makes right, for it wipes the evidence.
func excused(w *world, m mishap, c client, o fota.Options, got string) bool {
	zephyr := c.like == device.Zephyr || c.dialect == fota.Zephyr || c.dialect == fota.OldZephyr
	lostAtExecute := zephyr && got == oldFirmware && w.count("POST 5/0/2") > 0
	inLastAttempt := o.Fail == 4 && strings.Contains(got, "restarted and lost the download. The server gave up")
	onlyTheCode := zephyr && o.Fail == 2 && got == tooLarge
	if strings.HasSuffix(m.name, "repetition") { // the copy of a block may begin another push, which clears the result
		return o.Fail == 2 && got == tooLarge || o.Fail == 4 && strings.Contains(got, "responded to a block of the package with 5.00. The server gave up")
	}
	if m.name == "sleep" || slices.ContainsFunc(gaps, func(gap mishap) bool { return gap.name == m.name }) {
		installedUnseen := o.Fault == fota.InstallsAlone && got == "SUCCESSFUL: The device already runs 2.0."
		return installedUnseen || o.Fail == 4 && strings.Contains(got, "lost track of how much of the package it has received. The server gave up")
	}
	return m.name == "reboot" && (onlyTheCode || lostAtExecute || inLastAttempt)
}

// expectTruth holds the verdict against what the device runs.
func (w *world) expectTruth() {
	w.t.Helper()
	succeeded := strings.HasPrefix(w.verdict(), "SUCCESSFUL")
	w.expect(succeeded == (w.device.Firmware().Version == "2.0"), "success means that the device runs the package")
	w.expect(succeeded == strings.Contains(w.fragments(), `"c8y_Firmware":{"name":"meter","version":"2.0"`), "c8y_Firmware follows the verdict")
	w.expect(w.job() == nil || w.status().State != "DONE" && w.job().Dormant(), "the job is deleted, unless a push broke off")
}

// TestManyMishaps breaks one update off, and gives the next one loss and several mishaps.
// It may fail, but it ends, tells the truth and executes no other image. SEEDS sets
// the number of runs.
func TestManyMishaps(t *testing.T) {
	suite.Integration(t)
	seeds, err := strconv.Atoi(os.Getenv("SEEDS"))
	if err != nil {
		seeds = 100
	}
	verdicts := map[string]int{}
	for seed := range uint64(seeds) {
		o := anyDevice(rand.New(rand.NewPCG(seed, 1)))
		w := newWorld(t, productOf(t, o), seed)
		w.label += fmt.Sprint(", ", client{o.Like, o.Firmware.Dialect})
		w.update("1.5", 8000)
		w.run(time.Duration(w.random.IntN(1500)) * time.Millisecond)
		w.must(w.cancel())
		w.run(time.Duration(w.random.IntN(3000)) * time.Millisecond)
		left := 2
		w.loss = 0.1
		w.meddle = func(d *datagram) {
			if left > 0 && w.random.IntN(30) == 0 {
				left--
				slices.Concat(mishaps, gaps)[w.random.IntN(len(mishaps)+len(gaps))].do(w, d)
			}
		}
		w.update("2.0", 20+w.random.IntN(10000))
		w.expectTruth()
		verdicts[w.verdict()]++
	}
	if t.Log(verdicts); verdicts[installed] < seeds*95/100 {
		t.Errorf("only %d of %d updates succeeded", verdicts[installed], seeds)
	}
}

func anyDevice(r *rand.Rand) device.Options {
	o := clients[r.IntN(len(clients))].options(fota.Options{Deregister: r.IntN(2) == 0})
	o.Queue, o.Confirmable, o.BlockSize = r.IntN(2) == 0, r.IntN(2) == 0, 128<<r.IntN(4)
	if o.Like == "" || r.IntN(2) == 0 {
		o.Version.Major, o.Version.Minor = 1, uint8(r.IntN(3))
	}
	if r.IntN(2) == 0 {
		o.Firmware.Pull, o.Firmware.NoPush = byCoAP, r.IntN(2) == 0
	}
	return o
}

// TestMegabyte loses a tenth of the datagrams in each direction. The node is killed and
// back twice, then another one takes over.
func TestMegabyte(t *testing.T) {
	suite.Integration(t)
	for name, o := range map[string]fota.Options{"push": {}, "push to Anjay": {Dialect: fota.Anjay}, "pull": {Pull: byCoAP}} {
		t.Run(name, func(t *testing.T) {
			w := with(t, o)
			w.loss = 0.1
			w.update("2.0", 1<<20)
			outages := []time.Duration{20 * time.Second, 5 * time.Second, 2 * time.Second}
			for i, outage := range outages {
				w.untilPercent(int64(25 * (i + 1)))
				w.kill(outage)
			}
			w.ends(installed)
			w.expect(w.status().Attempt == 1, "it never began again")
			if n := needlessBlocks(w.sent); n > len(outages) {
				t.Errorf("%d blocks were sent again without need, for %d deaths", n, len(outages))
			}
		})
	}
}

// needlessBlocks counts blocks that were sent again though the network had lost nothing
// of them: a pulled one had arrived, or a pushed one had its answer.
func needlessBlocks(sent []*datagram) (n int) {
	through, pushed := map[int]bool{}, map[uint16]int{}
	for _, d := range sent {
		b, carries := d.block()
		if carries && through[b.Offset()] {
			n++
			delete(through, b.Offset()) // what follows are retransmissions of this one
		}
		offset, answers := pushed[d.MessageID]
		switch {
		case carries && d.Code.IsRequest():
			pushed[d.MessageID] = b.Offset()
		case carries && !d.lost:
			through[b.Offset()] = true
		case answers && !d.down && !d.lost && d.Type == coap.Acknowledgement:
			through[offset] = true
		}
	}
	return n
}
