package platform

import "encoding/json"

// AuditRecord is who did what, when and to what, in the platform's words.
type AuditRecord struct {
	ID       string        `json:"id"`
	Self     string        `json:"self"`
	Created  Timestamp     `json:"creationTime,omitzero"`
	Time     Timestamp     `json:"time,omitzero"`
	Type     string        `json:"type"`     // the kind of what was changed, such as User
	Activity string        `json:"activity"` // such as user.changed
	Text     string        `json:"text"`
	Severity Severity      `json:"severity,omitempty"`
	User     string        `json:"user,omitempty"` // empty for the server itself
	App      string        `json:"application,omitempty"`
	Source   Source        `json:"source,omitzero"` // the managed object that was changed, if any
	Changes  []AuditChange `json:"changes"`
	Details  AuditDetails  `json:"dormouse_Details,omitzero"`
}

// Severity of alarms and audit records.
type Severity string

const (
	Critical Severity = "CRITICAL"
	Major    Severity = "MAJOR"
	Minor    Severity = "MINOR"
	Warning  Severity = "WARNING"
	// Information is a severity of audit records alone.
	Information Severity = "INFORMATION"
)

// AuditChange is one attribute before and after. Secrets are shown in neither.
type AuditChange struct {
	Attribute  string          `json:"attribute"`
	ChangeType string          `json:"changeType"`              // ADDED, REMOVED or REPLACED
	Type       string          `json:"type,omitempty"`          // the type of the values, such as String
	Before     json.RawMessage `json:"previousValue,omitempty"` // nil if the attribute was added
	After      json.RawMessage `json:"newValue,omitempty"`      // nil if the attribute was removed
}

// AuditPath is where audit records are found.
const AuditPath = "/audit/auditRecords"

// AuditRecordsList is the name of the list in a page of audit records.
const AuditRecordsList = "auditRecords"
