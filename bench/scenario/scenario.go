// Package scenario reads the YAML files that describe a load test: groups of
// devices, phases of load, and the thresholds that the server must meet.
// docs/load-tests.md is the reference of the format.
//
//	file ─▶ scenario ─▶ runner ◀─▶ sockets ◀─▶ any LwM2M server
//	                      ▲▼
//	                    virtual (devices, no I/O) ─▶ results ─▶ text, JSON, HTML
package scenario

import (
	"math"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/lwm2m"
)

// Limits of a scenario.
const (
	MaxFileSize = 1 << 20
	MaxFleet    = 8_000_000 // devices, so that each has two addresses in 127.0.0.0/8
	maxItems    = 64        // of each list
	maxRate     = 1_000_000 // per second
	maxDuration = 24 * time.Hour
	maxImage    = 64 << 20
)

// Scenario is one load test.
type Scenario struct {
	Name, Description string
	MapTemperature    bool // the server stores each temperature as a measurement
	Groups            []*Group
	Phases            []*Phase
}

// Devices counts the devices of all groups.
func (s *Scenario) Devices() (n int) {
	for _, g := range s.Groups {
		n += g.Devices
	}
	return n
}

// Group is devices that behave alike.
type Group struct {
	Name       string
	Tenant     string // of a dormouse; "": that of the login
	Devices    int
	Security   Security
	Suite      dtlsrec.Suite
	Version    lwm2m.Version
	Lifetime   time.Duration
	Awake      time.Duration // after a message, in queue mode; 0: the devices never sleep
	NATTimeout time.Duration // the silence after which a device has a new address; 0: no NAT
	Loss       float64       // share of the datagrams, in each direction
	NonConfirm bool          // notifications are Non-confirmable
	Resume     bool          // each DTLS handshake offers to resume the previous session
	TCP        bool          // the devices use CoAP over TCP, or with X509 over TLS
	Traits
}

// Security is how devices protect their messages.
type Security string

// The kinds of security. DTLS uses pre-shared keys, and X509 certificates.
const (
	Plain   Security = "none"
	DTLS    Security = "dtls"
	DTLSCID Security = "dtls-cid"
	X509    Security = "x509"
	X509CID Security = "x509-cid"
)

// UsesPSK reports DTLS with pre-shared keys.
func (s Security) UsesPSK() bool { return s == DTLS || s == DTLSCID }

// UsesCertificates reports DTLS with certificates.
func (s Security) UsesCertificates() bool { return s == X509 || s == X509CID }

// UsesCID reports that devices offer a Connection ID.
func (s Security) UsesCID() bool { return s == DTLSCID || s == X509CID }

// Phase is a part of the test with figures of its own. It ends when Duration is
// over, all loads that run once or for a limited time are done, its backlog is gone and its campaign has halted, or at its Timeout.
type Phase struct {
	Name              string
	Duration, Timeout time.Duration
	KillServer        bool          // kill the first node, and start it again unless StayDown is set
	KillAfter         time.Duration // the time from the start of the phase to the kill
	StayDown          bool          // the killed node is not started again, and its devices send to the other nodes
	UntilPending      int           // it lasts until at most so many actions are under way; 0: any number
	Loads             []*Load
	Campaign          *CampaignStep // nil: none
	Thresholds        []Threshold
}

// Load is one action of one group, and its pace.
type Load struct {
	Group  *Group
	Action Action
	Once   bool // each device acts once; else they take turns until the phase ends

	InFlight      int           // closed loop; 0: open loop
	Rate, EndRate float64       // per second, at the start and at the end of the phase's Duration
	Random        bool          // arrivals are a Poisson process; else evenly spaced
	Burst         time.Duration // all arrivals of such a period come at its start
	Spread        time.Duration // or evenly in so much of its start
	After         time.Duration // the load begins so long after its phase
	For           time.Duration // the load starts actions for so long, and its phase waits for them; 0: no limit

	RateOf  string  // an earlier phase, whose rate Rate and EndRate multiply; "": none
	Count   float64 // only so many devices act once; 0: all
	CountOf string  // an earlier phase, whose rate Count multiplies; "": none

	ImageSize int  // of Firmware, bytes; of Stall, the bytes that the server is made to write
	Alarm     bool // of Send: the temperature is one that raises an alarm
}

// actors counts the devices that take turns in the load. In the Sends of gateways these are the end devices.
func (l *Load) actors() int {
	if l.Action == Send {
		return l.Group.Devices * max(1, l.Group.EndDevices)
	}
	return l.Group.Devices
}

// Resolve returns the load in absolute numbers, given the rates of earlier phases.
func (l Load) Resolve(rate func(phase string) float64) *Load {
	if l.RateOf != "" {
		l.Rate *= rate(l.RateOf)
		l.EndRate = l.Rate
		l.RateOf = ""
	}
	if l.CountOf != "" {
		l.Count = max(1, math.Round(l.Count*rate(l.CountOf)))
		l.CountOf = ""
	}
	if all := float64(l.actors()); l.Count == 0 || l.Count > all {
		l.Count = all
	}
	return &l
}

// Action is what a device does.
type Action string

// Actions.
const (
	Register   Action = "register" // as after power-on: with a new handshake
	Update     Action = "update"
	Send       Action = "send"
	Notify     Action = "notify"
	Deregister Action = "deregister"
	Observe    Action = "observe"   // wait until the server observes the sensor
	Read       Action = "read"      // wait until the server reads the device's objects 3 and 4
	Firmware   Action = "firmware"  // wait for an image, install it, and register again
	Connect    Action = "connect"   // make a new DTLS handshake or TCP connection, and send nothing
	Stall      Action = "stall"     // stop reading from the TCP connection
	Handshake  Action = "handshake" // only in results: a part of other actions
)

var actions = []Action{Register, Update, Send, Notify, Deregister, Observe, Read, Firmware, Connect, Stall}

// ByServer reports an action that the server has to begin.
func (a Action) ByServer() bool { return a == Observe || a == Read || a == Firmware }
