package cli

import (
	"cmp"
	"context"
	"encoding/csv"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/term"

	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/bench/scenario/runner"
	"dormouse/bench/scenario/virtual"
	"dormouse/bench/server"
	"dormouse/internal/util/cmdtree"
)

var runCommand = command{
	use:   "run SCENARIO-FILE",
	short: "run a load test from a scenario file against any LwM2M server",
	long: `The command simulates the device groups of a scenario and runs its phases, shows live statistics,
and checks the scenario's thresholds. docs/load-tests.md describes the file format.

  dormouse-bench run storm.yaml --spawn bin/dormouse --html storm.html
  dormouse-bench run plain.yaml --server coap://127.0.0.1:5683 --pid 4711 --json other.json
  dormouse-bench run storm.yaml --check

The exit status is 0 if all thresholds are met, 1 if the run failed or was interrupted,
2 if the command line or the scenario file is invalid, and 3 if a threshold is missed.`,
	define: defineRun,
}

type runFlags struct {
	options                  runner.Options
	dtls                     dtlsFlags
	certificates             certificateFlags
	spawn, label, json, html string
	profile                  profileFlags
	devices, nodes, cpu      int
	check, keys, quiet       bool
}

func defineRun(flags *cmdtree.FlagSet) func(context.Context, io.Writer) error {
	var f runFlags
	o := &f.options
	flags.Func("server", "server `URI`, such as coap://host:5683, coaps://host:5684, "+
		"coap+tcp://host:5683 or coaps+tcp://host:5684; "+
		"repeat the flag to specify several schemes or several cluster nodes", f.addServers)
	flags.StringVar(&f.spawn, "spawn", "", "start a dormouse server instead of using --server; "+
		"specify the program and its flags, separated by spaces")
	flags.IntVar(&f.nodes, "nodes", 1, "number of cluster nodes that --spawn starts; CPU, memory and disk usage are summed over all nodes")
	flags.IntVar(&f.cpu, "spawn-cpu", -1, "pin the server that --spawn starts to this CPU, numbered from 0; "+
		"-1 uses the same CPUs as dormouse-bench")
	flags.StringVar(&o.API, "api", "", "`URL` of the dormouse API, "+
		"used to upload the devices' keys and to start observations and firmware updates")
	flags.IntVar(&o.Meter.PID, "pid", 0, "process ID of a server on this machine, used to measure its CPU and memory usage")
	flags.StringVar(&o.Meter.Data, "data", "", "the server's data `DIRECTORY`, "+
		"used to measure disk usage (default with --spawn: a temporary directory)")
	flags.BoolVar(&o.OwnPorts, "own-ports", false, "use a separate socket for each device even on loopback; "+
		"required if the server runs in a container")
	flags.Func("devices", "`NUMBER` of devices in the first group, overriding the scenario file", f.setDevices)
	flags.StringVar(&o.Prefix, "prefix", "bench-", "prefix of the endpoint names, "+
		"which is followed by the group name and the device's number")
	f.dtls.defineKeys(flags)
	f.certificates.define(flags)
	flags.Uint64Var(&o.Seed, "seed", 0, "random seed for arrival times, packet loss and message IDs (default: a new seed for each run)")
	flags.StringVar(&f.label, "label", "", "name of this run in reports (default: the server's address)")
	flags.StringVar(&f.json, "json", "", "write the results to this JSON `FILE`, which other programs and dormouse-bench compare can read")
	flags.StringVar(&f.html, "html", "", "write a report with charts to this `FILE`")
	f.profile.define(flags)
	flags.BoolVar(&f.check, "check", false, "only check the scenario, and print what it would do")
	flags.BoolVar(&f.keys, "keys", false, "only print the keys of the DTLS devices as CSV, so that you can import them into another server")
	flags.BoolVar(&f.quiet, "quiet", false, "do not show live statistics")
	return func(ctx context.Context, stdout io.Writer) error {
		s, err := f.read(flags.Arg(0))
		switch {
		case err != nil:
			return cmdtree.Usagef("%v", err)
		case f.check:
			_, err = fmt.Fprint(stdout, s)
			return err
		case f.keys:
			return f.printKeys(stdout, s)
		}
		return f.run(ctx, stdout, s)
	}
}

