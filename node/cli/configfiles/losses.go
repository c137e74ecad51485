package configfiles

import (
	"slices"

	"dormouse/node/api"
)

// acceptedLosses has the changes that --allow-data-loss lets lose data, as their verbs and items. The flag covers only the
// losses of the first plan, and never those that a new plan or a later check adds.
type acceptedLosses struct {
	isFlagSet bool
	changes   map[string]bool
}

func acceptLosses(changes []*change, isFlagSet bool) acceptedLosses {
	a := acceptedLosses{isFlagSet, map[string]bool{}}
	// Retention rules and groups determine the periods together, so their common loss can occur at any of their steps.
	decidesRetention := func(c *change) bool {
		return c.item().kind.name == api.ConfigRetention || c.item().kind.name == api.ConfigGroups
	}
	shortensRetention := slices.ContainsFunc(changes, func(c *change) bool { return decidesRetention(c) && c.item().loss != "" })
	for _, c := range changes {
		if c.item().loss != "" || shortensRetention && decidesRetention(c) {
			a.changes[c.verb()+" "+c.item().String()] = isFlagSet
		}
	}
	return a
}

func (a acceptedLosses) covers(c *change) bool { return a.changes[c.verb()+" "+c.item().String()] }

// remedy says what the user must do about a loss that is not covered.
func (a acceptedLosses) remedy() string {
	if a.isFlagSet {
		return "check the new loss with dormouse diff first"
	}
	return "add --allow-data-loss"
}
