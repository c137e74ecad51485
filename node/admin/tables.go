package admin

import (
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"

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

// isDownload reports whether a person has followed a download link.
func isDownload(r *http.Request) bool { return r.URL.Query().Get("format") != "" }

// newTableWriter returns a table writer that writes to body, in Excel format if form is mediaExcel and
// otherwise as CSV.
func newTableWriter(r *http.Request, form string, body io.Writer) table.Writer {
	switch {
	case form == mediaExcel:
		return tableFor(callerOf(r), table.Excel(body, "measurements"))
	case isDownload(r):
		return table.Download(body)
	}
	return table.CSV(body)
}

// tableAnswer is the response with a CSV file or a workbook.
func tableAnswer(form string, file []byte) answer {
	if form == mediaCSV {
		form += "; charset=utf-8"
	}
	return answer{status: http.StatusOK, form: form, body: file}
}

// textCells returns a row of a table that consists of texts.
func textCells(texts ...string) (cells []table.Cell) {
	for _, text := range texts {
		cells = append(cells, table.Text(text))
	}
	return cells
}
