package admin

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/table"
	"dormouse/node/service/telemetry/fleetseries"
)

// fleetSeries looks up a tenant's service for charting one measurement series across many devices. The
// methods of this function type are the HTTP handlers of the chart routes.
type fleetSeries func(tenant string) *fleetseries.Service

// FleetSeriesRoutes returns the API routes that chart one measurement series across many devices. Its
// argument looks up the chart service of a tenant.
func FleetSeriesRoutes(of func(tenant string) *fleetseries.Service) RouteSet {
	return RouteSet{fleetSeries(of).routes}
}

func (f fleetSeries) routes(*site) []route {
	const needs = access.InventoryRead | access.DataRead
	return inArea("lwm2m", []route{
		{id: "listSeriesOfDevices", method: "GET", path: fleetseries.SeriesPath, serve: need(needs, f.listSeries), scope: filtered, selects: byQ,
			summary: "List the measurement series of the devices that match a search filter, most common first", query: "q", answer: seriesListSchema},
		{id: "chartDevices", method: "GET", path: fleetseries.ChartPath, serve: need(needs, f.chart), scope: filtered, selects: byQ,
			required: "series dateFrom dateTo",
			summary: fmt.Sprintf("Chart one series across at most %d devices: minimum, mean, maximum, "+
				"individual lines and outliers. Also available as CSV or Excel", fleetseries.MaxDevices),
			query: "q dateFrom dateTo aggregationInterval timeZone format", parameters: chartParameters,
			answer: chartSchema, text: mediaCSV + " " + mediaExcel, tables: true},
	})
}

var chartParameters = []parameter{
	{name: "series", schema: tree{"type": "string"}, description: "The series to chart, in the form fragment.series. This parameter, dateFrom and dateTo are required."},
	{name: "withInstances", schema: tree{"type": "boolean"}, description: "Also include the series of additional instances, such as T_1 and T_2 for T. " +
		"Series are matched by name only, so PM also includes PM_10."},
	{name: "unit", schema: tree{"type": "string"}, description: "Include only values with this unit. Specify none for values without a " +
		"unit. The default is the unit that most sensors have."},
	{name: "hold", schema: tree{"type": "boolean", "default": true},
		description: "If a sensor has no value in a time bucket, use its previous value. A value is carried " +
			"forward for twice the interval that preceded it, but for at least two hours."},
}

var (
	gapNotes = notes{
		"counting": "The number of shards whose devices are still being loaded. These devices are not included, so try again shortly.",
		"missing":  "Shards for which no node responded. Their devices are not included.",
	}
	seriesListSchema = schemaOf[fleetseries.SeriesList]("SeriesOfDevices", notes{
		"devices":   "The number of devices that match the search filter.",
		"truncated": fmt.Sprintf("True if the list is incomplete because there are more than %d series, or a series name is longer than %d bytes.", fleetseries.MaxSeries, fleetseries.MaxNameBytes),
		"counting":  gapNotes["counting"], "missing": gapNotes["missing"],
	})
	numberSchema = schemaFromJSON("", `{"type": "number"}`)
	chartSchema  = schemaOf[fleetseries.Chart]("ChartOfDevices", notes{
		"":                    "A chart of one series across many devices. In this schema, a sensor means one series of one device.",
		"devices":             "The number of devices that match the search filter.",
		"contributingDevices": "The number of matching devices that contribute to at least one row.",
		"otherUnits":          "The sensors that are not included because they have a different unit.",
		"comparedSensors":     "The number of sensors that were checked for outliers. If it is 0, an empty list of outliers is not meaningful.",
		"rows": "The time buckets to which at least one sensor contributes. A bucket covers " +
			"the period from time (inclusive) to until (exclusive).",
		"rows.mean": "The mean of the sensors' means: each sensor counts once, however many values it has.",
		"rows.held": "The number of sensors whose value is carried forward from an earlier bucket.",
		"lines":     fmt.Sprintf("One line for each sensor if there are at most %d sensors, and otherwise lines for the %d most extreme outliers.", fleetseries.MaxLines, fleetseries.MaxOutlierLines),
		"outliers": fmt.Sprintf("The %d most extreme outliers. Each entry has the sensor's mean and the "+
			"median of all sensors for the period of its largest deviation.", fleetseries.MaxOutliers),
		"counting": gapNotes["counting"], "missing": gapNotes["missing"],
	}).member("rows.min", numberSchema).member("rows.max", numberSchema).member("lines.points.min", numberSchema).
		member("lines.points.max", numberSchema).member("lowest.value", numberSchema).member("highest.value", numberSchema)
)

