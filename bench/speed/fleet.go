package speed

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"sync/atomic"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/internal/util/timing"
)

// fleet is a program under measurement with its sleepers: devices in queue mode, with a
// pre-shared key and a Connection ID. Each keeps to one node.
type fleet struct {
	subject
	role  string
	size  int
	sends Case

	webhook   *http.Server // nil: none
	delivered atomic.Int64

	lastMessage time.Time
	values      int     // that the devices have reported, counted in measurements
	handshakes  float64 // that the nodes had made before this row
}

const (
	joinBatch    = 5000 // devices that make their handshakes, and then register
	joinInFlight = 128
	settleTime   = time.Second     // after a burst, for what the nodes still write
	askEvery     = time.Second     // whether all sleep; each question costs the nodes about 1 ms
	patience     = 2 * time.Minute // until all are observed, or asleep

	// Between two counts of the observations, the devices answer for so long.
	firstAnswers, longestAnswers = 50 * time.Millisecond, 5 * time.Second

	awakeMetric      = "dormouse_awake_endpoints"
	handshakesMetric = "dormouse_dtls_handshakes_total"
)

func (f *fleet) base() string { return f.nodes.List()[0].API() }

// blame names the program in an error.
func (f *fleet) blame(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", f.command[0], err)
}

// showLogs shows the end of each node's log, which goes with the node.
func (f *fleet) showLogs() {
	if f.nodes == nil {
		return
	}
	for i, node := range f.nodes.List() {
		fmt.Fprintf(f.options.Progress, "node %d of %s logged:\n%s\n", i, f.command[0], node.Said())
	}
}

// prepare brings the fleet to the start of a row: registered, observed if need be, and asleep.
func (f *fleet) prepare(ctx context.Context, g Goal) error {
	if f.nodes == nil {
		f.sends = g.Case
		if err := f.join(ctx, g.Nodes); err != nil {
			return err
		}
	}
	if g.Kind == load.Notify {
		if err := f.observe(ctx); err != nil {
			return err
		}
	}
	if err := f.awaitSleep(ctx); err != nil {
		return err
	}
	counted, err := f.nodes.Counter(ctx, handshakesMetric)
	f.handshakes = max(counted, float64(f.size)) // a node may count the last ones a moment later
	return err
}

// join starts the nodes, maps the temperature, and registers the devices.
func (f *fleet) join(ctx context.Context, count int) (err error) {
	flags := f.command[1:]
	if f.sends == Webhook {
		flags = append([]string{"--outbound-targets", webhookHost}, flags...)
	}
	if f.nodes, err = server.StartNodes(ctx, server.NodesOptions{Program: f.command[0], Flags: flags, Count: count, Dir: f.options.Dir}); err != nil {
		return err
	}
	var addresses []netip.AddrPort
	for _, p := range f.nodes.List() {
		addresses = append(addresses, p.CoAPS())
	}
	f.devices, err = load.Open(load.Options{Target: addresses[0], Others: addresses[1:], Devices: f.size, Values: f.sendValues(), Security: &load.Security{Memory: 1}, Watch: f.nodes})
	if err != nil {
		return err
	}
	if err := f.configure(ctx); err != nil {
		return err
	}
	if err := api.PostCredentials(ctx, f.base(), f.size, f.devices.Credential); err != nil {
		return err
	}
	for from := 0; from < f.size; from += joinBatch {
		to := min(from+joinBatch, f.size)
		_, err = f.devices.Handshake(ctx, from, to, joinInFlight)
		if err == nil {
			_, err = f.devices.Register(ctx, from, to, setupInFlight)
		}
		if err != nil {
			break
		}
	}
	f.lastMessage = time.Now()
	return err
}

