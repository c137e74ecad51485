package desired

import "dormouse/codec/words"

// State says how a device stands to its profile. The numbers are stored.
type State uint8

// States.
const (
	None    State = iota // it keeps no profile
	Same                 // it has all values that are not exempt
	Unknown              // no value differs, but some were not seen
	Drifted
	GivenUp // it gets no more repairs
)

// String returns the name that the API has for the state.
func (s State) String() string { return words.DesiredStates[s] }

// Valid reports whether a stored number is that of a state.
func (s State) Valid() bool { return s <= GivenUp }
