package device

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"

	"dormouse/bench/device/fota"
	"dormouse/bench/device/objects"
	"dormouse/bench/device/secure"
)

// Options say what the devices of a Product are like. The zero value is a device
// of LwM2M 1.1 with all objects that never sleeps.
type Options struct {
	// Like is a real client whose formats, bounds and habits the device has; "": it follows
	// the specification. Version, Formats, BlockSize and Firmware.Dialect override it.
	Like Like
	// Version of the enabler, 1.0 to 1.2; zero: 1.1. A server that answers 4.12
	// is tried with the next lower one.
	Version lwm2m.Version
	// Server is what /0/0/0 shows: the URI of the server.
	Server string
	// Bootstrap is the URI of the bootstrap server where the device has an account and
	// no other server; "": it knows its server.
	Bootstrap string
	// Account is the instance of /0 that this account is.
	Account uint16
	// Credential is what a device proves itself by at the bootstrap server; nil: plain
	// CoAP.
	Credential func(endpoint string) Credential
	// Certified: it proves itself there by a certificate instead, which its owner has.
	Certified bool
	// Lifetime of a registration in seconds; 0: 86400, negative: for ever. The
	// server may change it (/1/0/1).
	Lifetime int64
	// Binding is /1/0/7; "": "U". Q does not belong here, see Queue.
	Binding string
	// Queue: the device sleeps, and hears nothing, once Awake is over since the
	// last message in either direction.
	Queue bool
	Awake time.Duration // 0: 93 s (RFC 7252 MAX_TRANSMIT_WAIT)
	// Root is the alternate path before all objects, such as "/lwm2m".
	Root string
	// Formats that the device supports beside text and octet-stream, the best
	// first, and lists in its registration; nil: those of its version, unlisted.
	Formats []lwm2m.Format
	// Objects that the device has beside 1 and 3, of objects.All; nil: all.
	Objects []uint16
	// Every is the time between two samples of what the device measures, so that
	// an observed value without attributes is notified that often; 0: 10 s.
	Every time.Duration
	// Area is where the devices are, as their object 6 reports it.
	Area objects.Area
	// Models are values of /3/0/1, of which each device draws one by its seed; nil: "Simulated Sensor".
	Models []string
	// Cells is how many radio cells the devices share. Each draws its /4/0/8, from 1 to Cells,
	// by its seed; 0: all are in cell 26230.
	Cells int
	// Zone is /3/0/15, like "Europe/Berlin". One like "+02:00" is /3/0/14, with an empty /3/0/15.
	Zone string
	// StillClock is the time that the device's clock always shows, in its resources and in the stamps
	// of its values; zero: the clock runs.
	StillClock time.Time
	// Drift is when the device undoes written settings; zero: never.
	Drift Drift
	// Meter makes the device a water meter. Its notifications are Confirmable, and nil Objects are none.
	Meter Meter
	// Logger returns the data logger of the device with an endpoint name. It requires LwM2M 1.1 or later.
	// If the field is nil, the devices have no logger.
	Logger func(endpoint string) Logger
	// EndDevices makes the device a gateway (object 25) for so many temperature sensors, with the
	// prefixes dev0, dev1 and so on. Each of them that has a path of Send sends it too.
	EndDevices int
	// Confirmable: notifications are CON where no attribute says otherwise.
	Confirmable bool
	// ObservesOnlyResources: an Observe of an object or an instance gets 4.05, and so does
	// an Observe-Composite.
	ObservesOnlyResources bool
	// Send is sent by itself again and again; a zero Every: never.
	Send Report
	// BlockSize is the largest payload of a datagram, 16 to 1024; 0: 1024.
	BlockSize int
	// MaxBody bounds a payload that comes in blocks, in bytes; 0: 64 KiB.
	MaxBody int
	// Firmware is how object 5 behaves.
	Firmware fota.Options
	// Software is the components and packages. They take their images as Firmware says.
	Software Software
	// Fault is how the device breaks the specification; "": it does not.
	Fault Fault
	// Params are those of the device's own requests.
	Params exchange.Params
	// Listen is told what happens, from the goroutine that drives the device; nil
	// for nobody. It must not call the device.
	Listen func(Event)
}

// Credential is what one device proves itself by.
type Credential = secure.Credential

// Report is what a Send carries.
type Report struct {
	Paths  []lwm2m.Path
	Format lwm2m.Format  // SenML or LwM2M CBOR; 0: the best of the device
	Every  time.Duration // between two of them, 0: once
	// History is the number of samples, the latest last, each with its time; 0
	// and 1: the current values without a time. Only SenML carries times.
	History int

	sender int // who is next: 0 is the device itself, and its end devices follow
}

// Defaults of Options.
const (
	DefaultLifetime = 86400
	DefaultAwake    = exchange.MaxTransmitWait
	DefaultEvery    = 10 * time.Second
	DefaultMaxBody  = 64 << 10
)

func (o Options) withDefaults() Options {
	if o.Version.IsZero() {
		o.Version = lwm2m.V1_1
	}
	switch {
	case o.Lifetime == 0:
		o.Lifetime = DefaultLifetime
	case o.Lifetime < 0:
		o.Lifetime = 0
	}
	o.Binding = cmp.Or(o.Binding, "U")
	o.Awake = cmp.Or(o.Awake, DefaultAwake)
	if o.Meter.Days > 0 {
		o.Objects, o.Confirmable = slices.Concat(o.Objects, objects.OfMeter), true
	}
	if o.Objects == nil {
		o.Objects = objects.All
	}
	if len(o.Software.Components) > 0 {
		o.Objects = append(slices.Clone(o.Objects), objects.Components)
	}
	if o.Software.Packages {
		o.Objects = append(slices.Clone(o.Objects), packageObject)
	}
	o.Every = cmp.Or(o.Every, DefaultEvery)
	o.BlockSize = cmp.Or(o.BlockSize, exchange.DefaultBlockSize)
	o.MaxBody = cmp.Or(o.MaxBody, DefaultMaxBody)
	o.Params.BlockSize = o.BlockSize
	return o
}

