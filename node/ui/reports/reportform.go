package reports

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

var devicesInput = web.Input{Name: "q", Label: "Devices", Type: "selection", Hint: deviceview.FilterField.Hint}

// queryInputs holds, by the type of report, the fields for the common parameters of its query. The name of each
// field is that of its parameter. All other parameters share the field "more".
var queryInputs = map[string][]web.Input{
	mail.TypeConsumption: {
		devicesInput,
		{Name: "series", Label: "Series", Type: "series", Within: "q", Required: true, Hint: "The fragment and the series, such as W.use."},
		{Name: "unit", Label: "Unit", Required: true, Hint: "Readings in another unit are skipped and flagged."},
		{Name: "kind", Label: "Each reading is", Type: "select", Options: []web.InputOption{
			{Value: "total", Label: "A running total"}, {Value: "interval", Label: "The consumption of one interval"},
		}},
		{Name: "interval", Label: "Length of the interval", Hint: "Only for readings of intervals, such as 30m or 1d."},
		{Name: "by", Label: "Rows", Type: "select", Options: []web.InputOption{
			{Value: "", Label: "For each device"}, {Value: "group", Label: "For each group"},
		}},
		{Name: "withReadings", Label: "First and last readings", Type: "select", Options: []web.InputOption{
			{Value: "", Label: "Leave them out"}, {Value: "true", Label: "Include them, in one row for each meter"},
		}, Hint: "Only for running totals."},
	},
	mail.TypeAlarms: {
		devicesInput,
		{Name: "severity", Label: "Severities", Hint: "For example, CRITICAL,MAJOR. Leave it empty for all severities."},
	},
}

var moreHints = map[string]string{
	mail.TypeConsumption: "For example, period=day&rollover=100000.",
	mail.TypeAlarms:      "For example, type=c8y_Leak&status=ACTIVE.",
}

// splitQuery distributes the parameters of a query over the fields of the form. It drops the parameters that a
// report supplies itself, so that another page can pass its whole query string.
func splitQuery(reportType, query string) []web.Input {
	values, _ := url.ParseQuery(query) // keeps the parameters that are valid
	for _, name := range []string{"dateFrom", "dateTo", "timeZone", "format"} {
		values.Del(name)
	}
	if reportType == mail.TypeAlarms && values.Get("group") != "" {
		values.Set("q", strings.TrimSpace(web.GroupFilter(values.Get("group"))+" "+values.Get("q")))
		values.Del("group")
	}
	inputs := slices.Clone(queryInputs[reportType])
	for i := range inputs {
		inputs[i].Value = strings.Join(values[inputs[i].Name], ",")
		values.Del(inputs[i].Name)
		if inputs[i].Name == "q" && cmp.Or(values.Get("source"), values.Get("group"), values.Get("parent")) != "" {
			inputs[i].Hint = "The field “Further parameters” already limits this report to a device or a group. A selection here narrows it further."
		}
	}
	var more []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		for _, value := range slices.DeleteFunc(values[name], func(value string) bool { return value == "" }) {
			more = append(more, mail.EscapeValue(name)+"="+mail.EscapeValue(value))
		}
	}
	return append(inputs, web.Input{
		Name: "more", Label: "Further parameters", Field: "query",
		Value: strings.Join(more, "&"), Hint: moreHints[reportType],
	})
}

// joinQuery builds the query of a report from the posted fields. It reverses splitQuery.
func joinQuery(reportType string, posted func(name string) string) string {
	var pairs []string
	for _, in := range queryInputs[reportType] {
		if value := posted(in.Name); value != "" {
			pairs = append(pairs, in.Name+"="+mail.EscapeValue(value))
		}
	}
	return strings.Trim(strings.Join(append(pairs, posted("more")), "&"), "&")
}

// definitionInputs returns the fields of the form that edits d.
func definitionInputs(v *web.Visit, d *mail.ReportDefinition) []web.Input {
	inputs := splitQuery(d.Type, d.Query)
	if i := slices.IndexFunc(inputs, func(in web.Input) bool { return in.Name == "q" }); i >= 0 {
		inputs[i].Value = fleetview.NameGroups(v, inputs[i].Value)
		inputs = slices.Insert(inputs, i+1, fleetview.IncludeUnknownField(d.IncludeUnknown))
	}
	return append(inputs, web.HiddenInput("type", d.Type),
		web.Input{Name: "every", Label: "One email for", Type: "select", Value: d.Every, Options: []web.InputOption{
			{Value: mail.ReportMonth, Label: "Each month"}, {Value: mail.ReportDay, Label: "Each day"},
		}},
		web.Input{Name: "after", Label: "Delay after the period", Value: d.After,
			Hint: "Leave time for late uploads, such as 30h for meters that report once a day."},
		web.Input{Name: "timeZone", Label: "Time zone", Value: d.TimeZone,
			Hint: "Days and months begin at midnight in this zone, such as Europe/Berlin."},
		web.Input{Name: "format", Label: "File", Type: "select", Value: d.Format, Options: []web.InputOption{
			{Value: mail.Excel, Label: "Excel"}, {Value: mail.CSV, Label: "CSV"},
		}},
		web.Input{Name: "to", Label: "Recipients", Value: strings.Join(d.To, ", "), Required: true,
			Hint: "Up to 20 email addresses, separated by commas."},
	)
}

