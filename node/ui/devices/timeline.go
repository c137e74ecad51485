package devices

import (
	"net/http"
	"net/url"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

// timelinePage shows what happened to a device, newest first.
type timelinePage struct {
	Top         *deviceview.Header
	From, Until string // the days that the user has chosen, or ""
	Problem     string
	Rows, Gaps  []timelineRow
}

func showTimeline(v *web.Visit, top *deviceview.Header) (web.View, error) {
	p := &timelinePage{Top: top, From: v.URL.Query().Get("from"), Until: v.URL.Query().Get("until")}
	view := web.View{Template: "device-timeline", Title: "Timeline, " + top.Device.Name, Section: "devices", Data: p}
	query, isValid := p.query(web.ZoneOf(v.Clock))
	if !isValid {
		p.Problem = "Enter each day like 2026-01-31."
		return view, nil
	}
	var timeline platform.DeviceTimeline
	err := v.Get(platform.DeviceAddress(top.Device.ID, "timeline"), query, &timeline)
	if err != nil {
		return view, p.explain(err)
	}
	for _, e := range slices.Backward(timeline.Entries) {
		if !isShownAsChanges(&e, timeline.Entries) {
			p.Rows = append(p.Rows, newTimelineRow(v, top.Device.ID, &e))
		}
	}
	for _, g := range timeline.Gaps {
		p.Gaps = append(p.Gaps, timelineRow{Time: v.Clock.Stamp(g.From.Time), Until: v.Clock.Stamp(g.To.Time), Text: v.Clock.LocalTimes(g.Text)})
	}
	return view, nil
}

// query returns the API's parameters for the chosen days, of which the last is included.
func (p *timelinePage) query(zone *time.Location) (query url.Values, isValid bool) {
	query = url.Values{}
	for _, end := range []struct {
		parameter, day string
		daysLater      int
	}{{"dateFrom", p.From, 0}, {"dateTo", p.Until, 1}} {
		if end.day == "" {
			continue
		}
		day, err := time.ParseInLocation(time.DateOnly, end.day, zone)
		if err != nil {
			return nil, false
		}
		query.Set(end.parameter, string(platform.AppendTime(nil, day.AddDate(0, 0, end.daysLater))))
	}
	return query, true
}

// explain shows an error on the page if the user can correct it or must wait for an upgrade, and returns any other.
func (p *timelinePage) explain(err error) error {
	refusal := web.AsError(err)
	switch refusal.Status {
	case http.StatusBadRequest:
		p.Problem = "The first day must not be after the last day, or in the future."
	case http.StatusConflict:
		p.Problem = refusal.Message
	default:
		return err
	}
	return nil
}
