package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/bench/echo"
	"dormouse/bench/server"
	"dormouse/bench/speed"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

var speedCommand = command{
	use:   "speed",
	short: "check CPU time per exchange against the project's goals and another build",
	long: `The command measures the CPU time per message on one node and on three nodes, and reports which of
the project's performance goals are met. In the first rows of the table, each device in a
fleet of sleeping DTLS devices sends one Send, Update or notification, and CPU time is
counted until all devices are asleep again. In the other rows, the devices stay awake.
Each round measures the --spawn build, the --against build and a bare UDP echo in turn.
The table shows the medians of all rounds. Run the command on an otherwise idle machine.

  dormouse-bench speed --spawn bin/dormouse --against /usr/bin/dormouse
  dormouse-bench speed --only "Send|Update from" --rounds 1 --profiles profiles

The goals in µs assume a machine on which the echo takes 4 to 5 µs per exchange with
256 datagrams in flight.`,
	define: defineSpeed,
}

func defineSpeed(flags *cmdtree.FlagSet) func(context.Context, io.Writer) error {
	o := speed.Options{Echo: echo.Run, Progress: os.Stderr}
	spawn := flags.String("spawn", "bin/dormouse", "command that starts the server: the program and its flags, separated by spaces")
	against := flags.String("against", "", "another build of the server to compare with, in the same format as --spawn")
	only := flags.String("only", "", "measure only the rows whose names begin with this prefix; separate several prefixes with |")
	flags.IntVar(&o.Rounds, "rounds", 5, "number of measurements for each row of the table")
	flags.Var(human.DurationFlag(&o.Duration, 3*time.Second), "duration",
		"duration of each measurement in the rows in which devices stay awake")
	flags.IntVar(&o.Sleepers, "sleepers", 60_000, "number of devices in the rows that measure sleeping devices")
	flags.IntVar(&o.AgainstSleepers, "against-sleepers", 0, "use a different number of sleeping devices for --against; "+
		"the goal for the CPU time ratio of the two builds is then 1.5")
	flags.Var(human.DurationFlag(&o.Sleep, 14*time.Second), "sleep",
		"minimum time for which the sleeping devices are silent before each "+
			"round; with 0, they stay loaded in the server's memory")
	flags.BoolVar(&o.Fresh, "fresh", false, "use new nodes and new sleeping devices for each round, "+
		"so that every message is a device's first")
	flags.StringVar(&o.Profiles, "profiles", "", "save the nodes' CPU profiles in this `DIRECTORY`, "+
		"for the rows that measure sleeping devices")
	flags.IntVar(&o.Devices, "devices", 20_000, "number of devices that register in each round of the rows in which devices stay awake")
	flags.IntVar(&o.Hot, "hot", 1024, "how many of the --devices send Updates and notifications and therefore stay awake")
	flags.StringVar(&o.Dir, "dir", "", "`DIRECTORY` in which the data directories are created; "+
		"it must be on a disk that really syncs writes (default: the temporary directory)")
	sizes := flags.String("cluster-sizes", "", "instead of the usual rows, compare a Send from sleep on clusters with these numbers of nodes, such as 3,5,9")
	rate := flags.Int("rate-per-node", 0, "with --cluster-sizes, make this many Sends per second for each node during --duration, instead of a burst")
	file := flags.String("json", "", "also write the results of all rounds to this `FILE`, as JSON")

	return func(ctx context.Context, stdout io.Writer) error {
		o.Program = strings.Fields(*spawn)
		o.Against = strings.Fields(*against)
		if *rate < 0 || *rate > 0 && *sizes == "" {
			return cmdtree.Usagef("--rate-per-node must be positive, and needs --cluster-sizes")
		}
		if *sizes != "" {
			if *only != "" || o.Fresh || *rate == 0 && (*against != "" || o.Profiles != "") {
				return cmdtree.Usagef("--cluster-sizes cannot be combined with --only or --fresh, and needs --rate-per-node for --against or --profiles")
			}
			return compareClusters(ctx, o, *sizes, *rate, stdout, *file)
		}
		var err error
		if o.Goals, err = chooseGoals(*only); err != nil {
			return cmdtree.Usagef("%v", err)
		}
		table, err := speed.Run(ctx, o)
		return errors.Join(err, table.WriteText(stdout), writeFile(*file, table.WriteJSON))
	}
}

// compareClusters measures clusters of the comma-separated sizes, and also writes the results to jsonFile if it is set.
func compareClusters(ctx context.Context, o speed.Options, list string, rate int, stdout io.Writer, jsonFile string) error {
	var sizes []int
	for text := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(text))
		if err != nil || n < 1 || n > server.MostNodes {
			return cmdtree.Usagef("--cluster-sizes: %q is not a number between 1 and %d", text, server.MostNodes)
		}
		sizes = append(sizes, n)
	}
	var costs interface{ WriteText(io.Writer) error }
	var err error
	if rate > 0 {
		costs, err = speed.MeasureSteady(ctx, o, sizes, rate)
	} else {
		costs, err = speed.CompareClusters(ctx, o, sizes)
	}
	return errors.Join(err, costs.WriteText(stdout), writeFile(jsonFile, func(w io.Writer) error { return json.NewEncoder(w).Encode(costs) }))
}

// chooseGoals returns the goals whose names have one of the beginnings in only.
func chooseGoals(only string) (goals []speed.Goal, err error) {
	var names []string
	for _, g := range speed.Goals {
		names = append(names, g.Name)
	}
	chosen := map[string]bool{}
	for beginning := range strings.SplitSeq(only, "|") {
		found := false
		for _, name := range names {
			if strings.HasPrefix(strings.ToLower(name), strings.ToLower(strings.TrimSpace(beginning))) {
				chosen[name] = true
				found = true
			}
		}
		if !found {
			return nil, fmt.Errorf("--only: no row name begins with %q; the rows are %q", beginning, names)
		}
	}
	return slices.DeleteFunc(slices.Clone(speed.Goals), func(g speed.Goal) bool { return !chosen[g.Name] }), nil
}
