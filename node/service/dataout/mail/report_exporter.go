package mail

import (
	"context"
	"errors"
	"io"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

// ReportExport selects the content of one email.
type ReportExport struct {
	Tenant   string // as in the API
	Query    string
	Devices  search.Search // takes the place of the filter in Query, and may include its other parameters that select devices
	Every    string
	From, To time.Time // the start of the period and of the next period
	Zone     *time.Location
	Format   string
	MayWait  bool // the ReportExporter may return ErrAwaited
}

// ErrAwaited is returned by a ReportExporter if data of the period is still expected to arrive.
var ErrAwaited = errors.New("data of the period has not arrived yet")

// parameters returns the query together with the parameters that the links of all exporters need.
func (e ReportExport) parameters() url.Values {
	values, _ := url.ParseQuery(e.Query) // record.check has validated the query
	values.Set("dateFrom", e.From.Format(time.DateOnly))
	values.Set("timeZone", e.Zone.String())
	values.Set("format", e.Format)
	return values
}

// ReportExporter produces the files of one type of report. Its errors should be of the kinds that api.Judge can
// explain, because users read them.
type ReportExporter interface {
	// Check validates the query of a report that is being saved.
	Check(ctx context.Context, tenant, query, every string) error
	// Write writes the file. It must give up when w returns an error. The summary is empty, or consists of whole lines
	// for the text of the email.
	Write(ctx context.Context, w io.Writer, e ReportExport) (summary string, err error)
	// Link returns the path and the query string at which a person can download the file.
	Link(e ReportExport) string
}

// ConsumptionExporter is the ReportExporter for reports of TypeConsumption.
type ConsumptionExporter struct {
	CheckQuery func(query, every string) error
	// CheckDevice and CheckGroup return api.ErrNotFound if the tenant has no object with the ID.
	CheckDevice, CheckGroup func(ctx context.Context, tenant string, id ids.Object) error

	WriteFile func(ctx context.Context, w io.Writer, e ReportExport) (summary string, err error)
	Path      string // at which a person can download the export
}

// Check implements ReportExporter.
func (x ConsumptionExporter) Check(ctx context.Context, tenant, query, every string) error {
	err := x.CheckQuery(query, every)
	values, _ := url.ParseQuery(query) // CheckQuery has validated the query, including the syntax of its IDs
	if id, _ := ids.ParseObject(strings.TrimSpace(values.Get("source"))); err == nil && id != 0 {
		err = x.CheckDevice(ctx, tenant, id)
	}
	if id, _ := ids.ParseObject(strings.TrimSpace(values.Get("parent"))); err == nil && id != 0 {
		err = x.CheckGroup(ctx, tenant, id)
	}
	return err
}

// Write implements ReportExporter.
func (x ConsumptionExporter) Write(ctx context.Context, w io.Writer, e ReportExport) (summary string, err error) {
	return x.WriteFile(ctx, w, e)
}

// Link implements ReportExporter.
func (x ConsumptionExporter) Link(e ReportExport) string {
	values := e.parameters()
	values.Set("dateTo", e.To.Format(time.DateOnly))
	if values.Get("period") == "" {
		values.Set("period", e.Every)
	}
	return x.Path + "?" + values.Encode()
}
