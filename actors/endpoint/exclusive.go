package endpoint

// IsExclusive reports whether ev reads the device's records and rewrites them. An endpoint reads only committed data.
// The code that runs the endpoint must therefore delay such an event until the endpoint's earlier writes are
// committed, and must delay later events until this event's writes are committed.
func IsExclusive(ev Event) bool {
	switch ev := ev.(type) {
	case *Move, *Remove, *Release, *DecodedInside, *DecodedAgain, *Reseal:
		return true
	case *Establish:
		return ev.Resumption != nil
	case *Record:
		return ev.Exclusive
	case *ForTenant:
		return IsExclusive(ev.Event)
	case *ForEndDevice:
		return IsExclusive(ev.Event)
	}
	return false
}
