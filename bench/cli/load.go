package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

var loadCommand = command{
	use:   "load",
	short: "generate load with many devices that register, update, send or notify",
	long: `The command registers -n devices with a server, and then has them take turns sending Updates,
Sends or notifications. By default, --in-flight exchanges are in progress at all times.
With --rate, a fixed number of exchanges starts each second even if the server falls
behind, and latency is measured from the time when each exchange was due. The command
prints the latencies and the number of responses by code. For a server on this machine,
it also prints the CPU time per exchange, the memory usage and the disk usage.

  dormouse-bench load --spawn bin/dormouse -n 20000 --kind update
  dormouse-bench load --spawn "bin/dormouse --max-awake 1000" -n 20000
  dormouse-bench load --target 127.0.0.1:5783 --pid $(pidof dormouse) -n 1000 --kind send --rate 2000
  dormouse-bench load --spawn bin/dormouse -n 20000 --dtls --rebind-every 1

Each device has its own IP address between 127.1.0.1 and 127.255.255.254. All devices
share one port, so they need only one socket. If the server is on another machine, all
devices share one address, and only --kind register and --kind update are supported.
Start a dormouse node with --exclusive-addresses tenants if devices share an address.
Otherwise each Update also takes the address from another device, which is much slower.

--kind notify first sets up observations through the server's API. If there are more
devices than the server's --max-awake, each Update comes from a sleeping device. Use
--hot N to send only from the first N devices, which then stay awake.

With several --server addresses, the devices are distributed across the nodes of a
cluster. With --spray, each exchange goes to a random node, and its second
retransmission goes to a different node. A DTLS session without a Connection ID always
stays on the node that established it.

  dormouse-bench load --server 10.0.0.1:5783,10.0.0.2:5783 --spray -n 20000

With --dtls, the devices first perform their handshakes, which are also measured, and
then register. --kind handshake stops after the handshakes. With --spawn or --provision,
the devices' keys are uploaded to the server. If the server ends or loses a session, the
device does not start a new one, and its requests are counted as unanswered.`,
	define: defineLoad,
}

// loadFlags is what `load` is called with.
type loadFlags struct {
	options load.Options
	traffic load.Traffic

	target, api, kind, spawn string
	servers                  []netip.AddrPort
	pid                      int
	data                     string
	registering, shaking     int
	dtls                     dtlsFlags
	provision                bool
	before                   int64 // bytes of the data directory before anything happened
	quiet, json              bool
}

func defineLoad(flags *cmdtree.FlagSet) func(context.Context, io.Writer) error {
	var f loadFlags
	flags.IntVar(&f.options.Devices, "n", 1000, "number of devices to register")
	flags.StringVar(&f.kind, "kind", "update", "traffic to measure: update, send or notify; "+
		"register stops after the registrations, and handshake stops after the DTLS handshakes")
	flags.IntVar(&f.traffic.Hot, "hot", 0, "generate traffic from only this many of the devices, starting with the first; "+
		"0 means all devices")
	flags.IntVar(&f.traffic.InFlight, "in-flight", 0, "number of exchanges to keep in flight; 0 means 256, or as many as --rate requires")
	flags.IntVar(&f.traffic.Rate, "rate", 0, "start this many exchanges per second; 0 uses --in-flight instead")
	flags.Var(human.DurationFlag(&f.traffic.Duration, 10*time.Second), "duration",
		"how long to measure, after a warm-up of one tenth of this time")
	flags.IntVar(&f.registering, "register-in-flight", 256, "number of registrations to keep in flight")
	flags.IntVar(&f.options.DevicesPerAddress, "devices-per-address", 1, "number of devices that share one IP address, "+
		"as behind a NAT (only for --kind register and update); start a dormouse node with --exclusive-addresses tenants for this")
	flags.StringVar(&f.options.Prefix, "prefix", "urn:dev:load-", "prefix of the endpoint names")
	flags.Var(human.DurationFlag(&f.options.Lifetime, 24*time.Hour), "lifetime", "registration lifetime")
	flags.BoolVar(&f.options.Awake, "always-awake", false, "register without queue mode")
	f.dtls.define(flags)
	flags.BoolVar(&f.provision, "provision", false, "upload the devices' keys through --api before the devices start")
	flags.IntVar(&f.shaking, "handshakes-in-flight", 64, "number of DTLS handshakes to keep in flight")
	flags.Func("server", "CoAP addresses of the cluster nodes across which the devices are distributed, instead of --target; "+
		"repeat the flag or separate the addresses with commas", f.addServers)
	flags.BoolVar(&f.options.Spray, "spray", false, "send each exchange to a random node; requires several --server addresses")
	flags.StringVar(&f.target, "target", "", "CoAP address of the server, "+
		"if --spawn is not used (default "+defaultCoAP+", with --dtls "+defaultCoAPS+")")
	flags.StringVar(&f.api, "api", "http://127.0.0.1:8080", "URL of the server's API for --kind notify and --provision, "+
		"if --spawn is not used")
	flags.IntVar(&f.pid, "pid", 0, "process ID of the server whose CPU and memory usage is measured, if --spawn is not used")
	flags.StringVar(&f.data, "data", "", "the server's data `DIRECTORY` (default with --spawn: a temporary directory)")
	flags.StringVar(&f.spawn, "spawn", "", "start the server with this command: the program and its flags, separated by spaces")
	flags.Var(human.DurationFlag(&f.options.Every, time.Second), "every", "time between two progress lines")
	flags.BoolVar(&f.quiet, "quiet", false, "do not print progress")
	flags.BoolVar(&f.json, "json", false, "print the results as JSON")
	return f.run
}

