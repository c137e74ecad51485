package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"dormouse/bench/speed"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

var reportCommand = command{
	use:   "report",
	short: "measure the server's CPU time per exchange, relative to a bare UDP echo",
	long: `The command runs a series of benchmarks and prints a table. The table shows the server's CPU time
for one Register, Update, Send and notification, including durable storage, as a
multiple of the CPU time of a bare UDP echo measured in the same minute. Each row also
shows the number of devices, the cache size and the load. The column "woken" shows how
many of the exchanges involved a sleeping device. For each row, the server starts with
an empty data directory and is measured several times, alternating with the echo. The
table shows the medians. The DTLS rows use a Connection ID and AES-128-CCM-8, and their
extra cost compared with plain CoAP is listed below the table. A DTLS row is invalid if
the server used a nonce twice.

--sessions creates 100 000 DTLS sessions, lets them sleep, and prints the memory and
disk space per session. It then registers the devices and prints the same figures per
registration.

--nodes N starts a cluster on this machine, and prints the total CPU time of all nodes
per exchange and the bytes sent between the nodes. It measures three cases: datagrams
arrive at the node that owns the device, at a random node, or at a non-owning node.

--million registers a million devices, which takes a few minutes and 1 GiB of disk space.
It prints the memory usage, the disk space per device, the time to the first response
after a kill and after a clean stop, and the cost of Updates from sleeping devices.

--long sends 12 000 Updates per second for ten minutes, and prints the memory usage
every 30 s.`,
	define: defineReport,
}

func defineReport(flags *cmdtree.FlagSet) func(context.Context, io.Writer) error {
	var o speed.ReportOptions
	spawn := flags.String("spawn", "bin/dormouse", "command that starts the server: the program and its flags, separated by spaces")
	flags.Var(human.DurationFlag(&o.Duration, 5*time.Second), "duration", "duration of each measurement")
	flags.IntVar(&o.Rounds, "rounds", 3, "number of measurements for each row of the table")
	flags.StringVar(&o.Dir, "dir", "", "`DIRECTORY` in which the data directories are created; "+
		"it must be on a disk that really syncs writes (default: the temporary directory)")
	flags.BoolVar(&o.Rows, "rows", true, "measure and print the main table")
	flags.IntVar(&o.Population, "devices", 20_000, "number of registered devices in each row of the table")
	flags.IntVar(&o.Registrations, "registrations", 150_000, "number of devices in the row that measures registrations")
	flags.BoolVar(&o.DTLS, "dtls", true, "include rows for DTLS in the table")
	flags.IntVar(&o.Nodes, "nodes", 0, "also measure a cluster of this many nodes, from 2 to 9; 0 means no cluster")
	flags.BoolVar(&o.Sessions, "sessions", false, "also measure the memory and disk usage of sleeping DTLS sessions")
	flags.IntVar(&o.SessionDevices, "session-devices", 100_000, "number of devices for --sessions")
	flags.BoolVar(&o.Million, "million", false, "also measure a server with a million sleeping devices")
	flags.IntVar(&o.MillionDevices, "million-devices", 1_000_000, "number of devices for --million")
	flags.BoolVar(&o.Long, "long", false, "also measure a steady rate of Updates over several minutes")
	flags.IntVar(&o.LongDevices, "long-devices", 100_000, "number of devices for --long")
	flags.IntVar(&o.LongRate, "long-rate", 12_000, "Updates per second for --long")
	flags.Var(human.DurationFlag(&o.LongDuration, 10*time.Minute), "long-duration", "duration of the --long measurement")
	quiet := flags.Bool("quiet", false, "do not print progress to standard error")
	file := flags.String("json", "", "also write all results to this `FILE`, as JSON")
	return func(ctx context.Context, stdout io.Writer) error {
		words := strings.Fields(*spawn)
		if len(words) == 0 {
			return fmt.Errorf("--spawn must specify the program to start")
		}
		o.Program = words[0]
		o.Flags = words[1:]
		if !*quiet {
			o.Progress = os.Stderr
		}
		r, err := speed.RunReport(ctx, o)
		return errors.Join(err, r.WriteText(stdout), writeFile(*file, r.WriteJSON))
	}
}
