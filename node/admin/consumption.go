package admin

import (
	"cmp"
	"fmt"
	"mime"
	"net/http"
	"strings"
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/node/api/access"
	"dormouse/node/service/consumption"
)

// consumptionRoutes serves the routes of consumption.
type consumptionRoutes struct {
	*site
	of func(tenant string) *consumption.Service
}

// ConsumptionRoutes returns the API routes that report and export the consumption of meters. Its argument looks up the
// service of a tenant.
func ConsumptionRoutes(of func(tenant string) *consumption.Service) RouteSet {
	return RouteSet{func(s *site) []route { return consumptionRoutes{s, of}.routes() }}
}

func (c consumptionRoutes) routes() []route {
	const needs = access.InventoryRead | access.DataRead
	return inArea("lwm2m", []route{
		{id: "getConsumption", method: "GET", path: consumption.Path, serve: need(needs, c.get), scope: filtered, selects: byQ,
			required: "series unit kind dateFrom dateTo",
			summary: fmt.Sprintf("Compute the consumption per day or month of at most %d devices, for each device or "+
				"summed by group", consumption.MaxDevices),
			query: "q timeZone", parameters: consumptionParameters, answer: consumptionSchema},
		{id: "exportConsumption", method: "GET", path: consumption.ExportPath,
			required: "series unit kind dateFrom dateTo",
			serve:    needRaw(needs, http.HandlerFunc(c.export)), scope: filtered, selects: byQ,
			summary: "Stream the consumption as CSV or Excel, with the devices' attributes. " +
				"If the export fails midway, the connection is aborted",
			query: "q timeZone format", parameters: consumptionParameters, text: mediaCSV + " " + mediaExcel, limit: fileTransfer},
		{id: "listConsumptionSeries", method: "GET", path: consumption.SeriesPath, serve: need(needs, c.propose), scope: filtered, selects: byQ,
			summary: "Propose the series, unit, kind and interval of a consumption query from the stored measurements",
			query:   "q", parameters: []parameter{meterParameter}, answer: proposalsSchema},
	})
}

var meterParameter = parameter{
	name: "source", schema: tree{"type": "string"}, description: "The ID of one device, to which the query is then limited.",
}

var consumptionParameters = []parameter{
	meterParameter,
	{name: "series", schema: tree{"type": "string"},
		description: "The series, in the form fragment.series. This parameter, unit, kind, dateFrom and dateTo are required."},
	{name: "unit", schema: tree{"type": "string"},
		description: "The unit of the readings, or none. Readings in another unit are skipped and flagged."},
	{name: "kind", schema: tree{"type": "string", "enum": []string{"interval", "total"}},
		description: "interval if each reading is the consumption since the previous one, or total if it is a running total."},
	{name: "interval", schema: tree{"type": "string"},
		description: "Required for kind=interval: the time between two readings. It must divide an hour, such as 30m, or be 1d."},
	{name: "tolerance", schema: tree{"type": "string"},
		description: "For kind=total: a reading counts for the boundary of a period if it lies less than this before it. " +
			"By default, it must lie within the meter's own interval, and within 24h."},
	{name: "rollover", schema: tree{"type": "number"},
		description: "For kind=total: the total at which the meter continues from 0."},
	{name: "dateFrom", schema: tree{"type": "string"},
		description: "The start of the first period, as a month, a date or a timestamp."},
	{name: "dateTo", schema: tree{"type": "string"},
		description: "The end of the last period, which is the start of the first day after the range."},
	{name: "period", schema: tree{"type": "string", "enum": []string{"day", "month"}, "default": "month"},
		description: "The length of a period in the calendar of timeZone. A period excludes its start and includes its end."},
	{name: "by", schema: tree{"type": "string", "enum": []string{"device", "group"}, "default": "device"},
		description: "Whether each device or each group gets rows."},
	{name: "parent", schema: tree{"type": "string"},
		description: "For by=group: the ID of the group whose subgroups get rows. By default, the topmost groups get rows."},
	{name: "sumPeriods", schema: tree{"type": "boolean"},
		description: "Give each device or group one row for the whole range, instead of one row for each period."},
	{name: "withTotals", schema: tree{"type": "boolean", "default": true},
		description: "For an export with by=group: end the file with the rows that belong to no group, such as (total)."},
	{name: "withReadings", schema: tree{"type": "boolean"},
		description: "For kind=total and by=device: add each meter's first and last reading. sumPeriods then defaults to " +
			"true, and period to day unless the range consists of whole months."},
}

