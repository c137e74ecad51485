package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"dormouse/bench/echo"
	"dormouse/bench/speed"
)

var speedCommand = command{
	name:    "speed",
	summary: "the project's goals of CPU per exchange, in turns with another build",
	details: `Measures what messages cost on one node and on three, and says which goals are met.
In the first rows each device of a sleeping DTLS fleet sends one Send, Update or
notification, and the CPU counts until all sleep again. In the other rows the devices
stay awake. The program, the program of --against and the bare UDP echo take turns.
The table has the medians of the rounds. The machine should be quiet.

  dormouse-bench speed --spawn bin/dormouse --against /usr/bin/dormouse
  dormouse-bench speed --only "Send|Update from" --rounds 1 --profiles profiles

Goals in µs are for a machine on which the echo takes 4 to 5 µs with 256 in flight.`,
	define: defineSpeed,
}

func defineSpeed(flags *flag.FlagSet) func(context.Context, io.Writer) error {
	o := speed.Options{Echo: echo.Run, Progress: os.Stderr}
	spawn := flags.String("spawn", "bin/dormouse", "the server: program and flags, separated by blanks")
	against := flags.String("against", "", "another build of the server, likewise")
	only := flags.String("only", "", "the rows whose names begin with this; | separates several beginnings")
	flags.IntVar(&o.Rounds, "rounds", 5, "of each row")
	flags.DurationVar(&o.Duration, "duration", 3*time.Second, "of each measurement of devices that stay awake")
	flags.IntVar(&o.Sleepers, "sleepers", 60_000, "devices in the rows from sleep")
	flags.IntVar(&o.AgainstSleepers, "against-sleepers", 0, "another number of them for --against; the goal of the quotient is then 1.5")
	flags.DurationVar(&o.Sleep, "sleep", 14*time.Second, "the least silence of the sleepers before each round; 0 leaves their endpoints in memory")
	flags.BoolVar(&o.Fresh, "fresh", false, "new nodes and sleepers for each round, so that each message is a device's first")
	flags.StringVar(&o.Profiles, "profiles", "", "save the nodes' CPU profiles of the rows from sleep in this `directory`")
	flags.IntVar(&o.Devices, "devices", 20_000, "that register in each round of the other rows")
	flags.IntVar(&o.Hot, "hot", 1024, "so many of them update and notify, and stay awake")
	flags.StringVar(&o.Dir, "dir", "", "where data directories are made; must be a disk that syncs; default that of temporary files")
	file := flags.String("json", "", "write all rounds to this file, too")

	return func(ctx context.Context, stdout io.Writer) error {
		o.Program, o.Against = strings.Fields(*spawn), strings.Fields(*against)
		var err error
		if o.Goals, err = chooseGoals(*only); err != nil {
			return statusError{statusUsage, err}
		}
		table, err := speed.Run(ctx, o)
		return errors.Join(err, table.WriteText(stdout), writeFile(*file, table.WriteJSON))
	}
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
				chosen[name], found = true, true
			}
		}
		if !found {
			return nil, fmt.Errorf("--only: no row begins with %q; there are %q", beginning, names)
		}
	}
	return slices.DeleteFunc(slices.Clone(speed.Goals), func(g speed.Goal) bool { return !chosen[g.Name] }), nil
}
