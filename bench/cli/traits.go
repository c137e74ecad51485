package cli

import (
	"errors"
	"strings"

	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/bench/scenario"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

// defineTraits adds the flags that say how simulated devices differ, and when they drift.
func defineTraits(flags *cmdtree.FlagSet, o *device.Options) {
	flags.Func("models", "hardware models to report in /3/0/1, such as A,B,C; "+
		"each device is assigned one of the models", func(s string) error {
		o.Models = splitNames(s)
		return nil
	})
	flags.IntVar(&o.Cells, "cells", 0, "number of radio cells (/4/0/8) across which the devices are distributed (default: a single cell)")
	flags.StringVar(&o.Zone, "zone", "", "time zone of the devices, such as Europe/Berlin or +02:00 (default Etc/UTC)")
	flags.Func("still-clock", "freeze the devices' clocks at this time, such as 1980-01-06T00:00:00Z (default: "+
		"the clocks run normally)", func(s string) error {
		if o.StillClock.UnmarshalText([]byte(s)) != nil {
			return errors.New("must be a timestamp such as 1980-01-06T00:00:00Z")
		}
		return nil
	})
	flags.Func("drift", "make the devices revert settings that the server wrote, after a duration such as 10m; "+
		"the value register reverts them at each Register", func(s string) (err error) {
		if s == "register" {
			o.Drift.AtRegister = true
		} else {
			o.Drift.After, err = human.ParseDuration(s)
			if err != nil || o.Drift.After <= 0 {
				return errors.New("must be a positive duration such as 10m, or the word register")
			}
		}
		return nil
	})
	defineShare(flags, "drift-share", "percentage of the devices that --drift affects", &o.Drift.Share)
}

func defineShare(flags *cmdtree.FlagSet, name, usage string, share *float64) {
	flags.Func(name, usage+", such as 2% (default: all)", func(s string) (err error) {
		*share, err = scenario.Share.Parse(s)
		if err != nil || *share == 0 || *share > 1 {
			return errors.New("must be a percentage greater than 0% and at most 100%, such as 2%")
		}
		return nil
	})
}

// splitNames splits a list at commas alone, for a name may have spaces.
func splitNames(list string) (names []string) {
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		if name != "" {
			names = append(names, name)
		}
	}
	return names
}

// checkTraits refuses flags that would have no effect.
func checkTraits(o *device.Options) error {
	switch f := &o.Firmware; {
	case o.Drift.Share > 0 && o.Drift.After == 0 && !o.Drift.AtRegister:
		return errors.New("--drift-share requires --drift")
	case (f.Share > 0 || f.Models != nil || f.FaultAfter != 0) && f.Fail == 0 && f.Fault == "":
		return errors.New("--firmware-fail-share, --firmware-fail-models and --firmware-fail-after require --firmware-fail")
	case o.Meter.Days == 0 && (o.Meter.Misses != nil || o.Meter.Leaks > 0):
		return errors.New("--meter-misses and --meter-leaks require --meter-days")
	case f.MuteFor != 0 && f.Fault != fota.Mute && f.Fault != fota.MuteLater:
		return errors.New("--firmware-mute-for requires --firmware-fail mute or --firmware-fail mute-later")
	}
	return nil
}
