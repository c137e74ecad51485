package traffic

import (
	"errors"
	"maps"
	"net/url"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/node/core/table"
)

// A Getter sends a GET request to the API, and decodes the response into result.
type Getter func(path string, query url.Values, result any) error

// EachPage calls visit with all devices that a query selects, in the order of their IDs. It calls visit at least once.
func EachPage(get Getter, query url.Values, visit func([]Device) error) error {
	query = maps.Clone(query)
	query.Set("by", ByID)
	query.Set("pageSize", strconv.Itoa(MaxLimit))
	for month := ""; ; {
		var page Ranking
		err := get(platform.TrafficPath, query, &page)
		if err != nil {
			return err
		}
		if month != "" && page.Month != month {
			return errors.New("a new month has begun during the export, so start it again")
		}
		month = page.Month
		err = visit(page.Devices)
		if err != nil || len(page.Devices) < MaxLimit {
			return err
		}
		query.Set("after", page.Devices[MaxLimit-1].ID)
	}
}

// File writes devices as the rows of a table. It calls Open before the first row, so an earlier error leaves no file.
type File struct {
	Open func() table.Writer
	out  table.Writer
}

// Write adds a row for each device.
func (f *File) Write(devices []Device) error {
	if f.out == nil {
		f.out = f.Open()
		var header []table.Cell
		for _, name := range append([]string{"name", "endpoint", "id", "month"}, CounterNames()...) {
			header = append(header, table.Text(name))
		}
		if err := f.out.Row(header...); err != nil {
			return err
		}
	}
	for _, d := range devices {
		row := []table.Cell{table.Text(d.Name), table.Text(d.Endpoint), table.Text(d.ID), table.Text(d.Traffic.Month)}
		for _, c := range Counters {
			row = append(row, table.Number(strconv.FormatInt(c.Of(&d.Traffic), 10)))
		}
		if err := f.out.Row(row...); err != nil {
			return err
		}
	}
	return nil
}

// IsOpen reports whether Write has been called.
func (f *File) IsOpen() bool { return f.out != nil }

// Close completes a file that is open.
func (f *File) Close() error { return f.out.Close() }
