package cli

import (
	"bufio"
	"errors"
	"fmt"
	"strings"

	"dormouse/node/internal/hazard"
)

// yesFlag declares --yes for a verb that calls confirmCommands.
func (inv *invocation) yesFlag(f *flagSet) {
	f.BoolVar(&inv.yes, "yes", false, "at a terminal, do not ask before a factory reset or another command that loses data")
}

// confirmCommands warns about hazardous commands. At a terminal it asks before one that loses data.
// Without a terminal it goes on, because nobody could answer.
func (inv *invocation) confirmCommands(text string, forMany bool) error {
	least, whom := hazard.Destroys, "the device"
	if forMany {
		least, whom = hazard.Interrupts, "all these devices"
	}
	for _, warning := range hazard.Warnings(text, least) {
		_ = inv.say("dormouse: warning: %s", warning)
	}
	if _, typed := inv.terminal(); !typed || inv.yes || hazard.Warnings(text, hazard.Destroys) == nil {
		return nil
	}
	fmt.Fprintf(inv.Err, "Send it to %s? [y/N] ", whom)
	answer, _ := bufio.NewReader(inv.In).ReadString('\n') // no answer is a no
	if answer = strings.ToLower(strings.TrimSpace(answer)); answer != "y" && answer != "yes" {
		return errors.New("nothing was sent")
	}
	return nil
}