func (f *loadFlags) run(ctx context.Context, stdout io.Writer) (err error) {
	kind, err := load.ParseKind(f.kind)
	if err != nil {
		return err
	}
	f.traffic.Kind = kind
	if len(f.servers) > 0 && (f.target != "" || f.spawn != "") {
		return errors.New("--server cannot be combined with --target or --spawn")
	}
	if err := f.secure(); err != nil {
		return err
	}
	meter, done, err := f.server(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	if !f.quiet {
		f.options.Progress = os.Stderr
	}
	if err := f.address(); err != nil {
		return err
	}
	if meter.PID != 0 {
		f.options.Watch = meter
	}
	g, err := load.Open(f.options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.Close()) }()
	return f.drive(ctx, g, meter, stdout)
}

// addServers reads one --server.
func (f *loadFlags) addServers(list string) error {
	for _, s := range split(list) {
		a, err := netip.ParseAddrPort(s)
		if err != nil {
			return fmt.Errorf("each address must be an IP address and a port, such as 127.0.0.1:5783: %w", err)
		}
		f.servers = append(f.servers, a)
	}
	return nil
}

// address makes options of where the servers are.
func (f *loadFlags) address() (err error) {
	if len(f.servers) > 0 {
		f.options.Target, f.options.Others = f.servers[0], f.servers[1:]
		return nil
	}
	if f.options.Target, err = netip.ParseAddrPort(f.target); err != nil {
		return fmt.Errorf("reading --target: %w", err)
	}
	return nil
}

// secure makes options of the flags of DTLS.
func (f *loadFlags) secure() error {
	if !f.dtls.on {
		if f.provision || f.dtls.rebind > 0 || f.traffic.Kind == load.Handshake {
			return fmt.Errorf("%w, and so does --kind handshake", errNoDTLS)
		}
		return nil
	}
	credentials, suites, err := f.dtls.read()
	if err != nil {
		return err
	}
	f.options.Security = &load.Security{Credentials: credentials, Suites: suites, RebindEvery: f.dtls.rebind}
	if !f.dtls.cid {
		f.options.Security.ClassicEvery = 1
	}
	return nil
}

// server starts one, or takes that which was named.
func (f *loadFlags) server(ctx context.Context) (meter server.Meter, done func() error, err error) {
	words := strings.Fields(f.spawn)
	if len(words) == 0 {
		if f.target == "" {
			f.target = defaultCoAP
			if f.dtls.on {
				f.target = defaultCoAPS
			}
		}
		return server.Meter{PID: f.pid, Data: f.data}, func() error { return nil }, nil
	}
	p, err := server.Start(ctx, server.Options{Program: words[0], Flags: words[1:], Data: f.data, Log: os.Stderr})
	if err != nil {
		return meter, nil, err
	}
	f.target, f.api = p.CoAP().String(), p.API()
	if f.dtls.on {
		f.target, f.provision = p.CoAPS().String(), true
	}
	return p.Meter(), p.Close, nil
}

func (f *loadFlags) drive(ctx context.Context, g *load.Generator, meter server.Meter, stdout io.Writer) error {
	var err error
	if f.before, err = meter.Disk(); err != nil {
		return err
	}
	if err := f.shake(ctx, g, meter, stdout); err != nil || f.traffic.Kind == load.Handshake {
		return err
	}
	r, err := g.Register(ctx, 0, f.options.Devices, f.registering)
	if err != nil {
		return err
	}
	if err := f.print(stdout, r, meter); err != nil || f.traffic.Kind == load.Register {
		return err
	}
	if f.traffic.Kind == load.Notify {
		hot := cmp.Or(f.traffic.Hot, f.options.Devices)
		if err := g.Observe(ctx, f.api, hot); err != nil {
			return err
		}
	}
	if r, err = g.Run(ctx, f.traffic); err != nil {
		return err
	}
	return f.print(stdout, r, meter)
}

// shake makes sessions, where there are to be some.
func (f *loadFlags) shake(ctx context.Context, g *load.Generator, meter server.Meter, stdout io.Writer) error {
	if !f.dtls.on {
		return nil
	}
	if f.provision {
		if err := api.PostCredentials(ctx, f.api, f.options.Devices, g.Credential); err != nil {
			return err
		}
	}
	r, err := g.Handshake(ctx, 0, f.options.Devices, f.shaking)
	if err != nil {
		return err
	}
	return f.print(stdout, r, meter)
}

func (f *loadFlags) print(w io.Writer, r load.Result, meter server.Meter) error {
	disk, err := meter.Disk()
	if err != nil {
		return err
	}
	if f.json {
		return json.NewEncoder(w).Encode(struct {
			load.Result
			Disk int64 `json:"serverDisk,omitempty"` // bytes
		}{r, disk})
	}
	text := r.String()
	if disk > 0 {
		text += fmt.Sprintf("\n  data directory %.1f MiB, %.1f MiB more than before", float64(disk)/(1<<20), float64(disk-f.before)/(1<<20))
	}
	_, err = fmt.Fprintln(w, text)
	return err
}
