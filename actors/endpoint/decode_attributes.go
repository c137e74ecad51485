package endpoint

import (
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/attributes"
)

// withValidAttributes checks and normalizes the device's attributes after a decoder's response has changed the
// settings. The argument before holds the settings without that change.
func (s Settings) withValidAttributes(before *Settings) (Settings, error) {
	if s.Fragments == before.Fragments || !strings.Contains(s.Fragments, attributes.Fragment) {
		return s, nil
	}
	raw := storedFragments(s.Fragments).Get(attributes.Fragment)
	if raw == nil {
		return s, nil
	}
	change := platform.Fragments{{Name: attributes.Fragment, Raw: raw}}
	change, err := attributes.ValidateChange(change, storedFragments(before.Fragments).Get(attributes.Fragment))
	if err != nil {
		return s, err
	}
	return s.With(change)
}
