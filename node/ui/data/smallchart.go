package data

import (
	"net/http"

	"dormouse/internal/domain/search"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// smallChart is a saved view of the page "data", embedded in the overview page.
type smallChart struct {
	Sentence string // what is drawn, or why nothing is
	Notes    []fleetview.LinkedNote
	Chart    *fleetview.Chart
}

// showSmallChart renders only the chart of a saved view. It reports an error in Sentence rather than as an error
// page, because the browser inserts the response into the overview page.
func showSmallChart(v *web.Visit) (web.View, error) {
	small, err := loadSmallChart(v)
	if err != nil {
		small.Sentence = web.AsError(err).Message
	}
	return web.View{Template: "small-chart", Data: small}, nil
}

func loadSmallChart(v *web.Visit) (small smallChart, err error) {
	q := v.URL.Query()
	search, err := search.Parse(q.Get("q"))
	if err != nil {
		return small, err
	}
	if len(search.Unknown) > 0 {
		small.Notes = []fleetview.LinkedNote{{Text: search.Unknown[0].Text + " The filter ignores this term."}}
	}
	span, err := parseDataRange(q, v.Clock)
	if err != nil {
		return small, err
	}
	if q.Get("series") == "" {
		return small, web.NewError(http.StatusBadRequest,
			"This saved view does not specify a measurement series. Open the view and save it again.")
	}
	c, err := fleetview.LoadChart(v, search, q, &span)
	if err != nil {
		return small, err
	}
	small.Sentence = fleetview.ChartHeadline(&c, fleetview.WithGroupName(v, search))
	small.Notes = append(small.Notes, fleetview.ChartNotes(&c, q)...)
	small.Chart = fleetview.NewChart(&c, span, v.Clock)
	if small.Chart == nil {
		small.Sentence += ": no values in this time range"
	}
	return small, nil
}
