package rollout

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
)

const day = 24 * time.Hour

var keepModes = [...]string{WriteOnce: "false", KeepRepaired: "true", KeepReported: `"report"`}

// MarshalJSON implements json.Marshaler.
func (k KeepMode) MarshalJSON() ([]byte, error) { return []byte(keepModes[k]), nil }

// UnmarshalJSON implements json.Unmarshaler.
func (k *KeepMode) UnmarshalJSON(raw []byte) error {
	if mode := slices.Index(keepModes[:], string(raw)); mode >= 0 {
		*k = KeepMode(mode)
		return nil
	}
	return fmt.Errorf(`must be true, false or "report", but is %.40s`, raw)
}

func (id ObjectID) String() string { return ids.Object(id).String() }

// MarshalJSON implements json.Marshaler.
func (id ObjectID) MarshalJSON() ([]byte, error) { return json.Marshal(id.String()) }

// UnmarshalJSON implements json.Unmarshaler.
func (id *ObjectID) UnmarshalJSON(raw []byte) error {
	n, err := strconv.ParseUint(strings.Trim(string(raw), `"`), 10, 64)
	if err != nil || n == 0 {
		return fmt.Errorf("%.40s is not a valid ID", raw)
	}
	*id = ObjectID(n)
	return nil
}

// ParseIDs converts IDs that the API has returned. A malformed ID becomes 0, which the API rejects in a plan.
func ParseIDs(texts ...string) (list []ObjectID) {
	for _, text := range texts {
		id, _ := ids.ParseObject(text)
		list = append(list, ObjectID(id))
	}
	return list
}

func objectIDs(list []ObjectID) (objects []ids.Object) {
	for _, id := range list {
		objects = append(objects, ids.Object(id))
	}
	return objects
}
