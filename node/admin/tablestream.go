package admin

import (
	"bufio"
	"io"
	"net/http"

	"dormouse/node/core/table"
)

// streamsTable reports whether a request asks the route for a whole table, which is streamed.
func (m *route) streamsTable(r *http.Request) bool {
	if !m.wholeTables {
		return false
	}
	q := parseQuery(r.URL.RawQuery)
	form := q.format(r)
	isTable := form == mediaCSV || form == mediaExcel
	return isTable && (m.tables || q.text("format") != "") && q.text("pageSize") == ""
}

// wholeTable is a table of any size that is sent as a CSV file or an Excel workbook.
type wholeTable struct {
	area string // the part of the API, for an error response
	form string // mediaCSV or mediaExcel
	name string // of the file; without it, the client chooses the name

	open func(io.Writer) table.Writer
	// fill writes the header and all rows, and does not close the table. It is called twice for a workbook.
	fill func(table.Writer) error
}

// streamTable returns the response that writes a table while its rows are read. The rows of a workbook are counted
// first, so that one that would not fit on a sheet is refused before its first byte.
func (s *site) streamTable(w http.ResponseWriter, r *http.Request, t wholeTable) answer {
	file := newExportStream(w)
	file.media = tableAnswer(t.form, nil).form
	file.name = t.name
	write := func(to io.Writer) error {
		if t.form == mediaExcel {
			err := t.fill(&table.SheetCheck{})
			if err != nil {
				return err
			}
		} else {
			to = csvFor(callerOf(r), to, ',')
		}
		rows := t.open(to)
		err := t.fill(rows)
		if err != nil {
			return err
		}
		return rows.Close()
	}
	const failure = "an exported table was interrupted before the file was complete"
	return answer{stream: func() {
		s.sendDownload(w, r, t.area, failure, file, nil, func() error { return writeBuffered(r, file, t.form == mediaCSV, write) })
	}}
}

// writeBuffered calls write to produce a download, and sends its output in large pieces. A file of text is compressed
// if the client accepts that.
func writeBuffered(r *http.Request, file *downloadStream, isText bool, write func(io.Writer) error) error {
	body := &compressedStream{file: file, isAccepted: isText && acceptsGzip(r.Header.Values("Accept-Encoding"))}
	buffered := bufio.NewWriterSize(body, exportBuffer)
	err := write(struct{ io.Writer }{buffered}) // a CSV writer would adopt a bufio.Writer, and flush it early
	if err == nil {
		err = buffered.Flush()
	}
	if err == nil {
		err = body.Close()
	}
	return err
}
