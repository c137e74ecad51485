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
	"dormouse/node/backend"
	"dormouse/node/table"
)

// Media types of a list besides application/json. A client that asks for Excel by any name gets
// mediaExcel, which Excel and LibreOffice open.
const (
	mediaCSV    = "text/csv"
	mediaExcel  = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
	mediaStream = "application/json-stream" // the same JSON by another name
)

// acceptedForm returns the media type of a table that the client prefers to JSON, or "" if there is
// none.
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

// csvPrefix returns the byte order mark if a person will open the CSV file, and "" for a program.
// Browsers and curl accept any type; a program names CSV or JSON, or sends no Accept.
func csvPrefix(r *http.Request) string {
	accepted := strings.ToLower(strings.Join(r.Header.Values("Accept"), ","))
	if accepted == "" || strings.Contains(accepted, mediaCSV) || strings.Contains(accepted, "json") {
		return ""
	}
	return table.ByteOrderMark
}

// formats are the values of the parameter format. It exists because a link in a browser cannot set
// Accept.
var formats = map[string]string{"csv": mediaCSV, "xlsx": mediaExcel}

// format returns the media type that the parameter format names, or else the one that the client
// accepts.
func (p *parameters) format(r *http.Request) string {
	name := p.text("format")
	if name == "" {
		return acceptedForm(r)
	}
	form, known := formats[name]
	if !known {
		p.fault("format=%.40s is neither csv nor xlsx", name)
	}
	return form
}

// maxTableMeasurements bounds the measurements of a table if the request has no pageSize.
const maxTableMeasurements = 50000

// measurementTable answers measurements as CSV or Excel, with a row for each value. If whole is
// set, it ignores the page size and takes up to maxTableMeasurements. If more follow, the header
// Link leads to them (RFC 8288).
func (s *site) measurementTable(r *http.Request, form string, f backend.MeasurementFilter, g paging, zone *time.Location, whole bool) (answer, error) {
	most := int(g.size)
	if whole {
		most, g.size = maxTableMeasurements, platform.MaxPageSize
	}
	var body bytes.Buffer
	t, err := newTableWriter(r, form, &body)
	if err != nil {
		return answer{}, err
	}
	next, err := s.fillTable(r, t, f, g, zone, most)
	if err = errors.Join(err, t.Close()); err != nil {
		return answer{}, err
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

// newTableWriter returns a writer of Excel or of CSV, as form says.
func newTableWriter(r *http.Request, form string, body *bytes.Buffer) (table.Writer, error) {
	switch {
	case form == mediaExcel:
		return table.Excel(body, "measurements")
	case r.URL.Query().Get("format") != "": // a person follows a link
		return table.Download(body), nil
	}
	return table.CSV(body), nil
}

// fillTable writes up to most measurements to t, and returns the cursor of the rest.
func (s *site) fillTable(r *http.Request, t table.Writer, f backend.MeasurementFilter, g paging, zone *time.Location, most int) (next string, err error) {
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

// rowsSize estimates the bytes of the rows of a measurement.
func rowsSize(m *platform.Measurement) (bytes int) {
	const fixedCells = 56 // about the time, the source and the value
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