// observe has the nodes observe the temperature of each device.
func (f *fleet) observe(ctx context.Context) error {
	if err := api.ObserveTemperature(ctx, f.base()); err != nil {
		return err
	}
	if !timing.Sleep(ctx, min(f.options.Sleep, settleTime)) { // until all nodes know the mapping
		return context.Cause(ctx)
	}
	if _, err := f.devices.Once(ctx, load.Update, 0, f.size, setupInFlight); err != nil {
		return err
	}
	f.values += f.size // an observation begins with a value
	began := time.Now()
	for wait := firstAnswers; ; wait = min(2*wait, longestAnswers) {
		if err := f.devices.Answer(ctx, wait); err != nil {
			return err
		}
		f.lastMessage = time.Now()
		stored, err := api.CountTemperatures(ctx, f.base())
		if err != nil || stored >= f.values {
			return err
		}
		if time.Since(began) > patience {
			return fmt.Errorf("%d devices are still not observed after %v", f.values-stored, patience)
		}
	}
}

// burst is one message of each device. Its result lacks the CPU time of falling asleep.
type burst struct {
	result        load.Result
	cpuBefore     time.Duration
	writtenBefore int64
}

// awaitSilence returns when the devices have slept for Options.Sleep.
func (f *fleet) awaitSilence(ctx context.Context) error {
	timing.Sleep(ctx, time.Until(f.lastMessage.Add(f.options.Sleep)))
	return context.Cause(ctx)
}

// wake has each device send one message, and fails unless the nodes acknowledge them all.
func (f *fleet) wake(ctx context.Context, g Goal) (b burst, err error) {
	if b.cpuBefore, err = f.nodes.CPU(); err != nil {
		return b, err
	}
	if b.writtenBefore, err = f.nodes.Written(); err != nil {
		return b, err
	}
	if b.result, err = f.devices.Once(ctx, g.Kind, 0, f.size, g.InFlight); err != nil {
		return b, err
	}
	f.lastMessage = time.Now()
	if b.result.Failed() > 0 || b.result.Exchanges != uint64(f.size) {
		return b, fmt.Errorf("the nodes did not acknowledge all %d messages: %s", f.size, &b.result)
	}
	if g.Kind != load.Update {
		f.values += f.size * f.sends.measurements()
	}
	return b, f.awaitDeliveries(ctx)
}

// finish counts the nodes' CPU time and disk writes from the start of a burst until all sleep again.
func (f *fleet) finish(ctx context.Context, b burst) (*load.Result, error) {
	if err := f.awaitSleep(ctx); err != nil {
		return nil, err
	}
	written, err := f.nodes.Written()
	if err != nil {
		return nil, err
	}
	b.result.ServerWritten = (written - b.writtenBefore) / int64(f.size)
	cpu, err := f.nodes.CPU()
	b.result.ServerCPU = (cpu - b.cpuBefore) / time.Duration(f.size)
	return &b.result, err
}

// awaitSleep returns when no node has an endpoint in memory.
func (f *fleet) awaitSleep(ctx context.Context) error {
	if f.options.Sleep == 0 {
		return nil
	}
	for {
		awake, err := f.nodes.Counter(ctx, awakeMetric)
		if err != nil || awake == 0 {
			return err
		}
		if time.Since(f.lastMessage) > patience {
			return fmt.Errorf("%.0f devices are still loaded in memory after %v without traffic", awake, patience)
		}
		if !timing.Sleep(ctx, askEvery) {
			return context.Cause(ctx)
		}
	}
}

// checkWork fails unless each value is a measurement, and no session is new.
func (f *fleet) checkWork(ctx context.Context) error {
	handshakes, err := f.nodes.Counter(ctx, handshakesMetric)
	if err != nil {
		return err
	}
	if handshakes > f.handshakes {
		return fmt.Errorf("the nodes performed %.0f new handshakes, "+
			"although the devices should have kept their sessions", handshakes-f.handshakes)
	}
	stored, err := api.CountMeasurements(ctx, f.base())
	if err == nil && stored != f.values {
		return fmt.Errorf("the devices reported %d values, but the nodes stored %d measurements", f.values, stored)
	}
	alarmErr := f.checkAlarms(ctx)
	return cmp.Or(err, alarmErr)
}