func (f fleetSeries) listSeries(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	search := q.search()
	if q.err != nil {
		return answer{}, q.err
	}
	service, err := narrowed(r, f)
	if err != nil {
		return answer{}, err
	}
	list, err := service.Series(r.Context(), search)
	return jsonAnswer(mediaSeries, list, err)
}

func (f fleetSeries) chart(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	query := q.chartQuery()
	form := q.format(r)
	if q.err != nil {
		return answer{}, q.err
	}
	service, err := narrowed(r, f)
	if err != nil {
		return answer{}, err
	}
	chart, err := service.Chart(r.Context(), query)
	if err != nil || form != mediaCSV && form != mediaExcel {
		return jsonAnswer(mediaSeries, chart, err)
	}
	if !chart.Gaps.None() { // a table cannot indicate that devices are missing
		return answer{}, api.Refuse(api.ErrBusy, "The table cannot be exported because the data of some devices is temporarily unavailable. Try again.")
	}
	return chartTable(r, form, &chart, query.Zone)
}

// chartQuery parses the query parameters of a chart across devices. The parameters series, dateFrom and
// dateTo are required.
func (p *parameters) chartQuery() fleetseries.Query {
	zone := cmp.Or(p.zone(), time.UTC)
	query := fleetseries.Query{
		Search: p.search(), Series: p.text("series"), WithInstances: p.bool("withInstances"), Unit: p.text("unit"),
		From: p.time("dateFrom"), To: p.time("dateTo"), Zone: zone, NoHold: p.text("hold") != "" && !p.bool("hold"),
	}
	if query.Series == "" || query.From.IsZero() || query.To.IsZero() {
		p.fault("the parameters \"series\", \"dateFrom\" and \"dateTo\" are required")
	} else if !strings.Contains(query.Series, ".") {
		p.fault("series=%.64s is not valid: it must have the form fragment.series, such as c8y_Temperature.T", query.Series)
	}
	if text := p.text("aggregationInterval"); text != "" {
		var err error
		if query.Interval, err = series.ParseInterval(text); err != nil {
			p.reject("aggregationInterval", "%v", err)
		}
	}
	return query
}

// chartTable returns a response that contains the chart's data as a CSV or Excel file. The argument form is
// the file's media type.
func chartTable(r *http.Request, form string, c *fleetseries.Chart, zone *time.Location) (answer, error) {
	var body bytes.Buffer
	var err error
	t := newTableWriter(r, form, &body)
	for _, row := range chartRows(c, zone) {
		writeErr := t.Row(row...)
		err = cmp.Or(err, writeErr)
	}
	err = errors.Join(err, t.Close())
	return tableAnswer(form, body.Bytes()), err
}

// chartRows converts a chart of a measurement series into table rows for export. The first column gives the
// kind of each row. After the header, the table has:
//
//   - one row per time interval, aggregated over all sensors;
//   - one row per time interval for each sensor that is drawn as its own line;
//   - one row for each other unit of measurement, whose sensors the chart leaves out.
func chartRows(c *fleetseries.Chart, zone *time.Location) [][]table.Cell {
	header := textCells(strings.Fields("kind time until source device_name fragment.series unit min mean max values sensors held")...)
	rows := [][]table.Cell{header}
	empty := table.Text("")
	count := func(n int) table.Cell { return table.Number(strconv.Itoa(n)) }
	at := func(t time.Time) table.Cell { return table.Text(t.In(zone).Format("2006-01-02T15:04:05.000Z07:00")) }
	add := func(kind string, s fleetseries.Sensor, r fleetseries.Row) {
		mean, _ := series.Double(r.Mean) // a mean is finite
		rows = append(rows, []table.Cell{
			table.Text(kind), at(r.Time), at(r.Until), table.Text(s.Source), table.Text(s.Name), table.Text(s.Series), table.Text(c.Unit),
			table.Number(r.Min.String()), table.Number(mean.String()), table.Number(r.Max.String()), count(int(r.Values)), count(r.Sensors), count(r.Held),
		})
	}
	for _, row := range c.Rows {
		add("all", fleetseries.Sensor{Series: c.Series}, row)
	}
	kind := "sensor"
	if c.OutlierCount > 0 {
		kind = "outlier"
	}
	for _, line := range c.Lines {
		for _, p := range line.Points {
			add(kind, line.Sensor, fleetseries.Row{Point: p, Sensors: 1})
		}
	}
	for _, other := range c.OtherUnits {
		rows = append(rows, []table.Cell{
			table.Text("left out"), empty, empty, empty, empty, table.Text(c.Series), table.Text(other.Unit), empty, empty, empty, empty, count(other.Sensors), empty,
		})
	}
	return rows
}
