package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/internal/util/cmdtree"
)

var compareCommand = command{
	use:   "compare BASELINE-FILE [OTHER-FILE...]",
	short: "compare the results of several runs of a scenario side by side",
	long: `The command shows up to four result files written by "run --json" side by side. Each figure is
shown with its ratio to the same figure in the first file, which is the baseline.
If you pass only one file, its results are shown without a comparison.

  dormouse-bench compare before.json after.json --html both.html --tolerance 20%

The exit status is 3 if the rate, the p99 latency or the failure rate of an action is
worse than the baseline by more than --tolerance, or if a figure has grown by more
than --growth allows.`,
	define: defineCompare,
}

func defineCompare(flags *cmdtree.FlagSet) func(context.Context, io.Writer) error {
	html := flags.String("html", "", "write a report with charts to this `FILE`")
	tolerance := -1.0
	flags.Func("tolerance", "fail if a run is worse than the first run by more than this "+
		"`PERCENTAGE`, such as 20%", func(s string) (err error) {
		tolerance, err = scenario.Share.Parse(s)
		return err
	})
	var growths []results.Growth
	flags.Func("growth", "fail if a figure exceeds FACTOR times its value in the first run; the format is `PHASE.FIGURE=FACTOR`, "+
		"such as asleep.server.memory=5.5; may be repeated", func(s string) error {
		g, err := results.ParseGrowth(s)
		growths = append(growths, g)
		return err
	})
	return func(_ context.Context, stdout io.Writer) error {
		reports, err := readReports(flags.Args())
		if len(growths) > 0 && len(reports) == 1 {
			err = errors.New("--growth requires at least two result files")
		}
		if err = errors.Join(err, checkOutputs(flags.Args(), *html)); err != nil {
			return cmdtree.Usagef("%v", err)
		}
		if err := errors.Join(writeHTML(*html, reports...), results.WriteText(stdout, reports...)); err != nil {
			return err
		}
		var worse []string
		for _, r := range reports[1:] {
			if tolerance >= 0 {
				worse = append(worse, results.Regressions(reports[0], r, tolerance)...)
			}
			for _, g := range growths {
				v := g.Judge(reports[0], r)
				line := fmt.Sprintf("%s: %s: %s in %s", v.Phase, v.Threshold, v.Got, r.Label)
				if v.Met {
					fmt.Fprintln(stdout, "met:", line)
				} else {
					worse = append(worse, line)
				}
			}
		}
		if len(worse) > 0 {
			return cmdtree.StatusError{Status: statusMissed, Message: "these figures are worse than the baseline:\n  " + strings.Join(worse, "\n  ")}
		}
		return nil
	}
}

// readReports labels the runs by their files if their own labels do not differ.
func readReports(files []string) (reports []*results.Report, err error) {
	if len(files) > results.MaxRuns {
		return nil, fmt.Errorf("specify 1 to %d result files written by dormouse-bench run --json", results.MaxRuns)
	}
	labels := map[string]bool{}
	for _, name := range files {
		r, err := readFile(name, results.Read)
		if err != nil {
			return nil, err
		}
		reports = append(reports, r)
		labels[r.Label] = true
	}
	if len(labels) < len(reports) {
		for i, r := range reports {
			r.Label = strings.TrimSuffix(files[i], ".json")
		}
	}
	return reports, nil
}
