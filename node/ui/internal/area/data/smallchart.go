package ui

import (
	"net/http"

	filter "dormouse/codec/words"
	"dormouse/node/internal/front/preferences"
)

// The overview shows the user's pinned views. It computes no chart itself: the browser loads each
// one from the page "data/small" afterwards.

func init() {
	pages["data/small"] = page{show: showSmallChart}
}

// maxPinnedCharts limits the charts on the overview. Further views are links.
const maxPinnedCharts = 6

// pinnedList is the pinned views as the overview shows them.
type pinnedList struct {
	Charts, Links []pinnedView
}

type pinnedView struct {
	Name, Address, PageName string
	Small                   string // URL of its small chart
}

func newPinnedList(v *visit) (list pinnedList) {
	for _, saved := range v.preferences.Views {
		if !saved.Pinned {
			continue
		}
		pinned := pinnedView{Name: saved.Name, Address: saved.Address(), PageName: viewPageNames[saved.Page], Small: Root + "data/small?" + saved.Query}
		if saved.Page == preferences.PageData && v.can(dataNeeds) && len(list.Charts) < maxPinnedCharts {
			list.Charts = append(list.Charts, pinned)
		} else {
			list.Links = append(list.Links, pinned)
		}
	}
	return list
}

// smallChart is a view of the page "data" as a part of the overview.
type smallChart struct {
	Sentence string // what is drawn, or why nothing is
	Notes    []linkedNote
	Chart    *fleetChart
}

// showSmallChart renders only the chart of a view. An error becomes its sentence, because the
// browser puts the answer into the overview.
func showSmallChart(v *visit) (view, error) {
	small, err := loadSmallChart(v)
	if err != nil {
		small.Sentence = asPageError(err).Message
	}
	return view{template: "small-chart", data: small}, nil
}

func loadSmallChart(v *visit) (small smallChart, err error) {
	q := v.URL.Query()
	search, err := filter.Parse(q.Get("q"))
	if err != nil {
		return small, err
	}
	if len(search.Unknown) > 0 {
		small.Notes = []linkedNote{{Text: search.Unknown[0].Text + " The filter ignores this term."}}
	}
	span, err := parseDataRange(q, v.clock)
	if err != nil {
		return small, err
	}
	if q.Get("series") == "" {
		return small, &pageError{Status: http.StatusBadRequest, Message: "This saved view does not specify a measurement series. Open the view and save it again."}
	}
	c, err := v.loadChart(search, q, &span)
	if err != nil {
		return small, err
	}
	small.Sentence, small.Notes = chartHeadline(&c, search), append(small.Notes, chartNotes(&c, q)...)
	if small.Chart = newFleetChart(&c, span, v.clock); small.Chart == nil {
		small.Sentence += ": no values in this time range"
	}
	return small, nil
}