type newReportPage struct {
	Title     string
	LacksMail bool
	Save      *web.ChangeForm
}

// showNewReport shows the form for a new report. The URL's parameters type, query and timeZone fill it in.
func showNewReport(v *web.Visit) (web.View, error) {
	if err := v.User.Must(access.TenantAdmin); err != nil {
		return web.View{}, err
	}
	wanted := v.URL.Query()
	d := mail.ReportDefinition{Type: mail.TypeConsumption, Query: wanted.Get("query"), After: "1h", TimeZone: wanted.Get("timeZone")}
	p := newReportPage{Title: "Add a consumption report", LacksMail: v.Site.LacksMail}
	if cmp.Or(v.PostForm.Get("type"), wanted.Get("type")) == mail.TypeAlarms {
		d.Type = mail.TypeAlarms
		p.Title = "Add an alarm report"
	}
	if zone := v.Clock.Zone; d.TimeZone == "" && zone != nil && strings.Contains(zone.String(), "/") {
		d.TimeZone = zone.String()
	}
	d.TimeZone = cmp.Or(d.TimeZone, "UTC")
	inputs := definitionInputs(v, &d)
	name := web.Input{Name: "name", Label: "Name", Required: true,
		Hint: "Letters, digits, dots, hyphens and underscores. It appears in the subject and in the file's name."}
	p.Save = web.NewChangeForm(v, "save", "Add and send the latest period", "main", slices.Insert(inputs, 0, name)...)
	return web.View{Template: "new-report", Title: p.Title, Section: "reports", Data: p}, nil
}

// postedQuery returns the query in the posted form. An alarm report for one group gets the parameter group, because its
// parameter q needs format level 9, and must have a condition.
func postedQuery(v *web.Visit) string {
	reportType, filter := v.FormText("type"), v.FormText("q")
	if reportType != mail.TypeAlarms {
		return joinQuery(reportType, v.FormText)
	}
	rest := joinQuery(reportType, func(name string) string {
		if name == "q" {
			return ""
		}
		return v.FormText(name)
	})
	parsed, _ := search.Parse(filter) // the API reports an invalid filter
	id, isGroup := strings.CutPrefix(web.GroupsFor(v, parsed).WithIDs(filter), web.GroupFilter(""))
	_, err := ids.ParseObject(id)
	switch {
	case filter == platform.AllDevices:
		return rest
	case isGroup && err == nil:
		return strings.TrimSuffix("group="+id+"&"+rest, "&")
	}
	return joinQuery(reportType, v.FormText)
}

// postedDefinition returns the API request for the fields of definitionInputs.
func postedDefinition(v *web.Visit) (mail.ReportChange, error) {
	posted := v.FormText
	isSeparator := func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) }
	change := mail.ReportChange{
		Type: new(posted("type")), Query: new(postedQuery(v)), Every: new(posted("every")),
		After: new(posted("after")), TimeZone: new(posted("timeZone")), Format: new(posted("format")),
		To: strings.FieldsFunc(posted("to"), isSeparator), IncludeUnknown: new(fleetview.IncludesUnknown(v)),
	}
	if len(change.To) == 0 { // an empty list would keep the stored recipients
		return change, web.InvalidField("to", "Enter at least one email address.")
	}
	return change, web.CheckSeries(v, "series", posted("q"))
}

func addReport(v *web.Visit) (web.APIChange, error) {
	body, err := postedDefinition(v)
	if err != nil {
		return web.APIChange{}, err
	}
	body.Name = v.FormText("name")
	return web.APIChange{Method: http.MethodPost, Path: mail.ReportsPath, Body: body, Next: pageOf(v.FormText("name"))}, nil
}

func changeReport(v *web.Visit) (web.APIChange, error) {
	body, err := postedDefinition(v)
	isEdited := func(in web.Input) bool { return web.IsEdited(v, in.Name) }
	if !slices.ContainsFunc(splitQuery(v.FormText("type"), ""), isEdited) {
		body.Query = nil // the stored query keeps its spelling
	}
	return web.APIChange{Method: http.MethodPut, Path: apiPath(v), Body: body}, err
}
