package cli

import (
	"errors"
	"flag"
	"strings"
	"time"

	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/bench/scenario"
)

// defineTraits adds the flags that say how simulated devices differ, and when they drift.
func defineTraits(flags *flag.FlagSet, o *device.Options) {
	flags.Func("models", "hardware models in /3/0/1, like A,B,C: each device has one of them", func(s string) error {
		o.Models = splitNames(s)
		return nil
	})
	flags.IntVar(&o.Cells, "cells", 0, "how many radio cells the devices share, in /4/0/8 (default: all are in one)")
	flags.StringVar(&o.Zone, "zone", "", "time zone of the devices, like Europe/Berlin or +02:00 (default Etc/UTC)")
	flags.Func("still-clock", "the devices' clocks always show this time, like 1980-01-06T00:00:00Z (default: they run)", func(s string) error {
		if o.StillClock.UnmarshalText([]byte(s)) != nil {
			return errors.New("want a time like 1980-01-06T00:00:00Z")
		}
		return nil
	})
	flags.Func("drift", "undo written settings after a time like 10m, or at each Register: register", func(s string) (err error) {
		if s == "register" {
			o.Drift.AtRegister = true
		} else if o.Drift.After, err = time.ParseDuration(s); err != nil || o.Drift.After <= 0 {
			return errors.New("want a time like 10m, or register")
		}
		return nil
	})
	defineShare(flags, "drift-share", "share of the devices that drift", &o.Drift.Share)
}

func defineShare(flags *flag.FlagSet, name, usage string, share *float64) {
	flags.Func(name, usage+", like 2% (default: all)", func(s string) (err error) {
		if *share, err = scenario.Share.Parse(s); err != nil || *share == 0 || *share > 1 {
			return errors.New("want a share like 2%, above 0% and up to 100%")
		}
		return nil
	})
}

// splitNames splits a list at commas alone, for a name may have spaces.
func splitNames(list string) (names []string) {
	for name := range strings.SplitSeq(list, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// checkTraits refuses flags that would have no effect.
func checkTraits(o *device.Options) error {
	switch f := &o.Firmware; {
	case o.Drift.Share > 0 && o.Drift.After == 0 && !o.Drift.AtRegister:
		return errors.New("--drift-share wants --drift")
	case (f.Share > 0 || f.Models != nil || f.FaultAfter != 0) && f.Fail == 0 && f.Fault == "":
		return errors.New("--firmware-fail-share, --firmware-fail-models and --firmware-fail-after want --firmware-fail")
	case o.Meter.Days == 0 && (o.Meter.Misses != nil || o.Meter.Leaks > 0):
		return errors.New("--meter-misses and --meter-leaks want --meter-days")
	case f.MuteFor != 0 && f.Fault != fota.Mute && f.Fault != fota.MuteLater:
		return errors.New("--firmware-mute-for wants --firmware-fail mute or mute-later")
	}
	return nil
}
