package settings

import (
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
)

// AuditWording returns the wording of the audit entries about retention rules and waking.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{
		Phrases: map[string]string{"waking.tested": "made a test call for waking"},
		Details: map[string]func(*auditlog.Record) string{
			"retention rule": func(r *auditlog.Record) string {
				return web.OptionLabel(retainedData, r.Value("dataType")) + ", " + r.Value("maximumAge") + " days"
			},
		},
	}
}
