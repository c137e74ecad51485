package cli

import (
	"fmt"
	"slices"
	"time"

	"dormouse/node/view"
)

// hazardDelay is how long the program waits at a terminal before it sends a command that destroys data,
// so that the user can press Ctrl-C.
const hazardDelay = 5 * time.Second

// yesFlag declares the --yes flag, which skips the delay that [invocation.warnOfHazards] inserts before a
// device command that destroys data.
func (inv *invocation) yesFlag(f *flagSet) {
	f.BoolVar(&inv.yes, "yes", false, "skip the 5-second delay that applies at a terminal before a factory reset or another command "+
		"that destroys data")
}

// warnOfHazards prints warnings about dangerous device commands in text. At a terminal, it waits for
// hazardDelay if a command destroys data, unless --yes was given. It does not prompt for confirmation,
// because scripts also run at terminals and would hang.
func (inv *invocation) warnOfHazards(text string, forMany bool) {
	least := view.Destroys
	whom := "the device"
	if forMany {
		least = view.Interrupts
		whom = "all selected devices"
	}
	for _, warning := range view.HazardWarnings(text, least) {
		_ = inv.say("dormouse: warning: %s", warning)
	}
	if _, typed := inv.terminal(); typed && !inv.yes && view.HazardWarnings(text, view.Destroys) != nil {
		fmt.Fprintf(inv.Err, "The command will be sent to %s in %s. Press Ctrl-C to cancel.\n", whom, hazardDelay)
		time.Sleep(hazardDelay)
	}
}

// printWarnings prints those warnings that the command has not printed yet.
func (inv *invocation) printWarnings(warnings []string) {
	for _, warning := range warnings {
		if !slices.Contains(inv.warned, warning) {
			inv.warned = append(inv.warned, warning)
			_ = inv.say("dormouse: warning: %s", printable(warning))
		}
	}
}
