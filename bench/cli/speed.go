package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"dormouse/bench/echo"
	"dormouse/bench/speed"
)

var speedCommand = command{
	name:    "speed",
	summary: "the project's goals of CPU per exchange, in turns with another build",
	details: `Measures what Register, Update and a stored notification cost on one node and on
three, and says which goals are met. Each round starts on new data. In each row
the program, the bare UDP echo and the program of --against take turns. The table
has the medians of the rounds. The machine should be quiet.

  dormouse-bench speed --spawn bin/dormouse --against /usr/bin/dormouse
  dormouse-bench speed --only "3 nodes" --rounds 1

Goals in µs are for a machine on which the echo takes 4 to 5 µs with 256 in flight.`,
	define: defineSpeed,
}

func defineSpeed(flags *flag.FlagSet) func(context.Context, io.Writer) error {
	o := speed.Options{Echo: echo.Run, Progress: os.Stderr}
	spawn := flags.String("spawn", "bin/dormouse", "the server: program and flags, separated by blanks")
	against := flags.String("against", "", "another build of the server, likewise")
	only := flags.String("only", "", "the rows whose names begin with this")
	flags.IntVar(&o.Rounds, "rounds", 5, "of each row")
	flags.DurationVar(&o.Duration, "duration", 3*time.Second, "of each measurement")
	flags.IntVar(&o.Devices, "devices", 20_000, "that register in each round")
	flags.IntVar(&o.Hot, "hot", 1024, "so many of them update and notify, and stay awake")
	flags.StringVar(&o.Dir, "dir", "", "where data directories are made; must be a disk that syncs; default that of temporary files")
	file := flags.String("json", "", "write all rounds to this file, too")

	return func(ctx context.Context, stdout io.Writer) error {
		o.Program, o.Against = strings.Fields(*spawn), strings.Fields(*against)
		var names []string
		for _, g := range speed.Goals {
			if names = append(names, g.Name); strings.HasPrefix(strings.ToLower(g.Name), strings.ToLower(*only)) {
				o.Goals = append(o.Goals, g)
			}
		}
		if len(o.Goals) == 0 {
			return statusError{2, fmt.Errorf("--only: no row begins with %q; there are %q", *only, names)}
		}
		table, err := speed.Run(ctx, o)
		return errors.Join(err, table.WriteText(stdout), writeFile(*file, table.WriteJSON))
	}
}
