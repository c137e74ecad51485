package settings

import (
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
)

// AuditWording returns the wording of the audit entries about retention rules.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{
		Details: map[string]func(*auditlog.Record) string{
			"retention rule": func(r *auditlog.Record) string {
				return web.OptionLabel(retainedData, r.Value("dataType")) + ", " + r.Value("maximumAge") + " days"
			},
		},
	}
}
