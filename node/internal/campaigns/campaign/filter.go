package campaign

import (
	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/node/backend"
)

// ParseFilter parses a search filter that selects the devices of a campaign or bulk operation. Unlike the
// device list, which ignores unknown terms, it rejects them, because ignoring a term would send the operation
// to more devices than intended. It also rejects an empty filter. To select every device, pass
// platform.AllDevices, which yields a search without conditions.
func ParseFilter(text string) (search words.Search, err error) {
	if text == platform.AllDevices {
		return search, nil
	}
	search, err = words.Parse(text)
	switch {
	case err != nil:
	case len(search.Unknown) > 0:
		err = backend.RefuseField(backend.ErrUnprocessable, "filter", "%s", search.Unknown[0].Text)
	case len(search.Words) == 0:
		err = backend.Refuse(backend.ErrUnprocessable, "The search filter must contain at least one condition. To select all devices, use %q.", platform.AllDevices)
	}
	return search, err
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
		_, sentence := backend.Judge(err)
		if fields := backend.RejectedFields(err); len(fields) > 0 {
			return invalid(member, "%s", fields[0].Reason)
		}
		return backend.RefuseField(backend.ErrUnprocessable, member, "%s", sentence)
	}
	_, err = words.ParseSelection(text)
	if err != nil {
		return invalid(member, "%v", err)
	}
	return nil
}
