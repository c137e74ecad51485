package app

// storedQuota is how many bytes a tenant may store, by the name that records have for it;
// 0 is no bound, as for a tenant that nobody made.
func (a *App) storedQuota(tenant string) int64 {
	quotas, _ := a.access.QuotasOf(tenant) // an error comes with empty quotas
	return quotas.Stored
}
