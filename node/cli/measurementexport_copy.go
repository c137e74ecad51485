package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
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

	to       io.Writer
	forExcel bool          // CSV begins with a byte order mark, and uses CR LF line endings
	progress *byteProgress // nil if none is shown

	written int64
}

// copyAll writes the measurements that match the query.
func (x *measurementExport) copyAll(ctx context.Context, query url.Values) error {
	if !x.json {
		query.Set("timeZone", x.zoneName)
	}
	err := x.copyResponse(ctx, x.exportQuery(query))
	if err != nil {
		return fmt.Errorf("the export failed: %w", adviseSelection(x.node.explain(err)))
	}
	return nil
}

// adviseSelection makes the refusal for a user who is limited to groups name the command's flags instead of a parameter.
func adviseSelection(err error) error {
	if platform.MessageOf(err).Code != scope.SourceRequired {
		return err
	}
	return apiError{statusOf(err), platform.Messagef("A user who is limited to device groups can list measurements only for selected devices. " +
		"Name a device, or specify --group.")}
}

// exportQuery returns a copy of the query with the parameters that only the export has.
func (x *measurementExport) exportQuery(query url.Values) url.Values {
	query = maps.Clone(query)
	query.Set("format", x.fileFormat)
	for name, value := range map[string]string{"series": x.series, "every": x.every} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}

// copyResponse requests the export, and writes the response to the file.
func (x *measurementExport) copyResponse(ctx context.Context, query url.Values) error {
	response, err := x.node.client().Send(ctx, http.MethodGet, api.MeasurementExportPath+"?"+query.Encode(), nil, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	wanted := exportMedia[x.fileFormat]
	if media := response.Header.Get("Content-Type"); !strings.HasPrefix(media, wanted) {
		return fmt.Errorf("the response has the content type %q instead of %s", media, wanted)
	}
	if x.fileFormat == "parquet" {
		_, err = io.Copy(x, response.Body)
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return errors.New("the server's response was cut off")
		}
		return err
	}
	return x.copyRows(response.Body)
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

// writeRows writes complete rows. If isFirst is true, they begin the file.
func (x *measurementExport) writeRows(rows []byte, isFirst bool) error {
	if !x.json && !x.forExcel {
		if isFirst {
			rows = bytes.TrimPrefix(rows, []byte(table.ByteOrderMark))
		}
		rows = bytes.ReplaceAll(rows, []byte("\r\n"), []byte("\n"))
	}
	_, err := x.Write(rows)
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
