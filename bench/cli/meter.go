package cli

import (
	"errors"

	"dormouse/bench/device"
	"dormouse/bench/scenario"
	"dormouse/internal/util/cmdtree"
)

// defineMeter adds the flags that make simulated devices water meters.
func defineMeter(flags *cmdtree.FlagSet, m *device.Meter) {
	flags.IntVar(&m.Days, "meter-days", 0, "simulate water meters (objects 10262 and 10266) whose readings start this many days ago; "+
		"the meters catch up by one day in each --notify-every interval")
	flags.Func("meter-misses", "`DAYS` on which a meter's upload is lost, numbered from 1, such as 3,4", func(s string) error {
		return parseNumbers("day", s, func(n uint16) { m.Misses = append(m.Misses, n) })
	})
	flags.Func("meter-leaks", "`PERCENTAGE` of the meters that have had a leak for three days, "+
		"such as 20% (default: none)", func(s string) (err error) {
		m.Leaks, err = scenario.Share.Parse(s)
		if err != nil || m.Leaks > 1 {
			return errors.New("must be a percentage of at most 100%, such as 20%")
		}
		return nil
	})
}
