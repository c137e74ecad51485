package app

import (
	"dormouse/codec/wire"
	"dormouse/node/admin"
	"dormouse/node/internal/dataout/notification2"
	"dormouse/node/internal/dataout/realtime"
	"dormouse/node/internal/dataout/streams"
)

// newStreamHub makes what server-sent events, realtime and Notifications 2.0 share.
func (a *App) newStreamHub() *streams.Hub {
	hub := streams.New(streams.Options{Log: a.changes, Users: a.access, Logger: a.logger})
	a.metrics.Gauge("streams_open", "Streams, sockets and long polls that follow changes at this node.", func() float64 { return float64(hub.Open()) })
	return hub
}

// newRealtime returns the entry of the platform's realtime notifications for listServices.
func (a *App) newRealtime(hub *streams.Hub) serviceEntry {
	s := realtime.New(realtime.Options{Door: a.door, State: a.allShards(), Hub: hub})
	return serviceEntry{
		Name: "realtime sessions", Methods: s, Run: s.Run, Routes: admin.RealtimeRoutes(s),
		RemoveTenant: s.RemoveTenant, Records: records{wire.ClassRealtime: ofTenant},
	}
}

// newNotifications returns the entry of Notifications 2.0. Its records are definitions, and readers
// of the log of changes.
func (a *App) newNotifications(hub *streams.Hub) serviceEntry {
	s := notification2.New(notification2.Options{Group: a.access.System(), Log: a.changes, State: a.allShards(), Hub: hub, Seal: a.ring})
	return serviceEntry{
		Name: "Notifications 2.0", Methods: s, Routes: admin.NotificationRoutes(s), ForgetTenant: s.ForgetTenant,
		Caches: caches{"notification subscriptions": ofTenant, "claims of consumers": ofHint},
	}
}
