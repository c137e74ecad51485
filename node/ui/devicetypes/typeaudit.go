package devicetypes

import "dormouse/node/ui/parts/auditlog"

// AuditWording returns the wording of the audit entries about inherited device types and decoders.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{
		Phrases: map[string]string{
			"decoder.changedByManagement": "reports that the management tenant changed the inherited decoder",
			"resourceMapping.changedByManagement": "reports that the management tenant changed or removed the " +
				"inherited mapping",
			"deviceProtocol.changedByManagement": "reports that the management tenant removed the " +
				"inherited device type",
		},
	}
}
