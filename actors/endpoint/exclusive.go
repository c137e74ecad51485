package endpoint

// IsExclusive reports whether ev must run alone, because it reads and then rewrites the device's stored records. Reads
// see only committed data. The caller must therefore commit the device's earlier writes before handling ev, and commit
// the writes of ev before handling the next event.
func IsExclusive(ev Event) bool {
	switch ev := ev.(type) {
	case *Move, *Remove, *Release, *DecodedInside, *DecodedAgain, *Reseal, *RememberMisdated, *Erase, *FinishErasure, *Recover:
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
