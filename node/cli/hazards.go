package cli

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/view"
)

// hazardDelay is how long the program waits at a terminal before it sends a command that destroys data,
// so that the user can press Ctrl-C.
const hazardDelay = 5 * time.Second

// yesFlag declares the --yes flag, which skips the delay that [invocation.delayHazards] inserts before a
// device command that destroys data.
func (inv *invocation) yesFlag(f *flagSet) {
	f.BoolVar(&inv.yes, "yes", false, "skip the 5-second delay that applies at a terminal before a factory reset or another command "+
		"that destroys data")
}

// warnOfHazards prints a warning about each device command in text that is at least as dangerous as least. The argument pending
// says what is about to happen; see [invocation.delayHazards].
func (inv *invocation) warnOfHazards(text string, least view.Hazard, pending string) {
	inv.printWarnings(view.HazardWarnings(text, least))
	inv.delayHazards(text, pending)
}

// delayHazards waits for hazardDelay at a terminal if a command in text destroys data, unless --yes was given. It does not prompt
// for confirmation, because scripts also run at terminals and would hang.
func (inv *invocation) delayHazards(text, pending string) {
	if inv.api.askUser != nil && !inv.yes && view.HazardWarnings(text, view.Destroys) != nil {
		fmt.Fprintf(inv.Err, "%s in %s. Press Ctrl-C to cancel.\n", pending, hazardDelay)
		time.Sleep(hazardDelay)
	}
}

const pendingForSelection = "The command will be sent to all selected devices"

// announce is warnOfHazards for a request that lets the commands in text reach a selection of devices. At a terminal, it shows the
// request's plan with the number of devices, and binds the request to that plan.
func (inv *invocation) announce(text, pending, method, path string, body any) error {
	hazards := view.HazardWarnings(text, view.Interrupts)
	var plan *platform.Plan
	if hazards != nil && inv.api.askUser != nil {
		var err error
		plan, err = inv.api.client().Preview(context.Background(), method, path, body)
		if err != nil && !lacksPreviews(err) {
			return inv.api.explain(err)
		}
	}
	if plan == nil {
		inv.warnOfHazards(text, view.Interrupts, pending)
		return nil
	}
	inv.printWarnings(slices.DeleteFunc(hazards, func(warning string) bool { return strings.Contains(plan.Summary, warning) }))
	plan.Effects = slices.DeleteFunc(plan.Effects, inv.api.isConfirmed)
	if len(plan.Effects) == 0 {
		inv.printWarnings(plan.Paragraphs())
		inv.delayHazards(text, pending)
	} else if err := inv.api.askToAccept(plan); err != nil {
		return err
	}
	inv.api.confirmed = append(inv.api.confirmed, plan.Token)
	return nil
}

// lacksPreviews reports whether a preview has failed because the node runs an older release, which does not support previews.
func lacksPreviews(err error) bool {
	status := client.StatusCode(err)
	return status == http.StatusBadRequest || status == http.StatusNotAcceptable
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
