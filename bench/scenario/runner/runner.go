// Package runner runs a scenario against a server: it gives the virtual devices
// their sockets and their clock, and leads them through the phases.
package runner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"dormouse/bench/crowd"
	"dormouse/bench/device/secure"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/bench/scenario/virtual"
	"dormouse/bench/server"
	"dormouse/codec/exchange"
)

// Options say which server a scenario runs against.
type Options struct {
	CoAP, CoAPS []netip.AddrPort
	TCP, TLS    []netip.AddrPort // for CoAP over TCP and TLS
	OwnPorts    bool             // a socket for each device, also where one for all would do

	API     string            // of a dormouse, for keys and operations; "": none is used
	Meter   server.Meter      // zero: nothing is known of the server's process
	Process *server.Process   // nil: the server cannot be killed
	Others  []*server.Process // further nodes of its cluster; their CPU, memory, disk and metrics are added

	Prefix       string // of endpoint names
	Credentials  secure.Credentials
	Certificates *secure.Certificates // what they lack comes from the API; nil: all
	Seed         uint64

	Live results.Live // a nil To shows nothing

	Profile Profile // the zero value takes no profile
}

const (
	// firstAnswerPatience ends a run early whose server has never sent a datagram.
	firstAnswerPatience = 15 * time.Second
	// maxReads is how many batches are received before the devices send again.
	maxReads = 8
)

type run struct {
	Options
	scenario *scenario.Scenario
	naming   virtual.Options
	network  network
	fleet    *virtual.Fleet
	recorder *results.Recorder
	usage    usage
	metrics  *metrics
	found    sync.Map  // the devices of each *scenario.Group at the API
	campaign campaign  // as last read; steerCampaign owns it
	outages  []*outage // one for each phase so far that kills the first node
	nodeDown bool      // the first node was killed on purpose, and has not been started again
	profiler profiler

	connections *connections // nil if no group uses TCP

	began, nextSample time.Time
	firstSent         time.Time
	heard             bool

	background sync.WaitGroup // orders, and the measuring of the disk
	abort      context.CancelCauseFunc
}

// Run runs a scenario. If it ends early, the report of what did run comes with
// the error. Thresholds that were missed are no error.
func Run(ctx context.Context, s *scenario.Scenario, o Options) (*results.Report, error) {
	if o.Live.To == nil {
		o.Live.To = io.Discard
	}
	r := &run{Options: o, scenario: s, recorder: results.NewRecorder(s)}
	r.naming = virtual.Options{Prefix: o.Prefix, Credentials: o.Credentials, Seed: o.Seed}
	if err := r.check(); err != nil {
		return nil, err
	}
	if s.LeavesNodeDown() {
		r.API = r.Others[0].API()
	}
	if err := r.connect(); err != nil {
		return nil, err
	}
	defer r.network.Close()
	removeCA, err := r.prepareCertificates(ctx)
	if err != nil {
		return nil, err
	}
	defer removeCA()
	if err := r.provision(ctx); err != nil {
		return nil, err
	}
	storedBefore, err := r.mapTemperature(ctx)
	if err != nil {
		return nil, err
	}
	closeConnections := r.prepareTCP(ctx)
	err = r.runPhases(ctx)
	closeConnections()
	r.Live.Clear()
	r.fleet.Abandon()
	report := r.recorder.Report()
	if err == nil {
		err = errors.Join(r.judgeMeasurements(ctx, report, storedBefore), r.judgeMeters(ctx, report), r.judgeEndDevices(ctx, report))
	}
	report.Started = r.began
	report.Seed = o.Seed
	report.Machine = fmt.Sprintf("%s/%s, %d cores", runtime.GOOS, runtime.GOARCH, runtime.NumCPU())
	if err != nil {
		report.Aborted = err.Error()
	}
	return report, errors.Join(err, r.profiler.err)
}

func (r *run) runPhases(ctx context.Context) error {
	ctx, r.abort = context.WithCancelCause(ctx)
	defer r.profiler.running.Wait()
	defer r.background.Wait()
	defer r.abort(nil)
	r.usage.meter = r.Meter
	r.usage.others = r.Others
	defer r.watchMetrics(ctx)()
	r.usage.readDisk()
	r.background.Go(func() { r.usage.watchDisk(ctx) })
	r.began = time.Now()
	r.nextSample = r.began.Add(time.Second)
	r.fleet = virtual.New(r.began, r.scenario, r.naming, r.recorder)
	for _, p := range r.scenario.Phases {
		if err := r.runPhase(ctx, p); err != nil {
			return err
		}
	}
	// The slowest answers belong in the figures, too.
	limit := time.Now().Add(exchange.MaxTransmitWait)
	return r.loop(ctx, "(last responses)", func(now time.Time) bool {
		return (r.fleet.Pending() == 0 || now.After(limit)) && !r.profiler.busy.Load()
	})
}

