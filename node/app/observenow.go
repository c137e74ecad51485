package app

import "dormouse/node/internal/devicedata/observenow"

// newObserveNow has devices follow a recorded object at once, and returns the entry for listServices.
func (a *App) newObserveNow() serviceEntry {
	s := observenow.New(a.door)
	a.protocols.AfterRecord(s.Start)
	return serviceEntry{Name: "first observations of recorded objects", Methods: s, Run: s.Run}
}
