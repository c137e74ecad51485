package admin

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"io"
	"net/http"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/present"
)

const (
	mediaJSONLines = "application/x-ndjson"
	// exportBuffer is the number of bytes that an export collects before it writes them.
	exportBuffer = 64 << 10
	// exportPause is how long a client may take to accept the next bytes. The network's buffers hold many thousands of
	// compressed rows, so a client that processes each row can leave the connection untouched for minutes.
	exportPause = 30 * time.Minute
)

// measurementExportRoute returns the route that streams any number of measurements.
func (s *site) measurementExportRoute() route {
	sources := parameter{name: "sources", schema: tree{"type": "array", "items": tree{"type": "string"}}, filter: true,
		description: "The IDs of several sources, instead of source. The measurements of one source follow those of another."}
	return route{id: "exportMeasurements", method: "GET", path: api.MeasurementExportPath,
		serve: needRaw(access.DataRead, http.HandlerFunc(s.exportMeasurements)), scope: filtered,
		summary: "Stream all matching measurements, oldest first, as CSV or as lines of JSON. " +
			"If the export fails midway, the connection is aborted",
		query: measurementParams + "timeZone", text: mediaCSV + " " + mediaJSONLines, limit: noTimeout,
		parameters: append(formatParameter("With csv, the file is written for a spreadsheet and begins with a byte order mark. "+
			"With jsonl, each line is one measurement. The default is plain CSV.", "csv", "jsonl"), sources),
	}
}

// measurementWriter writes measurements in one file format. The file is complete only after Close.
type measurementWriter interface {
	Write(m *api.StoredMeasurement) error
	Close() error
}

// exportMeasurements streams the file. An error before the first bytes are sent gets an ordinary error response.
func (s *site) exportMeasurements(w http.ResponseWriter, r *http.Request) {
	q := parseQuery(r.URL.RawQuery)
	zone := cmp.Or(q.zone(), time.UTC)
	filters := q.exportFilters()
	file := newExportStream(w)
	switch format := q.text("format"); format {
	case "", "csv":
		file.media = mediaCSV + "; charset=utf-8"
		file.name = "measurements.csv"
	case "jsonl":
		file.media = mediaJSONLines
		file.name = "measurements.jsonl"
	default:
		q.fault("format=%.40s is not valid: it must be csv or jsonl", format)
	}
	const failure = "a measurement export was interrupted before the file was complete"
	s.sendDownload(w, r, "measurement", failure, file, q.err, func() error { return s.writeMeasurements(r, file, filters, zone) })
}

// newExportStream returns a download that waits for a slow client.
func newExportStream(w http.ResponseWriter) *downloadStream {
	control := http.NewResponseController(w)
	return &downloadStream{w: &paced{ResponseWriter: w, control: control, extraWritePause: exportPause - filePause}, control: control}
}

// exportFilters returns a filter for each source that the parameter sources lists, or else the request's only filter.
func (p *parameters) exportFilters() (filters []api.MeasurementFilter) {
	f := p.measurementFilter()
	sources := p.objectIDs("sources")
	if sources == nil {
		return []api.MeasurementFilter{f}
	}
	if f.HasSource {
		p.fault("the query parameters \"source\" and \"sources\" cannot be combined")
	}
	f.HasSource = true
	for _, id := range sources {
		f.Source = id
		filters = append(filters, f)
	}
	return filters
}

// writeMeasurements writes the measurements of all filters to the response.
func (s *site) writeMeasurements(r *http.Request, file *downloadStream, filters []api.MeasurementFilter, zone *time.Location) error {
	body := &compressedStream{file: file, isAccepted: acceptsGzip(r.Header.Values("Accept-Encoding"))}
	buffered := bufio.NewWriterSize(body, exportBuffer)
	var to measurementWriter = &measurementLines{to: buffered, base: baseOf(r), redactsURLs: !seesURLCredentials(callerOf(r))}
	if file.media != mediaJSONLines {
		rows, err := newMeasurementRows(newTableWriter(r, mediaCSV, csvFor(callerOf(r), buffered, ',')), zone)
		if err != nil {
			return err
		}
		to = rows
	}
	for _, f := range filters {
		err := s.telemetry(r).EachMeasurement(r.Context(), f, to.Write)
		if err != nil {
			return err
		}
	}
	err := to.Close()
	if err == nil {
		err = buffered.Flush()
	}
	if err == nil {
		err = body.Close()
	}
	return err
}

// measurementLines is a measurementWriter that writes each measurement as a line of JSON.
type measurementLines struct {
	to          io.Writer
	base        string
	redactsURLs bool
	line        []byte
}

func (l *measurementLines) Write(stored *api.StoredMeasurement) error {
	m, err := present.Measurement(stored.Key, stored.Shape, &stored.Row)
	if err != nil {
		return err
	}
	m.Name = stored.SourceName
	l.line = platform.AppendMeasurement(l.line[:0], &m, l.base)
	if l.redactsURLs {
		l.line = append(l.line[:0], changelog.BlankURLs(string(l.line))...)
	}
	l.line = append(l.line, '\n')
	_, err = l.to.Write(l.line)
	return err
}

func (l *measurementLines) Close() error { return nil }

// compressedStream compresses a download if the client accepts that. It sets no header before the first write.
type compressedStream struct {
	file       *downloadStream
	isAccepted bool
	gzip       *gzip.Writer
	pending    bytes.Buffer // joins the compressor's small writes
}

func (c *compressedStream) Write(b []byte) (int, error) {
	if !c.file.begun {
		c.file.w.Header().Add("Vary", "Accept-Encoding")
		c.file.begin()
	}
	if !c.isAccepted {
		return c.file.Write(b)
	}
	if c.gzip == nil {
		c.file.w.Header().Set("Content-Encoding", "gzip")
		c.gzip = gzipWriters.Get().(*gzip.Writer)
		c.gzip.Reset(&c.pending)
	}
	n, _ := c.gzip.Write(b) // writing to memory cannot fail
	_, err := c.pending.WriteTo(c.file)
	return n, err
}

// Close ends a complete file. It must not be called after a failure, because the end of the compressed data would make
// the file look complete.
func (c *compressedStream) Close() error {
	if !c.file.begun {
		c.file.begin()
	}
	if c.gzip == nil {
		return nil
	}
	_ = c.gzip.Close() // writing to memory cannot fail
	c.gzip.Reset(io.Discard)
	gzipWriters.Put(c.gzip)
	_, err := c.pending.WriteTo(c.file)
	return err
}
