package admin

import (
	"errors"
	"io"
	"slices"

	"dormouse/actors/changelog"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/present"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/table"
)

// rowFile writes rows of the type T in one file format. The file is complete only after Close.
type rowFile[T any] interface {
	Write(*T) error
	Close() error
}

// eachFilter calls read for each filter of the export, and stops at the first error. One of several sources that has
// been deleted or moved since the export began is left out, as it is in the export of a whole tenant.
func (x *measurementExport) eachFilter(read func(api.MeasurementFilter) error) error {
	for f, err := range x.filters {
		if err != nil {
			return err
		}
		err = read(f)
		if err != nil && !(x.hasSeveralSources && errors.Is(err, api.ErrNotFound)) {
			return err
		}
	}
	return nil
}

func (x *measurementExport) eachMeasurement(visit func(*api.StoredMeasurement) error) error {
	return x.eachFilter(func(f api.MeasurementFilter) error { return x.data.EachMeasurement(x.request.Context(), f, visit) })
}

func (x *measurementExport) selects(one series.Series) bool {
	return x.series == "" || api.SelectsSeries(x.series, readingfile.SeriesName(one))
}

// redactsURLs reports whether the caller must not see the credentials in URLs.
func (x *measurementExport) redactsURLs() bool { return !seesURLCredentials(callerOf(x.request)) }

func redactURLs(texts ...*string) {
	for _, text := range texts {
		*text = changelog.BlankURLs(*text)
	}
}

func (x *measurementExport) openCSV(to io.Writer) table.Writer {
	if isDownload(x.request) {
		return table.Download(to)
	}
	return table.Guarded(to)
}

// writeValues writes a file of CSV or Parquet with one row for each value.
func (x *measurementExport) writeValues(to io.Writer) (err error) {
	var file rowFile[readingfile.Row]
	if x.format == "parquet" {
		file = readingfile.NewWriter(to)
	} else {
		file, err = newMeasurementRows(x.openCSV(to), readingfile.Columns(), x.zone)
	}
	if err != nil {
		return err
	}
	redacts := x.redactsURLs()
	write := func(row *readingfile.Row) error {
		if !api.SelectsSeries(x.series, row.Series) {
			return nil
		}
		if redacts {
			redactURLs(&row.DeviceName, &row.Series, &row.Unit, &row.Endpoint, &row.Type)
		}
		return file.Write(row)
	}
	var splitter readingfile.Splitter
	err = x.eachMeasurement(func(m *api.StoredMeasurement) error { return splitter.Each(m, write) })
	if err != nil {
		return err
	}
	return file.Close()
}

// writeLines writes each measurement as a line of JSON.
func (x *measurementExport) writeLines(to io.Writer) error {
	base := baseOf(x.request)
	redacts := x.redactsURLs()
	var line []byte
	return x.eachMeasurement(func(stored *api.StoredMeasurement) error {
		if x.series != "" && !slices.ContainsFunc(stored.Shape.Series, x.selects) {
			return nil
		}
		m, err := present.Measurement(stored.Key, stored.Shape, &stored.Row)
		if err != nil {
			return err
		}
		m.Name = stored.SourceName
		line = platform.AppendMeasurement(line[:0], &m, base)
		if redacts {
			line = append(line[:0], changelog.BlankURLs(string(line))...)
		}
		line = append(line, '\n')
		_, err = to.Write(line)
		return err
	})
}

// writeSummaries writes a file of CSV or Parquet with one row for each period, source, series and unit.
func (x *measurementExport) writeSummaries(to io.Writer) (err error) {
	var file rowFile[api.Summary]
	if x.format == "parquet" {
		file = readingfile.NewSummaryWriter(to)
	} else {
		t := x.openCSV(to)
		file = &summaryRows{Writer: t, times: timeCells{zone: x.zone}}
		err = t.Row(textCells(readingfile.SummaryColumns()...)...)
	}
	if err != nil {
		return err
	}
	redacts := x.redactsURLs()
	write := func(s *api.Summary) error {
		if !x.selects(s.Series) {
			return nil
		}
		if redacts {
			redactURLs(&s.SourceName, &s.Series.Fragment, &s.Series.Name, &s.Series.Unit, &s.Endpoint)
		}
		return file.Write(s)
	}
	periods := api.Periods{Length: x.every, Zone: x.zone}
	err = x.eachFilter(func(f api.MeasurementFilter) error { return x.data.EachSummary(x.request.Context(), f, periods, write) })
	if err != nil {
		return err
	}
	return file.Close()
}

// summaryRows writes summaries to a table with the columns readingfile.SummaryColumns.
type summaryRows struct {
	table.Writer
	times timeCells

	series  series.Series // of the latest row
	name    string        // of that series
	numbers []byte
	cells   []table.Cell
}

func (r *summaryRows) Write(s *api.Summary) error {
	if s.Series != r.series || r.name == "" {
		r.series = s.Series
		r.name = readingfile.SeriesName(s.Series)
	}
	mean, _ := series.Double(s.Mean) // a mean is finite
	numbers := [...]series.Number{series.Uint(uint64(s.Source)), series.Int(int64(s.Count)), s.Min, s.Max, mean, s.Last}
	var ends [len(numbers)]int
	r.numbers = r.numbers[:0]
	for i, n := range numbers {
		r.numbers = n.AppendText(r.numbers)
		ends[i] = len(r.numbers)
	}
	texts := string(r.numbers) // one allocation for all cells
	r.cells = append(r.cells[:0], r.times.of(s.Start), table.Text(texts[:ends[0]]), table.Text(s.SourceName), table.Text(r.name))
	for i := 1; i < len(ends); i++ {
		r.cells = append(r.cells, table.Number(texts[ends[i-1]:ends[i]]))
	}
	r.cells = append(r.cells, table.Text(s.Series.Unit), table.Text(s.Endpoint))
	return r.Row(r.cells...)
}
