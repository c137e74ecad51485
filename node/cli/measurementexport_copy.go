package cli

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/scope"
	"dormouse/node/core/table"
)

// exportBuffer is the number of bytes that an export reads at a time.
const exportBuffer = 64 << 10

// exportMedia maps the formats of an export to their media types.
var exportMedia = map[string]string{"csv": "text/csv", "jsonl": "application/x-ndjson", "parquet": readingfile.MediaType}

// measurementExport copies a file of measurements from a node.
type measurementExport struct {
	*measurementsCommand
	node       *nodeAPI // without a time limit
	fileFormat string   // a value of the route's parameter format
	selection  string   // the search filter for the devices, if there is one
	sources    []string // the IDs of those devices

	to       io.Writer
	forExcel bool          // CSV begins with a byte order mark, and uses CR LF line endings
	progress *byteProgress // nil if none is shown

	written   int64
	hasHeader bool // the header of the CSV has been written
	isPaged   bool // the node has no export, so the file is joined from the pages of its list
}

// copyAll writes the measurements that match the query.
func (x *measurementExport) copyAll(ctx context.Context, query url.Values) error {
	if !x.json {
		query.Set("format", x.fileFormat)
		query.Set("timeZone", x.zoneName)
	}
	_, err := x.copyResponse(ctx, api.MeasurementExportPath, x.exportQuery(query))
	if statusOf(x.node.explain(err)) == http.StatusNotFound {
		err = x.copyList(ctx, query)
	}
	if err != nil {
		return fmt.Errorf("the export failed: %w", adviseSelection(x.node.explain(err)))
	}
	return nil
}

// adviseSelection makes the refusal for a user who is limited to groups name the command's flags instead of a parameter.
func adviseSelection(err error) error {
	reason, needsSource := strings.CutSuffix(err.Error(), scope.AdviceToNameSource)
	if !needsSource {
		return err
	}
	return apiError{statusOf(err), errors.New(reason + "Name a device, or specify --group.")}
}

// exportQuery returns a copy of the query with the parameters that only the export has.
func (x *measurementExport) exportQuery(query url.Values) url.Values {
	query = maps.Clone(query)
	query.Set("format", x.fileFormat)
	for name, value := range map[string]string{"q": x.selection, "series": x.series, "every": x.every} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}

// copyList is like copyAll for a node that does not have the export yet, as can happen during an upgrade. If a source
// does not exist, the list fails as well.
func (x *measurementExport) copyList(ctx context.Context, query url.Values) error {
	if x.fileFormat == "parquet" || x.every != "" {
		return errors.New("the device no longer exists, or the node runs a release before 0.7.0, which exports neither Parquet nor summaries")
	}
	x.isPaged = true
	query, err := x.withSeries(query)
	if err != nil {
		return err
	}
	if x.sources == nil {
		return x.copyPages(ctx, query)
	}
	for _, id := range x.sources {
		ofSource := maps.Clone(query)
		ofSource.Set("source", id)
		err = x.copyPages(ctx, ofSource)
		if err != nil {
			return err
		}
	}
	return nil
}

// copyPages writes the pages of the list of measurements.
func (x *measurementExport) copyPages(ctx context.Context, query url.Values) error {
	query.Set("pageSize", strconv.Itoa(platform.MaxPageSize))
	copyPage := x.copyResponse
	if x.json {
		copyPage = x.copyJSONPage
	}
	for query != nil {
		next, err := copyPage(ctx, platform.MeasurementsPath, query)
		if shrinkPage(query, err) {
			continue
		}
		if err != nil {
			return err
		}
		query = next
	}
	return nil
}

// copyJSONPage writes one page of a list as lines of JSON. It returns the query of the next page, or nil.
func (x *measurementExport) copyJSONPage(ctx context.Context, path string, query url.Values) (next url.Values, err error) {
	page, err := client.GetPage[json.RawMessage](ctx, x.node.client(), path, platform.MeasurementsList, query)
	if err != nil {
		return nil, err
	}
	var lines []byte
	for _, item := range page.Items {
		lines = append(append(lines, item...), '\n')
	}
	return page.Next, x.write(lines)
}

