package devices

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/core/table"
	"dormouse/node/service/traffic"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// trafficRow is a row of both tables of traffic.
type trafficRow struct {
	Title, Address string
	Cells          []string
}

func formatCounter(c traffic.Counter, t *platform.Traffic) string {
	if c.IsBytes {
		return human.Bytes(c.Of(t))
	}
	return words.Number(c.Of(t))
}

// deviceTrafficPage shows the counters of one device.
type deviceTrafficPage struct {
	Top       *deviceview.Header
	Rows      []trafficRow
	RoundTrip string
}

func showDeviceTraffic(v *web.Visit, top *deviceview.Header) (web.View, error) {
	rhythm := platform.Rhythm{Connection: new(platform.Connection)}
	err := v.Get(platform.DeviceAddress(top.Device.ID, "rhythm"), nil, &rhythm)
	p := deviceTrafficPage{Top: top}
	if t := rhythm.Connection.Traffic; t != nil {
		for _, c := range traffic.Counters {
			p.Rows = append(p.Rows, trafficRow{Title: c.Title, Cells: []string{formatCounter(c, &t.ThisMonth), formatCounter(c, &t.LastMonth)}})
		}
	}
	if millis := rhythm.Connection.RoundTripMillis; millis != 0 {
		p.RoundTrip = human.Duration(time.Duration(millis) * time.Millisecond)
	}
	return web.View{Template: "device-traffic", Title: "Traffic, " + top.Device.Name, Section: "devices", Data: p}, err
}

// rankingPage ranks the devices of a filter by one counter.
type rankingPage struct {
	Filter            fleetview.FilterField
	File              string
	Sentence, Problem string
	Counters, Months  []web.Choice
	Heads             []string
	Rows              []trafficRow
}

// trafficQuery returns the API's parameters for the filter and the month in the page's URL.
func trafficQuery(v *web.Visit) url.Values {
	query := url.Values{"month": {cmp.Or(v.URL.Query().Get("month"), "this")}}
	if filter := v.URL.Query().Get("q"); filter != "" {
		query.Set("q", filter)
	}
	return query
}

func showRanking(v *web.Visit) (web.View, error) {
	query := trafficQuery(v)
	parsed, _ := search.Parse(query.Get("q")) // the API rejects a filter that is too long
	p := &rankingPage{
		Filter: fleetview.LoadFilterField(v, query.Get("q"), parsed), File: web.Root + "traffic.csv?" + query.Encode(),
		Months: web.NewChoices(query["month"], "this", "This month", "last", "Last month"),
	}
	by := traffic.Counters[max(slices.Index(traffic.CounterNames(), v.URL.Query().Get("by")), 0)]
	columns := []traffic.Counter{by} // a phone shows only the first column
	for _, c := range traffic.Counters {
		p.Counters = append(p.Counters, web.Choice{Value: c.Name, Name: c.Title, Chosen: c.Name == by.Name})
		if c.Name != by.Name && slices.Contains([]string{"bytes", "datagrams", "handshakes", "registers", "retransmissions"}, c.Name) {
			columns = append(columns, c)
		}
	}
	query.Set("by", by.Name)
	query.Set("pageSize", "50")
	var ranking traffic.Ranking
	err := v.Get(platform.TrafficPath, query, &ranking)
	if err == nil {
		p.fill(v, &ranking, columns)
	} else if refusal := web.AsError(err); refusal.Status != http.StatusForbidden && refusal.Status != http.StatusUnauthorized {
		p.Problem = refusal.Message
		err = nil
	}
	return web.View{Template: "traffic", Title: "Traffic", Section: "devices", Data: p}, err
}

func (p *rankingPage) fill(v *web.Visit, ranking *traffic.Ranking, columns []traffic.Counter) {
	p.Sentence = "The highest counts among " + words.Count(ranking.Count, "device") + " in the month " + ranking.Month + " (UTC)."
	for _, c := range columns {
		p.Heads = append(p.Heads, c.Title)
	}
	var listed []string
	for _, d := range ranking.Devices {
		listed = append(listed, d.ID)
	}
	devices, _ := deviceview.LoadDevices(v, listed) // a device that cannot be read is not marked as replaced
	for _, d := range ranking.Devices {
		row := trafficRow{Title: devices[d.ID].Label(d.Name), Address: web.Root + "devices/" + d.ID + "/traffic"}
		for _, c := range columns {
			row.Cells = append(row.Cells, formatCounter(c, &d.Traffic))
		}
		p.Rows = append(p.Rows, row)
	}
}

// sendTrafficCSV streams the counters of all devices that match the filter. After an error in the middle it aborts the
// connection, so that the browser does not save an incomplete file.
func sendTrafficCSV(v *web.Visit, w http.ResponseWriter) error {
	file := traffic.File{Open: func() table.Writer {
		w.Header().Set("Content-Type", "text/csv; charset=utf-8")
		w.Header().Set("Content-Disposition", `attachment; filename="traffic.csv"`)
		return table.Download(w)
	}}
	err := traffic.EachPage(v.Get, trafficQuery(v), func(page []traffic.Device) error {
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(csvWriteTimeout)) // not every writer supports it
		return file.Write(page)
	})
	if err == nil {
		err = file.Close()
	}
	if err != nil && file.IsOpen() {
		v.Site.Logger.Warn("the CSV export of the traffic was interrupted", "err", err)
		panic(http.ErrAbortHandler)
	}
	return err
}
