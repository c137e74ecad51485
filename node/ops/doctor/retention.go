package doctor

// checkRetention suggests a retention rule for the tenants whose finished operations never expire. That is possible
// only in a cluster that an earlier release has founded. The suggestion is no finding, so it leaves the status alone.
func (e *exam) checkRetention() string {
	tenants := e.TenantsKeepingOperations
	if len(tenants) == 0 {
		return ""
	}
	whose := "tenant "
	if len(tenants) > 1 {
		whose = "the tenants "
	}
	return "The finished operations of " + whose + list(tenants) + " never expire. " +
		"To delete them 400 days after their end, run this command in each tenant: dormouse retention add OPERATION 400"
}
