package groups

import (
	"dormouse/node/backend"
	"dormouse/node/ui/internal/kit/fleetsummary"
	"dormouse/node/ui/internal/kit/web"
)

// problemList is the section "What is wrong" for limited users, who cannot open the overview.
type problemList struct {
	fleetsummary.AlarmSummary
	Failure string // why the alarms could not be loaded, or ""
}

// loadProblems groups the open alarms in the user's scope. A failure does not affect the rest of the page.
func loadProblems(v *web.Visit) *problemList {
	v, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	var all backend.AlarmGroups
	if err := v.Get(backend.AlarmGroupsPath, nil, &all); err != nil {
		return &problemList{Failure: "The alarms cannot be loaded at the moment. " + web.AsError(err).Message}
	}
	return &problemList{AlarmSummary: fleetsummary.SummarizeAlarms(&all, v.Clock)}
}
