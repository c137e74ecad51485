package app

import (
	"fmt"

	"dormouse/node/config"
)

// checkUnknown returns an error if --accept-unknown names a tenant that does not exist.
func (a *App) checkUnknown(c config.Config) error {
	if !c.AcceptUnknown || c.UnknownTenant == "" || a.hasTenant(c.UnknownTenant) {
		return nil
	}
	return fmt.Errorf("accept-unknown: the tenant %q does not exist; create it first with \"dormouse tenants add %s\" on a running node", c.UnknownTenant, c.UnknownTenant)
}

// followUnknown turns the setting --accept-unknown on or off, depending on whether the tenant that it names
// currently exists. That tenant receives the devices that nobody has configured. Checking once at start-up is
// not enough, because a cluster node may start before it has learned of the tenant, and because the tenant
// may be removed.
func (a *App) followUnknown() {
	a.again.mu.Lock()
	defer a.again.mu.Unlock()
	c := a.again.inForce
	fault := a.checkUnknown(c)
	s := *a.env.Settings()
	if accept := c.AcceptUnknown && fault == nil; accept != s.AcceptUnknown {
		s.AcceptUnknown = accept
		a.env.Change(s)
		if fault != nil {
			a.logger.Error("unknown devices are rejected until the tenant configured for them exists", "reason", fault)
		} else {
			a.logger.Info("unknown devices are accepted", "tenant", c.UnknownTenant)
		}
	}
}

// settingsForTenant returns the flags in force that admit people or devices to a tenant.
func (a *App) settingsForTenant(id string) []string {
	a.again.mu.Lock()
	defer a.again.mu.Unlock()
	return a.again.inForce.SettingsForTenant(id)
}
