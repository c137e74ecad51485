package registration

import (
	"dormouse/node/ui/web"
)

// Two settings determine how long a device may be silent: a time limit, and a switch that derives the
// limit from the registration lifetime. Changing only one of them may have no effect, so the form
// changes them together.
const (
	silenceLimitField  = "availabilityRequiredInterval"
	silenceSwitchField = "autoManageAvailabilityRequiredInterval"
	// silenceLimitFragment is the fragment of a managed object that stores the limit.
	silenceLimitFragment = "c8y_RequiredAvailability"
)

// pairSilenceSettings adds to changed whatever else must change for the user's edit of the limit or the
// switch to take effect. A new limit turns the switch off, and turning the switch on removes the limit.
// It returns an error for a combination that cannot take effect.
func pairSilenceSettings(own, changed map[string]string) error {
	limit, limitChanged := changed[silenceLimitField]
	follows, switchChanged := changed[silenceSwitchField]
	if !limitChanged {
		limit = own[silenceLimitField]
	}
	hasLimit := limit != "" && limit != "0"
	switch {
	case !switchChanged && !limitChanged:
	case !switchChanged && hasLimit:
		changed[silenceSwitchField] = "false"
	case !switchChanged:
		changed[silenceSwitchField] = ""
		changed[silenceLimitField] = ""
	case follows == "false" && !hasLimit:
		return web.InvalidField(silenceLimitField,
			"a value is required unless “Lost when the lifetime is over” is turned on.")
	case follows == "false":
		changed[silenceLimitField] = limit
	case limitChanged && hasLimit:
		return web.InvalidField(silenceLimitField,
			"this value has no effect while “Lost when the lifetime is over” is turned on.")
	default:
		changed[silenceLimitField] = ""
	}
	return nil
}
