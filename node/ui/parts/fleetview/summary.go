package fleetview

import (
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// CountRow is a count with a link to the list that it counts.
type CountRow struct {
	State                web.Look
	Count, Address, Note string
}

// DescribeCount formats a count. A partial count, which may leave some items out, is a lower bound.
func DescribeCount(n int64, isPartial bool) string {
	switch {
	case !isPartial:
		return words.Number(n)
	case n == 0:
		return "unknown"
	}
	return "at least " + words.Number(n)
}

// LoadSummary reads the API's summary of the tenant's devices.
func LoadSummary(v *web.Visit) (o api.Overview, err error) {
	err = v.Get(api.OverviewPath, nil, &o)
	o.States = SplitReplaced(o.States, CountReplaced(v, search.Search{}, o.States).Total)
	return o, err
}

// ProblemRow is a group of devices, alarms or operations that need attention.
type ProblemRow struct {
	ID                 string // "" if the row cannot be dismissed
	State              web.Look
	Count, Title, Text string
	Address, Button    string
	Aside              string     // who dismissed the problem, and until when
	Alarms             []web.Link // see MergeAlarms

	isAboutLost bool
}
