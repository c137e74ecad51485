package doctor

import (
	"fmt"

	"dormouse/node/api/access"
	"dormouse/node/service/selections"
)

// checkSelections names the stored selections that have stopped, or that may not select what their authors meant.
func (e *exam) checkSelections() string {
	if e.SelectionsUnread {
		e.add(unchecked, "not_asked", "Some stored selections of devices could not be checked.", "Run doctor again when all nodes respond.")
	}
	counts := map[string]int{}
	for _, f := range e.Selections {
		code, problem, cure := describeSelection(&f)
		counts[code]++
		if counts[code] <= maxListed {
			e.add(warning, code, fmt.Sprintf("In tenant %s, %s %s", access.Named(f.Tenant), f.Title, problem), cure)
		} else {
			e.add(warning, code, "Further stored selections have the same problem.", "Correct the listed ones, and run dormouse doctor again.")
		}
	}
	return ""
}

func describeSelection(f *selections.Finding) (code, problem, cure string) {
	switch {
	case f.Stop != "":
		return "selection_stopped", "has stopped. " + f.Stop, "Check which devices it selects, and save it again."
	case f.Ambiguous != "":
		return "selection_ambiguous", fmt.Sprintf("selects several groups by the name %q.", f.Ambiguous),
			"Write the path or the ID of each group that its filter is meant to name."
	}
	return "replacement_not_followed", fmt.Sprintf("does not follow the replacement of %q by %q, which an earlier release has recorded.", f.Old, f.Successor),
		"Once the upgrade is finalized, repeat dormouse devices replace with these two devices in that tenant."
}
