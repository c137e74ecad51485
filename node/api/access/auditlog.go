package access

import "time"

// AuditLog is one of the parts of a tenant's audit log. Each part has its own quota, so that logins cannot push changes out,
// and failed logins push out nothing else. Readers merge the parts by ID.
type AuditLog uint8

// The parts. Releases before 0.6.0 wrote only to the first.
const (
	ChangeLog AuditLog = iota
	SessionLog
	FailureLog
	AuditLogs // the number of parts
)

// Of returns the name that takes the place of the tenant in the keys of the part. No tenant's ID contains a slash.
func (l AuditLog) Of(tenant string) string {
	return tenant + [...]string{"", "/sessions", "/failures"}[l]
}

// NextID is NextAudit for the part. Each part counts from its own offset within a millisecond, which keeps the IDs distinct.
func (l AuditLog) NextID(now time.Time, last AuditID) AuditID {
	return max(FirstAudit(now)+AuditID(l)<<20, last+1)
}
