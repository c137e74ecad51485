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
	"dormouse/node/core/table"
)

// exportBuffer is the number of bytes that an export reads at a time.
const exportBuffer = 64 << 10

// measurementExport joins the responses of a node into one file of measurements.
type measurementExport struct {
	*measurementsCommand
	node     *nodeAPI // without a time limit
	to       io.Writer
	forExcel bool // CSV begins with a byte order mark, and uses CR LF line endings

	hasHeader bool // the header of the CSV has been written
}

// copyAll writes the measurements that match the query. If sources is not nil, it writes those of one source after
// another.
func (x *measurementExport) copyAll(ctx context.Context, query url.Values, sources []string) error {
	if !x.json {
		query.Set("format", "csv")
		query.Set("timeZone", x.zoneName)
	}
	parts := slices.Collect(slices.Chunk(sources, idsPerRequest))
	if sources == nil {
		parts = [][]string{nil}
	}
	for _, part := range parts {
		err := x.copyStream(ctx, query, part)
		if err != nil {
			return fmt.Errorf("the export failed: %w", x.node.explain(err))
		}
	}
	return nil
}

// copyStream is like copyAll, for as many sources as fit into one request.
func (x *measurementExport) copyStream(ctx context.Context, query url.Values, sources []string) error {
	streamed := maps.Clone(query)
	if x.json {
		streamed.Set("format", "jsonl")
	}
	if sources != nil {
		streamed.Set("sources", strings.Join(sources, ","))
	}
	_, err := x.copyResponse(ctx, api.MeasurementExportPath, streamed)
	if statusOf(x.node.explain(err)) != http.StatusNotFound {
		return err
	}
	// During an upgrade, the node may not have the route yet. If a source does not exist, the list fails as well.
	if sources == nil {
		return x.copyPages(ctx, maps.Clone(query))
	}
	for _, id := range sources {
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

// copyResponse writes a response that consists of rows of CSV or of lines of JSON. It returns the query of the next
// page, or nil.
func (x *measurementExport) copyResponse(ctx context.Context, path string, query url.Values) (next url.Values, err error) {
	response, err := x.node.client().Send(ctx, http.MethodGet, path+"?"+query.Encode(), nil, nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	wanted := "text/csv"
	if x.json {
		wanted = "application/x-ndjson"
	}
	if media := response.Header.Get("Content-Type"); !strings.HasPrefix(media, wanted) {
		return nil, fmt.Errorf("the response has the content type %q instead of %s", media, wanted)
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
	if x.series != "" {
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
	_, err := x.to.Write(text)
	if err != nil {
		return fmt.Errorf("cannot write the exported measurements: %w", err)
	}
	return nil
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
