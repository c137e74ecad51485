package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"dormouse/bench/chaos"
	"dormouse/bench/chaos/lab"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

var chaosCommand = command{
	use:   "chaos",
	short: "kill and pause nodes under load, and check that nothing is lost",
	long: `The command starts a cluster of --nodes nodes (a single node runs standalone) and registers
--devices devices, some of them over DTLS with Connection ID. It then injects faults
into one node after another for the time set by --for. Meanwhile, devices send
datagrams and clients submit operations to random nodes. At the end, the command asks
every node about every operation, and checks the registration of every device. All
events are recorded in a history, which is checked against consistency rules. If a
rule was violated, the report names the rule and the exit status is 1.

  dormouse-bench chaos --spawn bin/dormouse --nodes 3 --devices 20000 --for 10m
  dormouse-bench chaos --spawn bin/dormouse --nodes 1 --devices 200 --for 30s --every 5s
  dormouse-bench chaos --spawn bin/dormouse --nodes 3 --faults kill,stop,cut,slow,full,disk

These are the faults:

  kill  a node is killed with kill -9, and restarted after 1 s to 4 s
  stop  a node is paused with SIGSTOP for 5 s
  cut   for 6 s to 12 s, the network drops the traffic in one direction between a
        node and either one other node or all other nodes
  slow  for 6 s to 12 s, each disk sync of a node takes 20 ms to 2 s longer
  full  for 6 s to 12 s, the disk of a node has 192 MiB or no space left
  disk  a disk write of a node fails partway through, which terminates the node
  away  for 6 s to 12 s, the webhook of --data-out fails: in turn, it rejects
        connections, hangs, responds with 500, or disconnects without responding
  away-kill  the same as away, and a node is killed at the same time

With --data-out, the command runs a webhook that subscribes to all values. Every value
that was acknowledged to a device must reach the webhook. A device's values must first
arrive in order, and a redelivered value must have the same ID and body.

For the faults cut and full, the whole run uses its own network and mount namespaces.
The nodes then have the addresses 127.0.1.1, 127.0.1.2 and so on, and each has an
in-memory disk. This requires ip (iproute2), and either root or user namespaces. The
fault slow requires Linux 5.5. Faults that the machine does not support are skipped
and listed in the report.
Devices are allowed to wait while a disk is slow or full, or while the link between
two nodes is cut. When a node is cut off from all others, the other nodes must keep
serving devices.

In the report, "until all is well" is the recovery time. It runs from a fault, or from
its end, until the last datagram was sent that a continuously running node did not
respond to. --recovery sets the limit for this time. "Wait of a device" includes CoAP
retransmissions, which start after 2 s to 3 s and then double their interval.`,
	define: defineChaos,
}

// chaosFlags are flags that become something else before they are Options.
type chaosFlags struct {
	options                       chaos.Options
	spawn, faults, report, events string
	quiet, json                   bool
}

func defineChaos(flags *cmdtree.FlagSet) func(context.Context, io.Writer) error {
	var f chaosFlags
	o := &f.options
	flags.StringVar(&f.spawn, "spawn", "bin/dormouse", "command that starts each node: the program and any extra flags, separated by spaces")
	flags.IntVar(&o.Nodes, "nodes", 3, "number of nodes in the cluster")
	flags.IntVar(&o.Devices, "devices", 20_000, "number of devices to register")
	flags.Float64Var(&o.Secure, "secure", 0.5, "fraction of the devices that use DTLS, from 0 to 1")
	flags.Float64Var(&o.Late, "late", 0.02, "fraction of the devices that first register while faults are being injected")
	flags.Float64Var(&o.Loss, "loss", 0.1, "fraction of the devices' responses to operations that are dropped, from 0 to 0.5")
	flags.IntVar(&o.Rate, "rate", 0, "exchanges that the devices start per second, in total; 0 means one twentieth of --devices")
	flags.IntVar(&o.Orders, "operations", 0, "operations to submit per second; 0 means one twentieth of --rate")
	flags.IntVar(&o.Observe, "observe", 0, "number of observed devices that send notifications; "+
		"0 means a tenth of the devices, up to 1000; a negative number means none")
	flags.Var(human.DurationFlag(&o.For, 10*time.Minute), "for", "how long to inject faults")
	flags.Var(human.DurationFlag(&o.Every, 20*time.Second), "every", "time between two faults")
	flags.StringVar(&f.faults, "faults", "kill,stop", "comma-separated types of faults to inject: "+strings.Join(chaos.FaultNames(), ", "))
	flags.BoolVar(&o.DataOut, "data-out", false, "subscribe a webhook to all values, and check what the webhook receives")
	flags.Var(human.DurationFlag(&o.Settle, 3*time.Minute), "settle",
		"how long to wait for operations and deliveries to finish after the last fault")
	flags.Var(human.DurationFlag(&o.AckTimeout, 2*time.Second), "ack-timeout", "minimum time that a device waits for an acknowledgement "+
		"before its first retransmission")
	flags.Var(human.DurationFlag(&o.Recovery, 5*time.Second), "recovery",
		"maximum time allowed from a fault until exchanges succeed again")
	flags.Uint64Var(&o.Seed, "seed", 0, "random seed; reuse a seed to repeat the same sequence of faults (default: a new seed for each run)")
	flags.StringVar(&f.report, "report", "", "also write the report to this `FILE`, as JSON")
	flags.StringVar(&f.events, "history", "", "write every event to this `FILE`, as one JSON object per line")
	flags.BoolVar(&f.quiet, "quiet", false, "do not print progress")
	flags.BoolVar(&f.json, "json", false, "print the report as JSON")
	return f.run
}

// errBroken is the end of a run that found something.
var errBroken = errors.New("the run violated at least one consistency rule: see the report")

func (f *chaosFlags) run(ctx context.Context, stdout io.Writer) (err error) {
	words := strings.Fields(f.spawn)
	if len(words) == 0 {
		return errors.New("--spawn must specify the program to start")
	}
	o := f.options
	o.Program = words[0]
	o.Flags = words[1:]
	o.Faults = split(f.faults)
	if !f.quiet {
		o.Progress = os.Stderr
		o.Log = os.Stderr
	}
	if chaos.NeedsLab(o.Faults) && !lab.Inside() {
		status, err := lab.Enter(ctx, os.Args[1:], func(c *exec.Cmd) { c.Stdout = stdout })
		switch {
		case errors.Is(err, lab.ErrForbidden):
			fmt.Fprintf(os.Stderr, "dormouse-bench chaos: %v\n", err) // those faults are skipped
		case err != nil || status == 0:
			return err
		default:
			return fmt.Errorf("the run ended with status %d", status) // it has printed what it found
		}
	}
	if f.events != "" {
		file, err := os.Create(f.events)
		if err != nil {
			return fmt.Errorf("writing --history: %w", err)
		}
		defer func() { err = errors.Join(err, file.Close()) }()
		o.History = file
	}
	r, err := chaos.Run(ctx, o)
	if err != nil {
		return err
	}
	return f.print(stdout, r)
}

func (f *chaosFlags) print(stdout io.Writer, r *chaos.Report) error {
	write := r.WriteText
	if f.json {
		write = r.WriteJSON
	}
	err := errors.Join(write(stdout), writeFile(f.report, r.WriteJSON))
	if err == nil && !r.OK() {
		return errBroken
	}
	return err
}
