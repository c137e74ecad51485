package campaign

import (
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/node/backend"
)

// ParseFilter is stricter than the list of devices, which leaves a wrong word out: here that
// would send the operation to more devices than were meant.
func ParseFilter(text string) (search words.Search, err error) {
	if text == platform.AllDevices {
		return search, nil
	}
	switch search, err = words.Parse(text); {
	case err != nil:
	case len(search.Unknown) > 0:
		err = backend.Refuse(backend.ErrUnprocessable, "filter: %s", search.Unknown[0].Text)
	case len(search.Words) == 0:
		err = backend.Refuse(backend.ErrUnprocessable, "The filter has no condition. Use %q for all devices.", platform.AllDevices)
	}
	return search, err
}

// checkFilter refuses the filter words of a member, unless they are right or empty. It also refuses
// a false condition: -region:north would hold for every device.
func checkFilter(member, text string) error {
	if text == "" {
		return nil
	}
	search, err := ParseFilter(text)
	if err != nil {
		_, sentence := backend.Judge(err)
		return backend.Refuse(backend.ErrUnprocessable, "%s: %s", member, strings.TrimPrefix(sentence, "filter: "))
	}
	if err := search.CheckFreeWords(text); err != nil {
		return invalid(member, "%v", err)
	}
	return nil
}
