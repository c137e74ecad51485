package endpoint

import (
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
)

// withValidAttributes returns a copy of s in which the device's attributes are normalized, or an error if they are
// invalid. It is used after a decoder has changed the settings, and `before` holds the previous settings.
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
