package app

import (
	"cmp"

	"dormouse/node/api/access"
	"dormouse/node/service/fleet"
)

// limits are the bounds of binaries.
func (a *App) limits() fleet.BinaryLimits {
	return fleet.BinaryLimits{File: int64(a.config.MaxBinary), Stored: a.storedQuota}
}

// storedQuota is how many bytes a tenant may store, by the name that records have for it;
// 0 is no bound, as for a tenant that nobody made.
func (a *App) storedQuota(tenant string) int64 {
	tenant = cmp.Or(tenant, access.Management)
	t, err := a.access.Tenant(&access.Principal{Tenant: tenant, Home: tenant, Permissions: access.TenantRead}, tenant)
	if err != nil {
		return 0
	}
	return t.Quotas.Stored
}
