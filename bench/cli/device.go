package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/human"

	"dormouse/bench/device"
	"dormouse/internal/util/cmdtree"
)

var deviceCommand = command{
	use:   "device",
	short: "simulate LwM2M devices that register, respond and report values",
	long: `The command runs simulated LwM2M clients in one process, each with its own socket. The devices
register, send Updates before their lifetime expires, respond to all operations on
about twenty objects, and send notifications. They de-register when you interrupt the
command. With up to twenty devices, every event is printed. With more devices, a
summary is printed every ten seconds.

  dormouse-bench device -n 10 --dtls --provision http://127.0.0.1:8080 --rebind-every 1
  dormouse-bench device -n 10 --x509 --provision http://127.0.0.1:8080
  dormouse-bench device -n 10 --dtls --cid=false --provision http://127.0.0.1:8080 \
      --queue --awake 5s --lifetime 60 --reconnect-on-wake --resume
  dormouse-bench device -n 10 --server coap+tcp://127.0.0.1:5783
  dormouse-bench device -n 10 --server coaps+tcp://127.0.0.1:5784 --provision http://127.0.0.1:8080
  dormouse-bench device --certificate meter-1.pem --key meter-1.key --server-ca ca.pem
  dormouse-bench device -n 10 --meter-days 8 --meter-misses 3 --meter-leaks 20%
  dormouse-bench device --end-devices 3 --send /3303/0/5700

With --dtls, a device performs a handshake when it has a message to send and no session.
The device keeps its session even when the server restarts. It starts a new session only
if the server ends the current one with an alert or does not acknowledge a request.
A device without a Connection ID keeps its port. With --reconnect-on-wake, a device instead
uses a new port and a new handshake at each wake-up. The event "nonce used twice" must never
appear: it means that the server reused a nonce, which breaks the encryption.`,
	define: defineDevice,
}

// deviceFlags are flags that become something else before they are Options.
type deviceFlags struct {
	version, formats, objects, send string
	lifetime                        int64
	dtls                            dtlsFlags
	x509, resume, reconnect         bool
	certificates                    certificateFlags
}

