package registration

import (
	"net/url"

	"dormouse/node/ui/internal/kit/web"
)

// Two settings say how long a device may be silent: a limit, and a switch by which that follows the
// lifetime. Either alone can be without effect, so the form changes them together.
const (
	silenceLimitField  = "availabilityRequiredInterval"
	silenceSwitchField = "autoManageAvailabilityRequiredInterval"
	// silenceLimitFragment has the limit in a managed object.
	silenceLimitFragment = "c8y_RequiredAvailability"
)

// pairSilenceSettings adds to the changes of a form what they need to take effect. A new limit turns the
// switch off, and turning the switch on removes the limit. Changes that cannot take effect are an error.
func pairSilenceSettings(form url.Values, changed map[string]string) error {
	limit, limitChanged := changed[silenceLimitField]
	follows, switchChanged := changed[silenceSwitchField]
	if !limitChanged {
		limit = form.Get("was." + silenceLimitField)
	}
	hasLimit := limit != "" && limit != "0"
	switch {
	case !switchChanged && !limitChanged:
	case !switchChanged && hasLimit:
		changed[silenceSwitchField] = "false"
	case !switchChanged:
		changed[silenceSwitchField], changed[silenceLimitField] = "", ""
	case follows == "false" && !hasLimit:
		return web.InvalidInput("%s: a value is required unless “Lost when the lifetime is over” is turned on.", silenceLimitField)
	case follows == "false":
		changed[silenceLimitField] = limit
	case limitChanged && hasLimit:
		return web.InvalidInput("%s: this value has no effect while “Lost when the lifetime is over” is turned on.", silenceLimitField)
	default:
		changed[silenceLimitField] = ""
	}
	return nil
}
