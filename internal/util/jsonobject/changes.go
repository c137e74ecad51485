package jsonobject

import (
	"bytes"
	"encoding/json"
	"slices"

	"dormouse/codec/platform"
)

// Changes returns the JSON fields in which two values of a struct differ, as the body of a request that leaves all
// other fields alone. A field that only before has is null. A nested object is included as a whole, unless its name is
// listed in merged, in which case only its changed fields are included.
func Changes[T any](before, after T, merged ...string) platform.Members {
	var old, changes platform.Members
	_ = json.Unmarshal(platform.Encode(before), &old) // a struct is encoded as an object
	_ = json.Unmarshal(platform.Encode(after), &changes)
	for name, was := range old {
		switch is := changes[name]; {
		case is == nil:
			changes[name] = json.RawMessage("null")
		case bytes.Equal(was, is):
			delete(changes, name)
		case slices.Contains(merged, name):
			changes[name] = platform.Encode(Changes(was, is))
		}
	}
	return changes
}
