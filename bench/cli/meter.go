package cli

import (
	"errors"
	"flag"

	"dormouse/bench/device"
	"dormouse/bench/scenario"
)

// defineMeter adds the flags that make simulated devices water meters.
func defineMeter(flags *flag.FlagSet, m *device.Meter) {
	flags.IntVar(&m.Days, "meter-days", 0, "be water meters (objects 10262 and 10266) that begin so many days ago, and catch up by a day in each --notify-every")
	flags.Func("meter-misses", "`days` whose uploads get lost, counted from 1, like 3,4", func(s string) error {
		return parseNumbers("day", s, func(n uint16) { m.Misses = append(m.Misses, n) })
	})
	flags.Func("meter-leaks", "`share` of the meters that have leaked for three days, like 20% (default: none)", func(s string) (err error) {
		if m.Leaks, err = scenario.Share.Parse(s); err != nil || m.Leaks > 1 {
			return errors.New("want a share like 20%, up to 100%")
		}
		return nil
	})
}
