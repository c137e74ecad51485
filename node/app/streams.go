package app

import (
	"dormouse/node/admin"
	"dormouse/node/service/dataout/streams"
)

// newStreamHub creates the hub that distributes changes to server-sent event streams, realtime sessions
// and Notifications 2.0 consumers.
func (a *App) newStreamHub() *streams.Hub {
	hub := streams.New(streams.Options{Log: a.changes, Users: a.access, Logger: a.logger, Selections: a.selections})
	a.metrics.Gauge("streams_open", "Open event streams, WebSockets and long polls that receive changes from this node.", func() float64 { return float64(hub.Open()) })
	return hub
}

// newRealtime creates the service for Cumulocity IoT's realtime notifications, and returns its entry in the
// node's list of services.
func (a *App) newRealtime(hub *streams.Hub) serviceEntry {
	s := streams.NewRealtime(streams.RealtimeOptions{Door: a.door, State: a.allShards(), Hub: hub})
	return serviceEntry{
		Name: "realtime sessions", Methods: s, Run: s.Run, Routes: admin.RealtimeRoutes(s),
		RemoveTenant: s.RemoveTenant,
	}
}

// newNotifications creates the service for Cumulocity's Notifications 2.0 API, and returns its entry in the
// node's list of services. The entry declares no record classes, because other services store the data: as
// tenant definitions, and as read positions in the change log.
func (a *App) newNotifications(hub *streams.Hub) serviceEntry {
	s := streams.NewNotifications(streams.NotificationOptions{Group: a.access.System(), Log: a.changes, State: a.allShards(), Hub: hub, Seal: a.ring})
	s.DeclareSelections(a.selections)
	return serviceEntry{Name: "Notifications 2.0", Methods: s, Routes: admin.NotificationRoutes(s), ForgetTenant: s.ForgetTenant}
}
