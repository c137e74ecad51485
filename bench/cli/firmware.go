package cli

import (
	"fmt"
	"slices"
	"strconv"

	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

// defineFirmware adds the flags that say how simulated devices take an update.
func defineFirmware(flags *cmdtree.FlagSet, o *fota.Options) {
	flags.Func("firmware", "firmware delivery methods that the devices support, such as push,coap,coaps,http,https (default push); "+
		"after installing a package whose first line is version=2.0, a device reports that version", func(s string) error {
		ways := split(s)
		o.NoPush = !slices.Contains(ways, "push")
		o.Pull = slices.DeleteFunc(ways, func(way string) bool { return way == "push" })
		return nil
	})
	flags.Func("firmware-fail", fmt.Sprintf("make firmware updates fail, "+
		"either with an Update Result (/5/0/5) from 2 to 11 or with one of the faults %v", fota.Faults), func(s string) (err error) {
		if o.Fail, err = strconv.Atoi(s); err != nil {
			o.Fault = fota.Fault(s)
		}
		return nil
	})
	flags.IntVar(&o.Times, "firmware-fail-times", 0, "number of times that a device's update fails as set by "+
		"--firmware-fail (default: always)")
	defineShare(flags, "firmware-fail-share", "percentage of the devices that --firmware-fail affects", &o.Share)
	flags.Func("firmware-fail-models", "models from --models that --firmware-fail affects, such as C (default: all)", func(s string) error {
		o.Models = splitNames(s)
		return nil
	})
	flags.Var(human.DurationFlag(&o.FaultAfter, 0), "firmware-fail-after", "how long the new firmware runs before the fault rolls-back, "+
		"boot-loop or mute-later occurs (default 20s)")
	flags.Var(human.DurationFlag(&o.MuteFor, 0), "firmware-mute-for",
		"how long a device stays silent after the fault mute or mute-later "+
			"before it registers again (default: forever)")
	flags.StringVar((*string)(&o.Dialect), "firmware-like", "", fmt.Sprintf("imitate the firmware update behaviour of a real "+
		"client, one of %v (default: the --like client, or else the LwM2M specification)", fota.Dialects))
	flags.Var(human.DurationFlag(&o.EraseTime, 0), "firmware-erase", "how long a device takes to respond to the first block of a pushed "+
		"image, to simulate erasing its flash")
	flags.Var(human.DurationFlag(&o.InstallTime, 0), "firmware-install", "how long a device is silent while it installs firmware")
}

// defineSoftware adds the flags that give simulated devices components and packages.
func defineSoftware(flags *cmdtree.FlagSet, o *device.Software) {
	flags.Func("components", "names of the firmware components in object 33629, such as application,modem; "+
		"an image that contains the line needs=modem is linked to the component modem", func(s string) error {
		o.Components = splitNames(s)
		return nil
	})
	flags.BoolVar(&o.Packages, "packages", false, "support software packages (object 9); "+
		"a package must begin with lines such as version=2.0 and name=agent")
	flags.Func("firmware-fail-components", "components from --components that --firmware-fail affects (default: "+
		"all components and software packages)", func(s string) error {
		o.Failing = splitNames(s)
		return nil
	})
}
