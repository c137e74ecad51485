package fleetview

import (
	"cmp"
	"maps"
	"slices"

	"dormouse/internal/domain/search"
	"dormouse/internal/domain/triage"
	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// DeviceProblemRow describes devices that are late or lost, or that were rejected for one reason, and links to
// their list.
func DeviceProblemRow(p *api.Problem) ProblemRow {
	r := ProblemRow{
		ID: p.ID, State: web.DeviceLooks[string(p.Kind)], Count: words.Number(p.Count),
		Address: web.DevicesURL(p.Filter), Button: "Show " + words.Count(p.Count, "device"),
	}
	switch {
	case p.Cause != "":
		says := view.RejectionCauses[p.Cause]
		r.State = web.OperationLooks["FAILED"]
		r.Title = "rejected: " + cmp.Or(says.Title, p.Cause)
		r.Text = says.Text
	case p.Kind == triage.Lost:
		r.Title = "lost: silent for longer than allowed"
		r.isAboutLost = true
	case p.Kind == triage.NotResponding:
		r.Title = "not responding: a request went unanswered"
	default:
		r.Title = "late: missed a check-in"
	}
	return r
}

// DeviceProblemRows returns rows for the silent and the rejected devices of a census. Unlike the overview,
// it does not look for what the devices have in common.
func DeviceProblemRows(census *api.Census) (rows []ProblemRow) {
	add := func(kind triage.Kind, cause string, key search.Key, value string) {
		var p api.Problem
		p.Kind = kind
		p.Cause = cause
		p.Filter = key.String() + ":" + value
		p.Count = census.By[key.String()][value]
		if p.Count > 0 {
			rows = append(rows, DeviceProblemRow(&p))
		}
	}
	for _, state := range []triage.Kind{triage.Lost, triage.Late, triage.NotResponding} {
		add(state, "", search.State, string(state))
	}
	for _, cause := range slices.Sorted(maps.Keys(census.By[search.Refused.String()])) {
		add(triage.Refused, cause, search.Refused, cause)
	}
	return rows
}