func defineDevice(flags *cmdtree.FlagSet) func(context.Context, io.Writer) error {
	var o device.FleetOptions
	var f deviceFlags
	flags.IntVar(&o.N, "n", 1, "number of devices to simulate")
	flags.StringVar(&o.Address, "server", "", "server address, as host:port or a coap://, coaps://, coap+tcp:// or coaps+tcp:// URI; "+
		"for a cluster, "+
		"separate the node addresses with commas, "+
		"and each device uses one of them (default "+defaultCoAP+", with --dtls "+defaultCoAPS+")")
	f.dtls.define(flags)
	flags.BoolVar(&f.resume, "resume", false, "offer to resume the previous DTLS session in each handshake")
	flags.BoolVar(&f.reconnect, "reconnect-on-wake", false, "use a new port and a new DTLS handshake at each wake-up, "+
		"like a device whose NAT mapping has expired; requires --queue")
	flags.BoolVar(&f.x509, "x509", false, "use DTLS 1.2 with certificates; implied by --certificate and --ca")
	flags.StringVar(&f.certificates.certificate, "certificate", "", "`FILE` with the certificate chain of a single device; "+
		"the certificate's common name is used as the endpoint name")
	flags.StringVar(&f.certificates.key, "key", "", "private key `FILE` for --certificate")
	f.certificates.define(flags)
	flags.StringVar(&o.Provision, "provision", "", `URL of the server's API, such as "http://127.0.0.1:8080"; the devices' keys are uploaded to it before the devices start`)
	flags.StringVar(&o.Bootstrap, "bootstrap", "", "URI of a bootstrap server that tells the devices where to register, "+
		"such as coap://127.0.0.1:5683; "+
		"a coaps:// URI uses the keys of --dtls")
	flags.Func("account", "instance ID in the Security object (object 0) that holds the devices' bootstrap server "+
		"account (default 0)", func(s string) error {
		n, err := strconv.ParseUint(s, 10, 16)
		o.Account = uint16(n)
		return err
	})
	flags.StringVar(&o.Prefix, "prefix", "device-", "prefix of the endpoint names, which is followed by the device's number")
	flags.StringVar((*string)(&o.Like), "like", "", fmt.Sprintf("imitate the content formats, "+
		"limits and behaviour of a real client, one of %v (default: follow the LwM2M specification)", device.Likes))
	flags.StringVar(&f.version, "version", "", "LwM2M version, from 1.0 to 1.2 (default 1.1, or the version of the --like client)")
	flags.Int64Var(&f.lifetime, "lifetime", device.DefaultLifetime, "registration lifetime in seconds; 0 means unlimited")
	flags.BoolVar(&o.Queue, "queue", false, "use queue mode, in which the devices sleep between their Updates")
	flags.Var(human.DurationFlag(&o.Awake, device.DefaultAwake), "awake", "how long a device in queue mode stays awake after a message")
	flags.StringVar(&o.Root, "root", "", `alternate path under which the devices expose their objects, such as "/lwm2m"`)
	flags.StringVar(&f.formats, "formats", "", "content formats that the devices support and announce, "+
		"in order of preference, such as 112,11542 "+
		"(default: the formats of the --like client, or else the formats of the LwM2M version, which are not announced)")
	flags.StringVar(&o.Binding, "binding", "U", "transport binding, without the letter Q (use --queue for queue mode); "+
		"over TCP and TLS, U is replaced with T")
	flags.StringVar(&f.objects, "objects", "", "objects that the devices have in addition to objects 1 and 3, "+
		"such as 4,3303 (default: all simulated objects)")
	flags.Var(human.DurationFlag(&o.Every, device.DefaultEvery), "notify-every", "time between two sensor readings of a device")
	flags.BoolVar(&o.Confirmable, "con", false, "send notifications as Confirmable messages")
	flags.StringVar(&f.send, "send", "", "paths that the devices report periodically with the Send operation, such as /3/0/9,/3303/0/5700")
	flags.Var(human.DurationFlag(&o.Send.Every, time.Minute), "send-every", "time between two Send messages of a device")
	flags.IntVar(&o.Send.History, "send-samples", 1, "number of timestamped samples in each Send message")
	flags.StringVar((*string)(&o.Fault), "fault", "", fmt.Sprintf("violate the LwM2M specification in one way that dormouse "+
		"test-device should detect; one of %v", device.Faults))
	flags.IntVar(&o.EndDevices, "end-devices", 0, "make each device a gateway (object 25) for this many temperature sensors, "+
		"which have the prefixes dev0, dev1, ...")
	defineArea(flags, &o.Area)
	defineTraits(flags, &o.Options)
	defineMeter(flags, &o.Meter)
	defineFirmware(flags, &o.Firmware)
	defineSoftware(flags, &o.Software)
	flags.Var(human.DurationFlag(&o.Ramp, 0), "ramp", "period over which the starts of the devices are spread (default: 2ms per device)")
	flags.Uint64Var(&o.Seed, "seed", 0, "random seed; reuse a seed to repeat the same random choices (default: a new seed for each run)")
	return func(ctx context.Context, stdout io.Writer) error {
		if err := f.apply(&o); err != nil {
			return err
		}
		return device.RunFleet(ctx, o, stdout)
	}
}