var (
	numberOrNullSchema = schemaFromJSON("", `{"type": ["number", "null"]}`)
	deviceRowSchema    = schemaOf[consumption.DeviceRow]("DeviceConsumption", notes{
		"period":       "A month such as 2026-10, a day such as 2026-10-25, or with sumPeriods the first and last period, separated by a slash.",
		"value":        "The consumption, with at most six decimals. It is null if the row has the flag missing.",
		"unallocated":  "The increase of a running total across a gap that ends in this period. It is not part of value.",
		"readings":     "The number of readings that were used.",
		"expected":     "The number of intervals that have ended in the period. It is null for kind=total.",
		"flags":        "Every flag except rollover, discarded, installed and replaced makes the value incomplete.",
		"endpoint":     "With withReadings: the endpoint name, which distinguishes a meter from its replacement.",
		"firstReading": "With withReadings: the total from which the row counts, which is the lastReading of the preceding range.",
		"lastReading": "With withReadings: the last total up to the end of the row. Without the flags reset, rollover and " +
			"missing, it equals firstReading + value + unallocated.",
	}).member("value", numberOrNullSchema).member("unallocated", numberSchema).
		member("firstReading", numberSchema).member("lastReading", numberSchema).
		member("expected", schemaFromJSON("", `{"type": ["integer", "null"]}`)).
		enum("flags", strings.Join(metering.FlagNames[:], " "))
	consumptionSumNotes = notes{
		"value":      "The sum of the devices' values, including incomplete ones. It is null if no device has a value.",
		"complete":   "The number of devices whose value is complete.",
		"incomplete": "The number of devices whose value has a flag other than rollover, discarded, installed and replaced.",
		"missing":    "The number of devices without a value.",
	}
	groupRowSchema = schemaOf[consumption.GroupRow]("GroupConsumption", consumptionSumNotes).
			member("value", numberOrNullSchema).member("unallocated", numberSchema)
	consumptionTotalSchema = schemaOf[consumption.Total]("TotalConsumption", consumptionSumNotes).
				member("value", numberOrNullSchema).member("unallocated", numberSchema)
	consumptionSchema = schemaOf[consumption.Result[any]]("Consumption", notes{
		"rows":   "The rows of the devices or, with by=group, of the groups, sorted by name and then by period.",
		"totals": "The sum for each period, in which each device counts once.",
		"range":  "With sumPeriods: the sum for the whole range. It includes what running totals have counted across gaps inside the range.",
	}).member("totals", consumptionTotalSchema).member("range", consumptionTotalSchema).member("rows", &schema{
		tree:  tree{"anyOf": []any{deviceRowSchema.reference(), groupRowSchema.reference()}},
		parts: []*schema{deviceRowSchema, groupRowSchema},
	})
	proposalsSchema = schemaOf[consumption.Proposals]("ConsumptionSeries", notes{
		"devices":         "The number of devices that match the search filter.",
		"sampled":         fmt.Sprintf("The number of those devices that were examined, which is at most %d.", consumption.SampledDevices),
		"series":          "One entry for each series and unit. Volumes and energies come first.",
		"series.kind":     "A guess from the newest readings of the sampled devices. It is absent if they do not show the kind, or disagree.",
		"series.doubt":    "A sentence that says why kind is absent.",
		"series.interval": "The usual time between two readings, if it is a valid interval.",
		"series.devices":  "The number of examined devices that have the series.",
	}).enum("series.kind", "interval total")
)