// validate answers with a sentence about what cannot be.
func (o Options) validate() error {
	r := query.Registration{Version: o.Version, Binding: o.Binding, HasBinding: true}
	switch {
	case !query.Supported(o.Version):
		return fmt.Errorf("device: LwM2M version %s is not supported: it must be 1.0, 1.1 or 1.2", o.Version)
	case strings.Contains(o.Binding, "Q") || r.Validate(o.Version) != nil:
		return fmt.Errorf("device: %q is not a valid binding for LwM2M %s", o.Binding, o.Version)
	case o.Awake < 0 || o.Every < time.Millisecond:
		return fmt.Errorf("device: the awake time must not be negative, and the time between samples must be at least 1ms")
	case o.Fault != "" && !slices.Contains(Faults, o.Fault):
		return fmt.Errorf("device: unknown fault %q: it must be one of %v", o.Fault, Faults)
	case o.BlockSize < 16 || o.BlockSize > 1024:
		return fmt.Errorf("device: the block size is %d bytes, but must be between 16 and 1024", o.BlockSize)
	case o.Root != "" && (o.Root[0] != '/' || strings.HasSuffix(o.Root, "/")):
		return fmt.Errorf("device: the root path %q must begin with a slash and must not end with one, as in /lwm2m", o.Root)
	case o.Logger != nil && o.Version == lwm2m.V1_0:
		return fmt.Errorf("device: a data logger requires LwM2M 1.1 or later")
	case o.Cells < 0:
		return fmt.Errorf("device: the number of radio cells (%d) must not be negative", o.Cells)
	}
	for _, model := range o.Firmware.Models {
		if !slices.Contains(o.Models, model) {
			return fmt.Errorf("device: firmware updates are set to fail on model %q, "+
				"which is not one of the devices' models %q", model, o.Models)
		}
	}
	if err := cmp.Or(o.Firmware.Validate(), o.Drift.validate(), o.Meter.validate(), o.validateGateway()); err != nil {
		return err
	}
	return o.Send.validate(o.Version)
}

func (r Report) validate(version lwm2m.Version) error {
	switch {
	case len(r.Paths) == 0:
		return nil
	case version == lwm2m.V1_0:
		return fmt.Errorf("device: the Send operation requires LwM2M 1.1 or later")
	case r.History > maxSamples:
		return fmt.Errorf("device: %d samples per Send were specified, but at most %d are allowed", r.History, maxSamples)
	case r.Format != 0 && !slices.Contains(sendFormats, r.Format):
		return fmt.Errorf("device: the content format %s cannot be used in a Send", r.Format)
	}
	return nil
}

// sendFormats are those in which a Send may be (OMA Core 6.4.6).
var sendFormats = []lwm2m.Format{lwm2m.FormatSenMLCBOR, lwm2m.FormatSenMLJSON, lwm2m.FormatLwM2MCBOR}

// Event is something that a device did.
type Event struct {
	Kind     EventKind
	Endpoint string
	Method   coap.Code // Served
	Path     string    // Served: what was asked for; Registered: the location; Notified: what was observed; Shaken, ShakeFailed: more in words; Written, Drifted: the setting
	Code     coap.Code // Served, ToldToInstall: of the answer; Refused: of the server, Empty for none
	Value    string    // Written
	Time     time.Time // by the device's clock; zero in the events of DTLS
	Cell     int       // the device's number among Options.Cells, 0 without
}

// EventKind tells events apart.
type EventKind uint8

// Events.
const (
	Registered EventKind = iota + 1
	Updated
	Deregistered
	Refused // a Register, Update, De-register or Send was not answered with success
	Served  // a request of the server, repetitions excepted
	Notified
	Sent // a Send was accepted
	Rebooted
	Bootstrapped // the bootstrap server is done

	// Of DTLS, told by a Fleet.
	Shaken      // a session was made
	ShakeFailed // none was
	Rebound     // the device has another socket
	NonceReused // the server used a nonce twice

	Lost // the server that a bootstrap named cannot be found

	TransferBegan // of a firmware package, by push or pull
	TransferEnded // with the whole package, or without
	ToldToInstall // an Execute of /5/0/2, also a refused one
	Written       // the server wrote a setting
	Drifted       // the device undid that
	MissedDay     // a meter took a day for delivered that it did not send

	Resumed       // a DTLS handshake resumed the previous session; a full handshake is Shaken
	Connected     // a TCP or TLS connection was made
	ConnectFailed // none could be made; Path says why
	Disconnected  // it has ended; Path says why
)

var eventNames = [...]string{"", "registered", "updated", "de-registered", "refused", "served", "notified", "sent", "rebooted", "bootstrapped",
	"handshake done", "handshake failed", "rebound", "nonce used twice", "server not found",
	"began a transfer", "ended a transfer", "told to install", "written", "drifted", "missed a day",
	"session resumed", "connected", "connection failed", "disconnected"}

// String is the event in words.
func (k EventKind) String() string { return eventNames[k] }
