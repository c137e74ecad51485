// Package virtual simulates all devices of a load test scenario as one state machine. It is given datagrams and the
// time, and returns datagrams; it has no goroutine or socket.
//
//	stream (when, who) ─▶ job ─▶ handshake, if needed ─▶ request ─▶ results
//	                       ▲──── 5.03: wait for Max-Age ────┘
//
// An idle device takes about 100 bytes, and 130 more with a DTLS session. It has
// one job under way at a time (NSTART, RFC 7252 section 4.7). Devices answer the
// server from a small set of resources; package device has complete clients.
package virtual

import (
	"math/rand/v2"
	"strconv"
	"time"

	"dormouse/bench/crowd"
	"dormouse/bench/device/secure"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// Options say who the devices are and where they send.
type Options struct {
	Prefix        string // of endpoint names
	Credentials   secure.Credentials
	Certificates  *secure.Certificates // of the groups that use them
	Plain, Secure []crowd.Server       // each device keeps to one of them
	Seed          uint64

	// TCP and TLS are the servers of the groups on TCP, and Connections connects to them.
	TCP, TLS    []crowd.Server
	Connections Connections
}

// Endpoint is the name of device n of a group, from 0.
func (o *Options) Endpoint(g *scenario.Group, n int) string {
	return o.Prefix + g.Name + "-" + strconv.Itoa(n)
}

// Fleet is all devices of a scenario. One goroutine uses it at a time.
type Fleet struct {
	options  Options
	recorder *results.Recorder
	random   *rand.Rand
	wheel    *crowd.Wheel
	epoch    time.Time
	now      time.Duration // since epoch, like all times in this package

	devices  []device
	packed   []secure.Packed // by device; nil until one has a session
	groups   []*group
	streams  []*stream
	updating map[*device]bool // with a reboot ahead
	pending  int              // jobs that have not ended

	firstServerDown bool
	connections     int // devices that are connected over TCP

	in    coap.Message
	out   []crowd.Datagram
	arena []byte // the payloads of out
}

type group struct {
	*scenario.Group
	devices   []device
	servers   []crowd.Server
	turn      map[scenario.Action]int // who is next; it carries over from phase to phase
	checked   int                     // lifetimes looked at so far
	resumable []secure.Resumable      // by device; see resumableOf
	gateways
}

type device struct {
	group     *group
	location  string       // "": not registered
	session   *secure.Link // nil: none
	job       *job         // under way; others wait behind it
	managed   *managed     // nil until the server observes or writes
	active    time.Duration
	refreshed time.Duration // the last Register or Update
	index     int32
	alarm     uint32 // tells the current alarm from older ones
	source    crowd.Source
	mids      exchange.MIDs

	isConnected bool // over TCP
}

// New makes the devices. They do nothing before Begin.
func New(now time.Time, s *scenario.Scenario, o Options, r *results.Recorder) *Fleet {
	f := &Fleet{
		options: o, recorder: r, random: rand.New(rand.NewPCG(o.Seed, 0)), wheel: crowd.NewWheel(now), epoch: now,
		devices: make([]device, 0, s.Devices()), updating: map[*device]bool{},
	}
	for _, described := range s.Groups {
		g := &group{Group: described, servers: o.Secure, turn: map[scenario.Action]int{}}
		switch isPlain := g.Security == scenario.Plain; {
		case g.TCP && isPlain:
			g.servers = o.TCP
		case g.TCP:
			g.servers = o.TLS
		case isPlain:
			g.servers = o.Plain
		}
		if g.EndDevices > 0 {
			g.gateways = newGateways(described)
		}
		first := len(f.devices)
		for i := first; i < first+g.Devices; i++ {
			mids := exchange.MIDs{Last: uint16(f.random.Uint32())}
			f.devices = append(f.devices, device{group: g, index: int32(i), source: firstSource + crowd.Source(i), mids: mids})
		}
		g.devices = f.devices[first:]
		f.groups = append(f.groups, g)
	}
	return f
}

func (f *Fleet) endpoint(d *device) string {
	return f.options.Endpoint(d.group.Group, d.number())
}

// number is that of the device in its group, from 0.
func (d *device) number() int { return int(d.index - d.group.devices[0].index) }

func (f *Fleet) clock() time.Time { return f.epoch.Add(f.now) }

// Tick does what is due, and returns how long nothing more will be.
func (f *Fleet) Tick(now time.Time) (idle time.Duration) {
	f.now = now.Sub(f.epoch)
	f.wheel.Advance(now, func(a crowd.Alarm) {
		if d := &f.devices[a.Slot]; d.alarm == a.Number && d.job != nil {
			f.ring(d)
		}
	})
	for d := range f.updating {
		f.install(d)
	}
	for _, g := range f.groups {
		f.refresh(g)
	}
	idle = crowd.WheelStep
	for _, s := range f.streams {
		idle = min(idle, f.feed(s))
	}
	return idle
}

// refresh has devices update by themselves after 70 to 80 % of their lifetime.
// It looks at each ten times a lifetime, so no device needs a timer for it.
func (f *Fleet) refresh(g *group) {
	for due := int(10 * float64(g.Devices) * float64(f.now) / float64(g.Lifetime)); g.checked < due; g.checked++ {
		d := &g.devices[g.checked%g.Devices]
		if d.location != "" && f.now-d.refreshed >= g.Lifetime/10*7 && !d.has(scenario.Update) && !d.has(scenario.Register) {
			f.submit(d, f.newJob(d, scenario.Update))
		}
	}
}

// Pending counts the actions that have begun and not ended.
func (f *Fleet) Pending() int { return f.pending }

// Abandon counts all pending actions as failed.
func (f *Fleet) Abandon() {
	for i := range f.devices {
		d := &f.devices[i]
		for ; d.job != nil; d.job = d.job.next {
			f.record(d.job, unfinished)
		}
		f.settle(d, scenario.Observe, unfinished)
		f.settle(d, scenario.Read, unfinished)
		f.settle(d, scenario.Firmware, unfinished)
	}
}
