package cli

import (
	"flag"
	"fmt"
	"slices"
	"strconv"

	"dormouse/bench/device"
	"dormouse/bench/device/fota"
)

// defineFirmware adds the flags that say how simulated devices take an update.
func defineFirmware(flags *flag.FlagSet, o *fota.Options) {
	flags.Func("firmware", "how the devices take a package, like push,coap,coaps,http,https (default push); one whose first line is version=2.0 makes them report that", func(s string) error {
		ways := split(s)
		o.NoPush = !slices.Contains(ways, "push")
		o.Pull = slices.DeleteFunc(ways, func(way string) bool { return way == "push" })
		return nil
	})
	flags.Func("firmware-fail", fmt.Sprintf("how an update fails: a result of /5/0/5 from 2 to 11, or one of %v", fota.Faults), func(s string) (err error) {
		if o.Fail, err = strconv.Atoi(s); err != nil {
			o.Fault = fota.Fault(s)
		}
		return nil
	})
	flags.IntVar(&o.Times, "firmware-fail-times", 0, "how often it fails so (default: always)")
	defineShare(flags, "firmware-fail-share", "share of the devices that fail so", &o.Share)
	flags.Func("firmware-fail-models", "those of --models that fail so, like C (default: all)", func(s string) error {
		o.Models = splitNames(s)
		return nil
	})
	flags.DurationVar(&o.FaultAfter, "firmware-fail-after", 0, "how long new firmware runs before rolls-back, boot-loop or mute-later (default 20s)")
	flags.DurationVar(&o.MuteFor, "firmware-mute-for", 0, "after how long a mute device registers again (default: never)")
	flags.StringVar((*string)(&o.Dialect), "firmware-like", "", fmt.Sprintf("habits of a real client in an update, one of %v (default: that of --like, else as specified)", fota.Dialects))
	flags.DurationVar(&o.EraseTime, "firmware-erase", 0, "how long the answer to the first block of a push takes")
	flags.DurationVar(&o.InstallTime, "firmware-install", 0, "how long a device is silent while it installs")
}

// defineSoftware adds the flags that give simulated devices components and packages.
func defineSoftware(flags *flag.FlagSet, o *device.Software) {
	flags.Func("components", "names of the components in object 33629, like application,modem; an image with the line needs=modem is linked to that", func(s string) error {
		o.Components = splitNames(s)
		return nil
	})
	flags.BoolVar(&o.Packages, "packages", false, "object 9 installs packages that begin with the lines version=2.0 and name=agent")
	flags.Func("firmware-fail-components", "those of --components that --firmware-fail strikes (default: all, and the packages)", func(s string) error {
		o.Failing = splitNames(s)
		return nil
	})
}