func (f *deviceFlags) apply(o *device.FleetOptions) (err error) {
	const talkative = 20 // devices of which each event is told
	if o.Area.Speed != 0 && (o.Area.Radius == 0 || !(o.Area.Speed > 0 && o.Area.Speed <= maxSpeed)) {
		return fmt.Errorf("--speed must be between 0 and %d km/h, and requires --around with a radius greater than 0", maxSpeed)
	}
	if f.version != "" {
		if o.Version, err = lwm2m.ParseVersion(f.version); err != nil {
			return err
		}
	}
	o.Lifetime = f.lifetime
	if o.Lifetime == 0 {
		o.Lifetime = -1
	}
	if err := parseNumbers("format", f.formats, func(n uint16) { o.Formats = append(o.Formats, lwm2m.Format(n)) }); err != nil {
		return err
	}
	if err := parseNumbers("object", f.objects, func(n uint16) { o.Objects = append(o.Objects, n) }); err != nil {
		return err
	}
	for _, s := range split(f.send) {
		p, err := lwm2m.ParsePath(s)
		if err != nil {
			return err
		}
		o.Send.Paths = append(o.Send.Paths, p)
	}
	if len(o.Send.Paths) == 0 {
		o.Send = device.Report{}
	}
	if err := checkTraits(&o.Options); err != nil {
		return err
	}
	o.Verbose = o.N <= talkative
	return f.secure(o)
}

// secure makes options of the flags of DTLS.
func (f *deviceFlags) secure(o *device.FleetOptions) error {
	f.x509 = f.x509 || f.certificates.certificate != "" || f.certificates.ca != ""
	if strings.HasPrefix(o.Address, "coaps+tcp://") && !f.dtls.on {
		f.x509 = true
	}
	if !f.x509 && f.certificates != (certificateFlags{}) {
		return errors.New("--key, --ca-key, --server-ca and --sni require --x509, --certificate or --ca")
	}
	f.dtls.on = f.dtls.on || f.x509
	switch {
	case (f.resume || f.reconnect) && !f.dtls.on:
		return errors.New("--resume and --reconnect-on-wake require --dtls or --x509")
	case f.reconnect && !o.Queue:
		return errors.New("--reconnect-on-wake requires --queue")
	}
	if o.Bootstrap != "" && f.dtls.on != strings.HasPrefix(o.Bootstrap, "coaps:") {
		return errors.New("--bootstrap must be a coaps:// URI with --dtls, and a coap:// URI without --dtls")
	}
	scheme, _, found := strings.Cut(o.Address, "://")
	if found && !o.UsesTCP() && scheme != map[bool]string{false: "coap", true: "coaps"}[f.dtls.on] {
		return errors.New("the scheme of --server must be coaps:// with --dtls, and coap:// without --dtls; " +
			"you can also omit the scheme, or use coap+tcp:// or coaps+tcp://")
	}
	if !f.dtls.on {
		o.Address = cmp.Or(o.Address, defaultCoAP)
		if o.Provision != "" || f.dtls.rebind > 0 {
			return errNoDTLS
		}
		return nil
	}
	o.Address = cmp.Or(o.Address, defaultCoAPS)
	credentials, suites, err := f.dtls.read()
	o.Security = &device.Security{
		Credentials: credentials, Suites: suites, NoCID: !f.dtls.cid, RebindEvery: f.dtls.rebind,
		Resume: f.resume, ReconnectOnWake: f.reconnect,
	}
	if err != nil || !f.x509 {
		return err
	}
	switch {
	case slices.Contains(suites, dtlsrec.CBCSHA256):
		return errors.New("--suite cbc requires pre-shared keys, " +
			"because the DTLS library (pion) does not support this suite with certificates")
	case f.dtls.key != "" || f.dtls.seed != "":
		return errors.New("--psk-key and --psk-seed cannot be combined with certificates")
	case f.certificates.certificate != "" && o.N > 1:
		return errors.New("--certificate works only for a single device: to simulate several devices, use --ca or --x509")
	}
	o.Security.Certificates, o.Name, err = f.certificates.read()
	return err
}

// parseNumbers reads a list of 16-bit numbers between commas.
func parseNumbers(what, list string, add func(uint16)) error {
	for _, s := range split(list) {
		n, err := strconv.ParseUint(s, 10, 16)
		if err != nil {
			return fmt.Errorf("%q is not a valid %s number", s, what)
		}
		add(uint16(n))
	}
	return nil
}

func split(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}
