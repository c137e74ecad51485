package profiles

import "dormouse/node/ui/parts/auditlog"

// AuditWording returns the wording of the audit entries about profiles and desired states.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{
		Phrases: map[string]string{
			"desiredState.set":         "set the desired state of",
			"desiredState.ended":       "removed the desired state of",
			"profile revision.created": "created a revision of a profile.",
			"profile revision.removed": "deleted an old revision of a profile.",
		},
	}
}