// copyResponse writes a response in the format of the file. It returns the query of the next page, or nil.
func (x *measurementExport) copyResponse(ctx context.Context, path string, query url.Values) (next url.Values, err error) {
	response, err := x.node.client().Send(ctx, http.MethodGet, path+"?"+query.Encode(), nil, nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	wanted := exportMedia[x.fileFormat]
	if media := response.Header.Get("Content-Type"); !strings.HasPrefix(media, wanted) {
		return nil, fmt.Errorf("the response has the content type %q instead of %s", media, wanted)
	}
	if x.fileFormat == "parquet" {
		_, err = io.Copy(x, response.Body)
		return nil, err
	}
	err = x.copyRows(response.Body)
	for _, link := range response.Header.Values("Link") {
		if address, isNext := strings.CutSuffix(link, `>; rel="next"`); isNext && err == nil {
			_, parameters, _ := strings.Cut(address, "?") // behind a proxy the host may be wrong
			next, err = url.ParseQuery(parameters)
		}
	}
	return next, err
}

// copyRows writes only complete rows, so that a broken connection leaves no shortened value in the file.
func (x *measurementExport) copyRows(body io.Reader) error {
	pending := make([]byte, 0, exportBuffer)
	for isFirst := true; ; {
		pending = slices.Grow(pending, exportBuffer/2)
		n, readErr := body.Read(pending[len(pending):cap(pending)])
		pending = pending[:len(pending)+n]
		if end := endOfRows(pending, !x.json); end > 0 {
			err := x.writeRows(pending[:end], isFirst)
			if err != nil {
				return err
			}
			pending = append(pending[:0], pending[end:]...)
			isFirst = false
		}
		switch {
		case errors.Is(readErr, io.EOF) && len(pending) == 0:
			return nil
		case errors.Is(readErr, io.EOF):
			return errors.New("the server's response ends within a row")
		case readErr != nil:
			return fmt.Errorf("cannot read the server's response: %w", readErr)
		}
	}
}

// endOfRows returns the length of the complete rows with which the text begins. In CSV, a line break between quotes does
// not end a row.
func endOfRows(text []byte, isCSV bool) int {
	end := bytes.LastIndexByte(text, '\n') + 1
	if !isCSV {
		return end
	}
	for quotes := bytes.Count(text[:end], []byte{'"'}); quotes%2 == 1; {
		line := bytes.LastIndexByte(text[:end-1], '\n') + 1
		quotes -= bytes.Count(text[line:end], []byte{'"'})
		end = line
	}
	return end
}

// writeRows writes complete rows. If isFirst is true, they are the first of their response.
func (x *measurementExport) writeRows(rows []byte, isFirst bool) (err error) {
	if x.json {
		return x.write(rows)
	}
	var header []byte
	if isFirst {
		end := bytes.IndexByte(rows, '\n') + 1
		header = rows[:end]
		rows = rows[end:]
	}
	if x.isPaged && x.series != "" {
		rows, err = x.dropOtherSeries(rows)
	}
	if err != nil {
		return err
	}
	if !x.hasHeader { // every response repeats the header
		x.hasHeader = true
		if !x.forExcel {
			header = bytes.TrimPrefix(header, []byte(table.ByteOrderMark))
		}
		rows = slices.Concat(header, rows)
	}
	if !x.forExcel {
		rows = bytes.ReplaceAll(rows, []byte("\r\n"), []byte("\n"))
	}
	return x.write(rows)
}

func (x *measurementExport) write(text []byte) error {
	_, err := x.Write(text)
	return err
}

// Write appends to the file, and shows the progress.
func (x *measurementExport) Write(b []byte) (int, error) {
	n, err := x.to.Write(b)
	if err != nil {
		return n, fmt.Errorf("cannot write the exported measurements: %w", err)
	}
	x.written += int64(n)
	if x.progress != nil {
		x.progress.update(x.written, 0)
	}
	return n, nil
}

// dropOtherSeries keeps the rows of CSV whose series matches --series.
func (x *measurementExport) dropOtherSeries(text []byte) (kept []byte, err error) {
	const seriesColumn = 3
	rows := csv.NewReader(bytes.NewReader(text))
	rows.FieldsPerRecord = 6
	rows.ReuseRecord = true
	for start := int64(0); ; start = rows.InputOffset() {
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			return kept, nil
		}
		if err != nil {
			return nil, fmt.Errorf("cannot read the server's response: %w", err)
		}
		if name := row[seriesColumn]; x.wantsSeries(name) || x.wantsSeries(strings.TrimPrefix(name, "'")) {
			kept = append(kept, text[start:rows.InputOffset()]...)
		}
	}
}
