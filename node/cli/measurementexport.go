package cli

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/core/table"
)

// incompleteMark is appended to the output of an export that has failed. It contains an unclosed quote,
// so that CSV and JSON parsers also fail on the output.
const incompleteMark = "\"INCOMPLETE: the export failed here.\n"

// export writes all matching measurements to standard output or to the --output file. It keeps only one
// page in memory at a time.
func (m *measurementsCommand) export() error {
	if extension := strings.ToLower(filepath.Ext(m.output)); extension == ".xlsx" || extension == ".json" && !m.json {
		return wrong("--output names a %s file, but the export format is CSV, or JSON lines if you specify --json", extension)
	}
	query, err := m.measurementQuery()
	if err != nil {
		return err
	}
	queries, err := m.queryEachDevice(query)
	if err != nil {
		return err
	}
	ctx, stop, err := m.untilSignal()
	if err != nil {
		return err
	}
	defer stop()
	if m.output != "" && m.output != "-" {
		err = replaceFile(m.output, func(file io.Writer) error { return m.exportAll(ctx, queries, file, true) })
	} else if err = m.exportAll(ctx, queries, m.Out, false); err != nil {
		fmt.Fprint(m.Out, incompleteMark)
	}
	if err != nil && ctx.Err() != nil {
		_ = m.say("The export was interrupted.")
		return ending(Interrupted)
	}
	return err
}

// queryEachDevice returns a query for each device that --group and --filter select, or else only the given query.
func (m *measurementsCommand) queryEachDevice(query url.Values) (iter.Seq[url.Values], error) {
	if !m.selected.isSet() {
		return slices.Values([]url.Values{query}), nil
	}
	if query.Has("source") {
		return nil, wrong("specify either one device, or --group and --filter")
	}
	sources, _, err := m.selected.devices(m.invocation)
	return func(yield func(url.Values) bool) {
		for _, id := range sources {
			query.Set("source", id)
			if !yield(maps.Clone(query)) {
				return
			}
		}
	}, err
}

func (m *measurementsCommand) exportAll(ctx context.Context, queries iter.Seq[url.Values], to io.Writer, forExcel bool) error {
	withHeader := true
	for query := range queries {
		err := m.exportPages(ctx, query, to, forExcel, withHeader)
		if err != nil {
			return err
		}
		withHeader = false
	}
	return nil
}

// untilSignal returns a context that is cancelled by Ctrl-C or SIGTERM. It prompts for the password
// before it catches the signals, so that Ctrl-C can still abort the prompt.
func (inv *invocation) untilSignal() (ctx context.Context, stop func(), err error) {
	if inv.api.token == "" {
		if _, err := inv.api.password(); err != nil {
			return nil, nil, err
		}
	}
	ctx, stop = signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the process
	return ctx, stop, nil
}

// exportPages fetches the matching measurements page by page, and writes each page once it has arrived
// completely. If forExcel is true, CSV output begins with a byte order mark and uses CR LF line
// endings.
func (m *measurementsCommand) exportPages(ctx context.Context, query url.Values, to io.Writer, forExcel, withHeader bool) error {
	query.Set("pageSize", strconv.Itoa(platform.MaxPageSize))
	fetch := m.fetchJSONLines
	if !m.json {
		fetch = m.fetchCSV
		query.Set("format", "csv")
		query.Set("timeZone", m.zoneName)
	}
	for isFirst := withHeader; query != nil; {
		text, next, err := fetch(ctx, query)
		if shrinkPage(query, err) {
			continue
		} else if err != nil {
			return fmt.Errorf("the export failed: %w", m.api.explain(err))
		}
		if !m.json && !isFirst {
			_, text, _ = bytes.Cut(text, []byte("\n")) // every page repeats the header
		}
		if !forExcel {
			text = bytes.ReplaceAll(bytes.TrimPrefix(text, []byte(table.ByteOrderMark)), []byte("\r\n"), []byte("\n"))
		}
		if _, err := to.Write(text); err != nil {
			return fmt.Errorf("cannot write the exported measurements: %w", err)
		}
		query = next
		isFirst = false
	}
	return nil
}

// fetchJSONLines fetches one page of measurements and returns it as one line of JSON per measurement.
// It also returns the query of the next page, or nil after the last page.
func (m *measurementsCommand) fetchJSONLines(ctx context.Context, query url.Values) (lines []byte, next url.Values, err error) {
	page, err := client.GetPage[json.RawMessage](ctx, m.api.client(), platform.MeasurementsPath, platform.MeasurementsList, query)
	for _, item := range page.Items {
		lines = append(append(lines, item...), '\n')
	}
	return lines, page.Next, err
}

// fetchCSV fetches one page of measurements as CSV formatted by the node. It also returns the query of
// the next page, or nil after the last page.
func (m *measurementsCommand) fetchCSV(ctx context.Context, query url.Values) (text []byte, next url.Values, err error) {
	response, err := m.api.client().Send(ctx, http.MethodGet, platform.MeasurementsPath+"?"+query.Encode(), nil, nil)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	if media := response.Header.Get("Content-Type"); !strings.HasPrefix(media, "text/csv") {
		return nil, nil, fmt.Errorf("the response has the content type %q instead of CSV", media)
	}
	if text, err = io.ReadAll(response.Body); err != nil {
		return nil, nil, fmt.Errorf("cannot read the server's response: %w", err)
	}
	for _, link := range response.Header.Values("Link") {
		if address, isNext := strings.CutSuffix(link, `>; rel="next"`); isNext {
			_, parameters, _ := strings.Cut(address, "?") // behind a proxy the host may be wrong
			next, err = url.ParseQuery(parameters)
		}
	}
	if err == nil && m.series != "" {
		text, err = m.dropOtherSeries(text)
	}
	return text, next, err
}

// dropOtherSeries filters a page of CSV, keeping the header and the rows whose series matches --series.
func (m *measurementsCommand) dropOtherSeries(page []byte) (kept []byte, err error) {
	const seriesColumn = 3
	rows := csv.NewReader(bytes.NewReader(page))
	rows.FieldsPerRecord = 6
	for start := int64(0); ; start = rows.InputOffset() {
		row, err := rows.Read()
		if err == io.EOF {
			return kept, nil
		} else if err != nil {
			return nil, fmt.Errorf("cannot read the server's response: %w", err)
		}
		name := row[seriesColumn]
		if start == 0 || m.wantsSeries(name) || m.wantsSeries(strings.TrimPrefix(name, "'")) {
			kept = append(kept, page[start:rows.InputOffset()]...)
		}
	}
}

// replaceFile calls write to fill a temporary file, and renames that file to path only if everything
// succeeded. After a failure, an existing file at path is unchanged.
func replaceFile(path string, write func(io.Writer) error) error {
	mode := fs.FileMode(0o666)
	if old, err := os.Stat(path); err == nil {
		if !old.Mode().IsRegular() {
			return wrong("%s is not a regular file", path)
		}
		mode = old.Mode().Perm()
		if path, err = filepath.EvalSymlinks(path); err != nil {
			return err
		}
	}
	file, err := os.OpenFile(path+"."+rand.Text()[:8]+".incomplete", os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if failure, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("%s cannot be written: %w", path, failure.Err)
	}
	writeErr := write(file)
	syncErr := file.Sync()
	closeErr := file.Close()
	err = cmp.Or(writeErr, syncErr, closeErr)
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("%s was not written: %w", path, err), os.Remove(file.Name()))
	}
	return nil
}
