package endpoint

// IsExclusive reports an event that reads the device's records and rewrites them. An endpoint
// reads only what is committed. So whoever runs it must let such an event wait until the
// endpoint's writes are committed, and let later events wait for the commit of this one.
func IsExclusive(ev Event) bool {
	switch ev := ev.(type) {
	case *Move, *Remove, *Release, *DecodedInside, *DecodedAgain:
		return true
	case *Record:
		return ev.Exclusive
	case *ForTenant:
		return IsExclusive(ev.Event)
	case *ForEndDevice:
		return IsExclusive(ev.Event)
	}
	return false
}
