package desired

import "dormouse/internal/domain/search"

// State summarizes how a device compares with the profile that it is supposed to keep. The numeric
// values are stored, so they must not change.
type State uint8

// The states of a device with respect to its profile.
const (
	None    State = iota // no profile is enforced on the device
	Same                 // the device has all values, except for exempt ones
	Unknown              // no value is known to differ, but some have not been reported
	Drifted
	GivenUp // the server has stopped repairing the device
)

// String returns the name of the state in the API.
func (s State) String() string { return search.DesiredStates[s] }

// Valid reports whether s, which may come from a stored record, is a defined State.
func (s State) Valid() bool { return s <= GivenUp }
