package app

import "dormouse/node/service/fleet"

// newObserveNow creates the service that starts observations on devices as soon as a user changes the
// mappings of an observed LwM2M object. It returns the service's entry in the node's list of services.
func (a *App) newObserveNow() serviceEntry {
	s := fleet.NewObserveNow(a.door)
	a.protocols.AfterObservationsChange(s.Start)
	return serviceEntry{Name: "first observations of recorded objects", Methods: s, Run: s.Run}
}
