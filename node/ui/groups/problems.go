package groups

import (
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// problemList is the section "What is wrong" for limited users, who cannot open the overview.
type problemList struct {
	Rows    []fleetview.ProblemRow
	More    string   // see fleetview.AlarmSummary
	Missing []string // notes on what the rows leave out
}

// loadProblems lists the devices in the user's scope that need attention, and groups their open alarms. A failure
// does not affect the rest of the page.
func loadProblems(v *web.Visit) *problemList {
	p := &problemList{}
	p.addDevices(v)
	p.addAlarms(v)
	return p
}

func (p *problemList) addDevices(v *web.Visit) {
	v, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	census, err := fleetview.CountDevices(v, search.Search{})
	switch {
	case err != nil:
		p.Missing = append(p.Missing, "The devices cannot be counted at the moment. "+web.AsError(err).Message)
	case !census.Gaps.None():
		p.Missing = append(p.Missing, "The state of some devices is currently unavailable.")
	}
	p.Rows = append(p.Rows, fleetview.DeviceProblemRows(&census)...)
}

func (p *problemList) addAlarms(v *web.Visit) {
	v, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	var all api.AlarmGroups
	if err := v.Get(api.AlarmGroupsPath, nil, &all); err != nil {
		p.Missing = append(p.Missing, "The alarms cannot be loaded at the moment. "+web.AsError(err).Message)
		return
	}
	summary := fleetview.SummarizeAlarms(fleetview.MergeAlarms(&all, p.Rows), v.Clock)
	p.Rows = append(p.Rows, summary.Rows...)
	p.More = summary.More
}