// watchMetrics begins to read the nodes' metrics. finish gives them to the recorder.
func (r *run) watchMetrics(ctx context.Context) (finish func()) {
	r.metrics = r.newMetrics()
	r.metrics.read(ctx, results.Figures{}) // what was counted before the run
	var watching sync.WaitGroup
	watching.Go(func() { r.metrics.watch(ctx) })
	return func() {
		close(r.metrics.requests)
		watching.Wait()
		for phase, figures := range r.metrics.phases {
			r.recorder.Add(phase, figures)
		}
		for _, o := range r.outages {
			r.recorder.Add(o.phase.Name, o.recovery.Figures(r.metrics.idle))
		}
	}
}

// drops counts what the kernel has dropped at the devices' one socket.
func (r *run) drops() (n int, known bool) {
	if socket, shared := r.network.(*crowd.Socket); shared {
		return socket.Drops()
	}
	return 0, false
}

func (r *run) runPhase(ctx context.Context, p *scenario.Phase) error {
	start := time.Now()
	r.recorder.BeginPhase(p.Name, r.usage.read(start.Sub(r.began)))
	outage, err := r.beginOutage(ctx, p, start)
	if !p.KillServer {
		r.startProfile(ctx, p)
	}
	timedOut := false
	figures := results.Figures{}
	dropsBefore, _ := r.drops()
	if err == nil {
		orders := r.order(ctx, p)
		decoded := r.watchDecoder(ctx, p)
		steered, finish := r.steerCampaign(ctx, p.Campaign)
		r.fleet.Begin(start, p)
		done := func() bool {
			return r.fleet.Done() && outage.done() && decoded() && steered() && orders.awaited.Load() == 0 && (p.UntilPending == 0 || r.fleet.Pending() <= p.UntilPending)
		}
		err = r.loop(ctx, p.Name, func(now time.Time) bool {
			r.advanceOutage(ctx, outage, now)
			return now.Sub(start) >= p.Duration && done() || now.Sub(start) >= p.Timeout
		})
		timedOut = err == nil && !done()
		finish()
		if took := orders.longest.Load(); took > 0 && orders.awaited.Load() == 0 {
			figures[scenario.OperationsMax] = time.Duration(took).Seconds()
		}
	}
	r.endOutage(ctx, outage)
	if drops, known := r.drops(); known {
		figures["generator.drops"] = float64(drops - dropsBefore)
	}
	figures["pending"] = float64(r.fleet.Pending())
	r.recorder.Add(p.Name, figures)
	r.recorder.Connections(r.fleet.Connections())
	r.metrics.requests <- reading{endOf: p.Name}
	r.recorder.EndPhase(r.usage.read(time.Since(r.began)), timedOut)
	r.fleet.End()
	return err
}

// loop moves datagrams between the devices and the network until done says so.
func (r *run) loop(ctx context.Context, title string, done func(now time.Time) bool) error {
	for now := time.Now(); ctx.Err() == nil; now = time.Now() {
		if done(now) {
			return nil
		}
		idle := r.fleet.Tick(now)
		if r.connections != nil {
			r.heard = r.connections.deliver(r.fleet) || r.heard
			idle = min(idle, tcpPollInterval)
		}
		if err := errors.Join(r.send(), r.receive(idle-time.Since(now))); err != nil {
			return err
		}
		if now.After(r.nextSample) {
			r.nextSample = now.Add(time.Second)
			r.Live.Show(title, r.recorder.Sample(r.usage.read(time.Since(r.began)), r.fleet.Pending()))
			r.checkServer(now)
		}
	}
	return context.Cause(ctx)
}

func (r *run) send() error {
	out := r.fleet.Outgoing()
	if len(out) > 0 && r.firstSent.IsZero() {
		r.firstSent = time.Now()
	}
	r.recorder.Datagrams(len(out))
	return r.network.Send(out)
}

// receive waits for datagrams, and sends what the devices answer.
func (r *run) receive(wait time.Duration) error {
	for range maxReads {
		var arrival time.Time // one for a batch
		err := r.network.Receive(wait, func(_ crowd.Server, to crowd.Source, payload []byte) {
			if arrival.IsZero() {
				arrival = time.Now()
				r.heard = true
			}
			r.fleet.Receive(arrival, to, payload)
		})
		err = errors.Join(err, r.send())
		if err != nil || arrival.IsZero() {
			return err
		}
		wait = 0
	}
	return nil
}

// checkServer aborts a run that has no server.
func (r *run) checkServer(now time.Time) {
	if !r.heard && !r.firstSent.IsZero() && now.Sub(r.firstSent) > firstAnswerPatience {
		r.abort(fmt.Errorf("no response from %v within %v: "+
			"check the server's address and its scheme (coap:// or coaps://)", r.servers(), firstAnswerPatience))
	}
	if r.Process == nil || r.nodeDown {
		return
	}
	select {
	case <-r.Process.Ended():
		r.abort(fmt.Errorf("the server exited unexpectedly: %s", r.Process.Said()))
	default:
	}
}
