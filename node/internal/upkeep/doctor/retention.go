package doctor

// checkRetention suggests a retention rule for the tenants whose finished operations never expire. It has no summary,
// because the finding is possible only in a cluster that an earlier release has founded.
func (e *exam) checkRetention() string {
	tenants := e.TenantsKeepingOperations
	if len(tenants) == 0 {
		return ""
	}
	whose := "tenant "
	if len(tenants) > 1 {
		whose = "the tenants "
	}
	e.add(warning, "operations_never_expire", "The finished operations of "+whose+list(tenants)+" never expire, so they take more and more disk space.",
		"To delete operations 400 days after their end, run this command in each tenant: dormouse retention add OPERATION 400")
	return ""
}
