package rollout

import (
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// ParseFilter parses a search filter that selects the devices of a campaign or bulk operation. Unlike the
// device list, which ignores unknown terms, it rejects them, because ignoring a term would send the operation
// to more devices than intended. It also rejects an empty filter. To select every device, pass
// platform.AllDevices, which yields a search without conditions.
func ParseFilter(text string) (parsed search.Search, err error) {
	if text == platform.AllDevices {
		return parsed, nil
	}
	parsed, err = search.Parse(text)
	switch {
	case err != nil:
	case len(parsed.Unknown) > 0:
		err = api.RefuseField(api.ErrUnprocessable, "filter", "%s", parsed.Unknown[0].Text)
	case len(parsed.Words) == 0:
		err = api.Refuse(api.ErrUnprocessable, "The search filter must contain at least one condition. To select all devices, use %q.", platform.AllDevices)
	}
	return parsed, err
}

// checkFilter validates a device search filter in a campaign's request. The argument member names the
// filter's JSON field, for the error message. An empty filter is valid. Free text that only looks like a
// condition, such as -region:north, is rejected, because it would match every device.
func checkFilter(member, text string) error {
	if text == "" {
		return nil
	}
	_, err := ParseFilter(text)
	if err != nil {
		fault := api.FaultOf(err)
		if len(fault.FieldErrors) > 0 {
			return invalid(member, "%s", fault.FieldErrors[0].Reason)
		}
		return api.RefuseField(api.ErrUnprocessable, member, "%s", fault.Message)
	}
	_, err = search.ParseStrict(text)
	if err != nil {
		return invalid(member, "%v", err)
	}
	return nil
}
