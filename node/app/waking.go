package app

import (
	"dormouse/node/admin"
	"dormouse/node/core/outbound"
	"dormouse/node/service/wakeup"
)

// newWaking creates the service that wakes devices, and returns its entry in the node's list of services.
func (a *App) newWaking() serviceEntry {
	targets, _ := a.allowedTargets("") // openSubscriptions has checked the setting
	a.waking = wakeup.New(wakeup.Options{
		Group: a.access.System(), Guard: &outbound.Guard{Targets: targets},
		Fleet: func(tenant string) wakeup.Fleet { return a.fleet.In(tenant) },
	})
	a.fleet.OnWakeRequest(a.waking.Notify)
	return serviceEntry{Name: "waking devices", Methods: a.waking, Run: a.waking.Run, Routes: admin.WakingRoutes(a.waking)}
}
