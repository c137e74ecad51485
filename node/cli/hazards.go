package cli

import (
	"fmt"
	"time"

	"dormouse/node/internal/front/hazard"
)

// timeToStop is how long a person has to stop a command that loses data.
const timeToStop = 5 * time.Second

// yesFlag declares --yes for a verb that calls warnOfHazards.
func (inv *invocation) yesFlag(f *flagSet) {
	f.BoolVar(&inv.yes, "yes", false, "at a terminal, do not wait 5 s before a factory reset or another command that loses data")
}

// warnOfHazards warns about hazardous commands. At a terminal it waits before one that loses data.
// It asks no question, because scripts run at terminals too, and would hang.
func (inv *invocation) warnOfHazards(text string, forMany bool) {
	least, whom := hazard.Destroys, "the device"
	if forMany {
		least, whom = hazard.Interrupts, "all these devices"
	}
	for _, warning := range hazard.Warnings(text, least) {
		_ = inv.say("dormouse: warning: %s", warning)
	}
	if _, typed := inv.terminal(); typed && !inv.yes && hazard.Warnings(text, hazard.Destroys) != nil {
		fmt.Fprintf(inv.Err, "It goes to %s in %s. Ctrl-C stops it.\n", whom, timeToStop)
		time.Sleep(timeToStop)
	}
}