// readConsumptionRequest returns the service as the caller may use it, and the result of parsing the query parameters p.
func readConsumptionRequest[T any](
	c consumptionRoutes, r *http.Request, p *parameters, parse func(get func(name string) string) (T, error),
) (*consumption.Service, T, error) {
	parsed, err := parse(p.text)
	service, denied := narrowed(r, c.of)
	return service, parsed, cmp.Or(denied, p.err, err)
}

func (c consumptionRoutes) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	service, query, err := readConsumptionRequest(c, r, parseQuery(r.URL.RawQuery), consumption.ParseQuery)
	if err != nil {
		return answer{}, err
	}
	if query.ByGroup {
		result, err := service.ByGroup(r.Context(), query)
		return jsonAnswer(mediaSeries, result, err)
	}
	result, err := service.ByDevice(r.Context(), query)
	return jsonAnswer(mediaSeries, result, err)
}

func (c consumptionRoutes) propose(_ http.ResponseWriter, r *http.Request) (answer, error) {
	service, devices, err := readConsumptionRequest(c, r, parseQuery(r.URL.RawQuery), consumption.ParseDevices)
	if err != nil {
		return answer{}, err
	}
	proposals, err := service.Propose(r.Context(), devices)
	return jsonAnswer(mediaSeries, proposals, err)
}

// export streams the file. An error before the first byte gets an ordinary error response.
func (c consumptionRoutes) export(w http.ResponseWriter, r *http.Request) {
	p := parseQuery(r.URL.RawQuery)
	format := consumption.CSV
	media := mediaCSV + "; charset=utf-8"
	if p.format(r) == mediaExcel {
		format = consumption.Excel
		media = mediaExcel
	}
	service, query, err := readConsumptionRequest(c, r, p, consumption.ParseQuery)
	query.RedactsURLs = !seesURLCredentials(callerOf(r))
	file := &downloadStream{w: w, control: http.NewResponseController(w), media: media, name: query.FileName(format)}
	c.sendDownload(w, r, "lwm2m", "a consumption export failed", file, err, func() error { return service.Export(r.Context(), file, query, format) })
}

// downloadStream writes a file to the response of a route with the limit fileTransfer, which limits the duration of
// each write. The time between two writes is not limited, because computing the next rows may take minutes.
type downloadStream struct {
	w           http.ResponseWriter
	control     *http.ResponseController
	media, name string
	begun       bool
}

func (d *downloadStream) begin() {
	d.begun = true
	d.w.Header().Set("Content-Type", d.media)
	if d.name != "" {
		d.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": d.name}))
	}
}

func (d *downloadStream) Write(b []byte) (int, error) {
	if !d.begun {
		d.begin()
	}
	defer d.clearDeadline()
	n, err := d.w.Write(b)
	if err == nil {
		_ = d.control.Flush() // the next write reports a broken connection, and a buffer in memory needs no flush
	}
	return n, err
}

// clearDeadline ignores its error, because a ResponseWriter without deadlines has none to clear.
func (d *downloadStream) clearDeadline() { _ = d.control.SetWriteDeadline(time.Time{}) }

// sendDownload waits for a slot and calls write to stream a file, unless err rejects the request or the request is a HEAD.
// An error is sent to the client if the file has not begun. Otherwise it is logged with the message failure.
func (s *site) sendDownload(w http.ResponseWriter, r *http.Request, area, failure string, file *downloadStream, err error, write func() error) {
	if err == nil && r.Method != http.MethodHead {
		err = moveToPool(s.Exports, w, r)
	}
	file.clearDeadline()
	if err == nil && r.Method == http.MethodHead {
		file.begin()
	} else if err == nil {
		err = write()
	}
	switch {
	case err == nil:
	case !file.begun:
		s.refuse(w, r, area, err)
	default:
		s.Logger.Warn(failure, "by", callerOf(r).Actor(), "error", err)
		panic(http.ErrAbortHandler) // status 200 was already sent, so only an aborted body can signal the failure
	}
}
