package present

import (
	"bytes"
	"encoding/json"
	"slices"

	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
)

// storedFragments splits a stored JSON object into its members. It returns none if the text is empty or damaged. It is
// much faster than platform.ParseFragments, whose other checks the object has passed before it was stored.
func storedFragments(stored string) (all platform.Fragments) {
	if stored == "" {
		return nil
	}
	var object bytes.Buffer
	err := json.Compact(&object, []byte(stored))
	if err != nil {
		return nil
	}
	hasEscapedName := false
	filter.Members(object.Bytes(), func(name, value []byte) bool {
		all = append(all, platform.Fragment{Name: string(name), Raw: slices.Clip(value)})
		hasEscapedName = bytes.IndexByte(name, '\\') >= 0
		return !hasEscapedName
	})
	if hasEscapedName {
		all, _ = platform.ParseFragments(object.Bytes()) // an error yields no fragments
	}
	return all
}
