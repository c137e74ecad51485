package admin

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"io"
	"iter"
	"net/http"
	"sync"
	"time"

	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/readingfile"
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
	text := tree{"type": "string"}
	parameters := append(formatParameter("With csv, the file is written for a spreadsheet and begins with a byte order mark. "+
		"With jsonl, each line is one measurement. With parquet, the times are typed and in UTC. The default is plain CSV.",
		"csv", "jsonl", "parquet"),
		parameter{name: "sources", schema: tree{"type": "array", "items": text}, filter: true,
			description: "The IDs of several sources, instead of source. The measurements of one source follow those of another."},
		parameter{name: "q", schema: text, filter: true,
			description: "A search filter that selects devices, instead of source. The measurements of one device follow those of " +
				"another. It also requires the permission inventory:read."},
		parameter{name: "series", schema: text, filter: true,
			description: "Export only this series, in the form fragment.series, or all series of this fragment. " +
				"With jsonl, a matching measurement keeps its other series."},
		parameter{name: "every", schema: tree{"type": "string", "enum": []string{"hour", "day", "month"}},
			description: "Instead of the values, export their count, minimum, maximum, mean and last value for each source, " +
				"series and period. The periods are aligned to timeZone."},
	)
	return route{id: "exportMeasurements", method: "GET", path: api.MeasurementExportPath,
		serve: needRaw(access.DataRead, http.HandlerFunc(s.exportMeasurements)), scope: filtered, selects: byQ,
		summary: "Stream all matching measurements or their summaries, oldest first, as CSV, Parquet or lines of JSON. " +
			"If the export fails midway, the connection is aborted",
		query: measurementParams + "timeZone", text: mediaCSV + " " + mediaJSONLines + " " + readingfile.MediaType, limit: noTimeout,
		parameters: parameters,
	}
}

// measurementExport is one request for a file of measurements.
type measurementExport struct {
	request *http.Request
	data    api.Telemetry
	filters iter.Seq2[api.MeasurementFilter, error] // their results follow each other in the file
	series  string                                  // see api.SelectsSeries
	format  string                                  // the extension of the file
	zone    *time.Location
	every   series.Interval // zero unless the file has summaries

	hasSeveralSources bool // they are selected by the parameter sources or q
}

// exportMeasurements streams the file. An error before the first bytes are sent gets an ordinary error response.
func (s *site) exportMeasurements(w http.ResponseWriter, r *http.Request) {
	q := parseQuery(r.URL.RawQuery)
	x := measurementExport{request: r, data: s.telemetry(r), series: q.text("series"), format: cmp.Or(q.text("format"), "csv")}
	x.zone = cmp.Or(q.zone(), time.UTC)
	x.filters, x.hasSeveralSources = s.exportFilters(r, q)
	file := newExportStream(w)
	file.name = "measurements." + x.format
	switch x.format {
	case "csv":
		file.media = mediaCSV + "; charset=utf-8"
	case "jsonl":
		file.media = mediaJSONLines
	case "parquet":
		file.media = readingfile.MediaType
	default:
		q.fault("format=%.40s is not valid: it must be csv, jsonl or parquet", x.format)
	}
	write := x.writeValues
	if x.format == "jsonl" {
		write = x.writeLines
	}
	if q.values.Has("every") {
		x.every = q.summaryPeriod(x.format)
		write = x.writeSummaries
	}
	const failure = "a measurement export was interrupted before the file was complete"
	s.sendDownload(w, r, "measurement", failure, file, q.err, func() error { return writeBuffered(r, file, x.format != "parquet", write) })
}

// summaryPeriod parses the parameter every for a file in the given format.
func (p *parameters) summaryPeriod(format string) series.Interval {
	length, isKnown := api.SummaryPeriods[p.text("every")]
	switch {
	case !isKnown:
		p.fault("every=%.40s is not valid: it must be hour, day or month", p.text("every"))
	case format == "jsonl":
		p.fault("summaries are available only as CSV or Parquet")
	case p.bool("revert"):
		p.fault("the query parameters \"every\" and \"revert\" cannot be combined")
	}
	return length
}

// newExportStream returns a download that waits for a slow client.
func newExportStream(w http.ResponseWriter) *downloadStream {
	control := http.NewResponseController(w)
	return &downloadStream{w: &paced{ResponseWriter: w, control: control, extraWritePause: exportPause - filePause}, control: control}
}

// compressedStream compresses a download if the client accepts that. It sets no header before the first write.
//
// A goroutine compresses each write while the caller produces the next one. It works only in memory, so an abandoned stream
// never touches the response again.
type compressedStream struct {
	file       *downloadStream
	isAccepted bool

	compressing sync.WaitGroup // owns the following fields while it runs
	gzip        *gzip.Writer
	input       []byte
	pending     bytes.Buffer // joins the compressor's small writes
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
		_, _ = c.gzip.Write(nil) // writes the header of the format, with which the response begins at once
	}
	c.compressing.Wait()
	_, err := c.pending.WriteTo(c.file)
	if err != nil {
		return 0, err
	}
	c.input = append(c.input[:0], b...)
	c.compressing.Go(func() { _, _ = c.gzip.Write(c.input) }) // writing to memory cannot fail
	return len(b), nil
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
	c.compressing.Wait()
	_ = c.gzip.Close() // writing to memory cannot fail
	c.gzip.Reset(io.Discard)
	gzipWriters.Put(c.gzip)
	_, err := c.pending.WriteTo(c.file)
	return err
}
