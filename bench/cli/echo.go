package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"dormouse/bench/echo"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

var echoCommand = command{
	use:   "echo",
	short: "measure the CPU cost of a bare UDP echo on this machine, as a baseline",
	long: `The command starts a plain UDP echo server in a separate process, exchanges datagrams with it
over loopback, and prints the CPU time (user and system) that the server used per
exchange. Use the result as the baseline for other server benchmarks. Measure both
on the same machine within the same minute, because clock speeds, other workloads
and kernels affect the results.`,
	define: defineEcho,
}

func defineEcho(flags *cmdtree.FlagSet) func(context.Context, io.Writer) error {
	var o echo.Options
	flags.Var(human.DurationFlag(&o.Duration, 5*time.Second), "duration",
		"how long to measure, after a warm-up of one tenth of this time")
	flags.IntVar(&o.InFlight, "in-flight", 256, "number of datagrams to keep in flight")
	flags.IntVar(&o.Rate, "rate", 0, "send this many datagrams per second without waiting for responses; 0 uses --in-flight instead")
	flags.IntVar(&o.PayloadBytes, "payload", 40, fmt.Sprintf("size of each datagram in bytes, from %d to %d", echo.MinPayload, echo.MaxPayload))
	serve := flags.Bool("serve", false, "run as the echo server, controlled through standard input (used internally by this command)")
	return func(ctx context.Context, stdout io.Writer) error {
		if *serve {
			return echo.Serve(os.Stdin, stdout)
		}
		report, err := echo.Run(ctx, o)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(stdout, "echo: %v\n", report)
		return err
	}
}
