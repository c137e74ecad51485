package admin

import (
	"bytes"
	"errors"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// The media types, besides application/json, in which the API can return a list. Excel files are known under
// several media types; a client that requests any of them receives mediaExcel, which Excel and LibreOffice
// can open.
const (
	mediaCSV    = "text/csv"
	mediaExcel  = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
	mediaStream = "application/json-stream" // the same JSON under a different media type
)

// acceptedForm returns the alternative media type, such as CSV or Excel, that the request's Accept
// header lists before JSON. It returns "" if the response should be ordinary JSON.
func acceptedForm(r *http.Request) string {
	for _, accepted := range strings.Split(strings.Join(r.Header.Values("Accept"), ","), ",") {
		media, params, err := mime.ParseMediaType(accepted)
		weight, weightErr := strconv.ParseFloat(params["q"], 64)
		if unwanted := weightErr == nil && weight == 0; err != nil || unwanted {
			continue
		}
		switch media {
		case mediaCSV, mediaStream:
			return media
		case "application/vnd.ms-excel", "application/xlsx", mediaExcel:
			return mediaExcel
		case "application/json", "*/*", "application/*":
			return ""
		}
		if isVendor(media) {
			return ""
		}
	}
	return ""
}

// csvPrefix returns the text that starts a CSV response: a byte order mark if a person will probably open the
// file, or "" if a program will read it. It guesses from the Accept header. Browsers and curl accept any
// type, whereas a program requests CSV or JSON explicitly, or sends no Accept header.
func csvPrefix(r *http.Request) string {
	accepted := strings.ToLower(strings.Join(r.Header.Values("Accept"), ","))
	if accepted == "" || strings.Contains(accepted, mediaCSV) || strings.Contains(accepted, "json") {
		return ""
	}
	return table.ByteOrderMark
}

// formats maps the values of the query parameter "format" to media types. The parameter exists because
// a link in a browser cannot set the Accept header.
var formats = map[string]string{"csv": mediaCSV, "xlsx": mediaExcel}

// formatParameter declares the query parameter "format" for a route whose formats are not csv and xlsx.
func formatParameter(description string, names ...string) []parameter {
	return []parameter{{name: "format", description: description, schema: tree{"type": "string", "enum": names}}}
}

// format returns the media type selected by the query parameter "format" or, if that is absent, by the
// Accept header. The empty string means JSON.
func (p *parameters) format(r *http.Request) string {
	name := p.text("format")
	if name == "" {
		return acceptedForm(r)
	}
	form, known := formats[name]
	if !known {
		p.fault("format=%.40s is not valid: it must be csv or xlsx", name)
	}
	return form
}

// maxTableMeasurements is the maximum number of measurements in a CSV or Excel response if the request
// has no pageSize.
const maxTableMeasurements = 50000

// measurementTable returns a CSV or Excel response with one row for each value of the matching measurements.
// If the argument whole is true, it ignores the page size, and either includes all measurements or rejects the
// request. Otherwise the Link header (RFC 8288) points to the next page, if there is one.
func (s *site) measurementTable(r *http.Request, form string, f api.MeasurementFilter, g paging, zone *time.Location, whole bool) (answer, error) {
	most := int(g.size)
	if whole {
		most = maxTableMeasurements
		g.size = platform.MaxPageSize
	}
	var body bytes.Buffer
	t := newTableWriter(r, form, &body)
	next, err := s.fillTable(r, t, f, g, zone, most)
	if err = errors.Join(err, t.Close()); err != nil {
		return answer{}, err
	}
	if whole && next != "" {
		return answer{}, api.Refuse(api.ErrUnprocessable, "More than %d measurements match, which is the limit for one file. "+
			"Select a shorter time range, run \"dormouse measurements export\", or add pageSize and follow the Link header.", most)
	}
	a := answer{status: http.StatusOK, form: form, body: body.Bytes()}
	if form == mediaCSV {
		a.form += "; charset=utf-8"
	}
	if next != "" {
		a.next = linkTo(r, g.number+1, g.size, next)
	}
	return a, nil
}

// newTableWriter returns a table writer that writes to body, in Excel format if form is mediaExcel and
// otherwise as CSV.
func newTableWriter(r *http.Request, form string, body *bytes.Buffer) table.Writer {
	switch {
	case form == mediaExcel:
		return tableFor(callerOf(r), table.Excel(body, "measurements"))
	case r.URL.Query().Get("format") != "": // a person has followed a download link
		return table.Download(body)
	}
	return table.CSV(body)
}

// fillTable writes a header and the matching measurements to the table t. The argument most limits the number
// of measurements. It returns the paging cursor for the remaining measurements, or "" if none remain.
func (s *site) fillTable(r *http.Request, t table.Writer, f api.MeasurementFilter, g paging, zone *time.Location, most int) (next string, err error) {
	header := []table.Cell{table.Text("time"), table.Text("source"), table.Text("device_name"), table.Text("fragment.series"), table.Text("value"), table.Text("unit")}
	if err := t.Row(header...); err != nil {
		return "", err
	}
	p := g.page()
	p.Total = false
	var written, bytes, largest int
	for {
		p.Size = min(int(g.size), most-written)
		list, err := s.telemetry(r).Measurements(r.Context(), f, p)
		if err != nil {
			return "", err
		}
		for i := range list.Items {
			size := rowsSize(&list.Items[i])
			bytes += size
			largest = max(largest, size)
			if bytes > maxTableBytes {
				return "", refusePage(maxTableBytes, min(written+i, platform.MaxPageSize), largest)
			}
			if err := measurementRows(t, &list.Items[i], zone); err != nil {
				return "", err
			}
		}
		written += len(list.Items)
		if list.Cursor == "" || written >= most {
			return list.Cursor, nil
		}
		p.Cursor = list.Cursor
	}
}

// rowsSize estimates the size, in bytes, of the table rows for one measurement.
func rowsSize(m *platform.Measurement) (bytes int) {
	const fixedCells = 56 // approximate size of the time, source and value cells
	for _, one := range m.Series {
		bytes += fixedCells + len(m.Name) + len(one.Fragment) + len(one.Name) + len(one.Unit)
	}
	return bytes
}

func measurementRows(t table.Writer, m *platform.Measurement, zone *time.Location) error {
	at := m.Time.In(zone).Format("2006-01-02T15:04:05.000Z07:00")
	for k, one := range m.Series {
		err := t.Row(table.Text(at), table.Text(m.Source.String()), table.Text(m.Name),
			table.Text(one.Fragment+"."+one.Name), table.Number(m.Values[k].String()), table.Text(one.Unit))
		if err != nil {
			return err
		}
	}
	return nil
}