func (f *runFlags) addServers(list string) error {
	o := &f.options
	byScheme := map[string]*[]netip.AddrPort{"coap": &o.CoAP, "coaps": &o.CoAPS, "coap+tcp": &o.TCP, "coaps+tcp": &o.TLS}
	for _, uri := range split(list) {
		u, err := url.Parse(uri)
		if err != nil || byScheme[u.Scheme] == nil || u.Hostname() == "" || len(u.Path) > 1 {
			return errors.New("must have the form coap://HOST:PORT, or the same with the scheme coaps, coap+tcp or coaps+tcp")
		}
		servers := byScheme[u.Scheme]
		port := "5683"
		if strings.HasPrefix(u.Scheme, "coaps") {
			port = "5684"
		}
		a, err := net.ResolveUDPAddr("udp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)))
		if err != nil {
			return err
		}
		*servers = append(*servers, netip.AddrPortFrom(a.AddrPort().Addr().Unmap(), uint16(a.Port)))
	}
	return nil
}

func (f *runFlags) setDevices(text string) error {
	n, err := scenario.Count.Parse(text)
	f.devices = int(n)
	if err == nil && (n < 1 || n > scenario.MaxFleet || n != float64(f.devices)) {
		return fmt.Errorf("must be a whole number from 1 to %d", scenario.MaxFleet)
	}
	return err
}

// read checks the command line and reads the scenario.
func (f *runFlags) read(file string) (s *scenario.Scenario, err error) {
	o := &f.options
	f.spawn, o.API = strings.TrimSpace(f.spawn), strings.TrimSuffix(o.API, "/")
	switch named := len(o.CoAP)+len(o.CoAPS)+len(o.TCP)+len(o.TLS) > 0; {
	case f.spawn != "" && (named || o.API != "" || o.Meter.PID != 0):
		return nil, errors.New("--spawn cannot be combined with --server, --api or --pid")
	case f.nodes < 1 || f.nodes > server.MostNodes || f.nodes > 1 && o.Meter.Data != "":
		return nil, fmt.Errorf("--nodes must be between 1 and %d, and must be 1 if --data is used", server.MostNodes)
	case named && (f.nodes != 1 || f.cpu >= 0):
		return nil, errors.New("--nodes and --spawn-cpu require --spawn")
	case f.spawn == "" && !named && !f.check && !f.keys:
		return nil, errors.New("specify the server with --server, or start a dormouse server with --spawn")
	}
	if o.Credentials, _, err = f.dtls.read(); err != nil {
		return nil, err
	}
	if o.Certificates, _, err = f.certificates.read(); err != nil {
		return nil, err
	}
	if s, err = readFile(file, f.readScenario); err != nil {
		return nil, err
	}
	s.Name = cmp.Or(s.Name, baseName(file))
	if o.Profile, err = f.profile.read(s, f.spawn != ""); err != nil {
		return nil, err
	}
	return s, checkOutputs([]string{file}, f.json, f.html, f.profile.file)
}

func (f *runFlags) readScenario(r io.Reader) (*scenario.Scenario, error) {
	text, err := io.ReadAll(io.LimitReader(r, scenario.MaxFileSize+1))
	if err != nil {
		return nil, err
	}
	return scenario.ParseResized(text, f.devices)
}

func (f *runFlags) printKeys(stdout io.Writer, s *scenario.Scenario) error {
	naming := virtual.Options{Prefix: f.options.Prefix}
	w := csv.NewWriter(stdout)
	_ = w.Write([]string{"endpoint", "identity", "key"}) // w.Error tells
	for _, g := range s.Groups {
		for n := 0; n < g.Devices && g.Security.UsesPSK(); n++ {
			c := f.options.Credentials.Of(naming.Endpoint(g, n))
			_ = w.Write([]string{c.Endpoint, c.Identity, hex.EncodeToString(c.Key)})
		}
	}
	w.Flush()
	return w.Error()
}

func (f *runFlags) run(ctx context.Context, stdout io.Writer, s *scenario.Scenario) (err error) {
	o := f.options
	o.Seed = cmp.Or(o.Seed, rand.Uint64())
	if !f.quiet {
		o.Live.To = os.Stderr
		_, o.Live.Height, _ = term.GetSize(int(os.Stderr.Fd())) // 0 if it is no terminal
	}
	if words := strings.Fields(f.spawn); len(words) > 0 {
		node := server.Options{Data: o.Meter.Data, TCP: s.UsesTCP()}
		if f.cpu >= 0 {
			node.Begin = server.OnCPU(f.cpu)
		}
		var cluster *server.Nodes
		cluster, err = server.StartNodes(ctx, server.NodesOptions{Program: words[0], Flags: words[1:], Count: f.nodes, Node: func(int) (server.Options, error) { return node, nil }})
		defer func() { err = errors.Join(err, cluster.Close()) }()
		if err != nil {
			return err
		}
		o.Process = cluster.List()[0]
		o.Others = cluster.List()[1:]
		if f.nodes == 1 { // its data may be kept
			defer func() { err = errors.Join(err, o.Process.Stop()) }()
		}
		for _, p := range cluster.List() {
			o.CoAP, o.CoAPS = append(o.CoAP, p.CoAP()), append(o.CoAPS, p.CoAPS())
		}
		if node.TCP {
			o.TCP, o.TLS = o.CoAP, o.CoAPS
		}
		o.API = o.Process.API()
		o.Meter = o.Process.Meter()
		f.label = cmp.Or(f.label, filepath.Base(words[0]))
	}
	// The generator's own garbage collections show as the server's latency. A block that is
	// never touched makes them rare.
	defer runtime.KeepAlive(make([]byte, 256<<20))
	if s.UsesTCP() && runtime.GOMAXPROCS(0) == 1 {
		// The goroutines of the connections must be able to run while the generator waits in a system call.
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	}
	report, err := runner.Run(ctx, s, o)
	if report == nil {
		return err
	}
	report.Label = cmp.Or(f.label, slices.Concat(o.CoAP, o.CoAPS, o.TCP, o.TLS)[0].String())
	err = errors.Join(err, writeFile(f.json, report.WriteJSON), writeHTML(f.html, report), results.WriteText(stdout, report))
	if err == nil && report.Missed() > 0 {
		return cmdtree.StatusError{Status: statusMissed, Message: fmt.Sprintf("%d of %d thresholds were not met", report.Missed(), len(report.Verdicts))}
	}
	return err
}
