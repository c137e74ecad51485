package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/node/core/table"
	"dormouse/node/service/consumption"
)

// saySampleSize warns if the node has examined only some of the devices for its proposals.
func (c *consumptionCommand) saySampleSize(list *consumption.Proposals) {
	if int64(list.Sampled) < list.Devices {
		_ = c.say("The proposal is based on a sample of %d out of %d devices.", list.Sampled, list.Devices)
	}
}

func (c *consumptionCommand) printSeries(query url.Values) error {
	list, err := c.proposals(query)
	switch {
	case err != nil:
		return err
	case c.json:
		return json.NewEncoder(c.Out).Encode(list)
	case len(list.Series) == 0:
		return c.say("The selected devices have no measurements.")
	}
	c.saySampleSize(&list)
	rows := [][]string{{"SERIES", "UNIT", "KIND", "INTERVAL", "DEVICES"}}
	for _, p := range list.Series {
		rows = append(rows, []string{p.Series, p.Unit, orNone(string(p.Kind)), orNone(p.Interval), strconv.Itoa(p.Devices)})
	}
	return c.printRows(rows)
}

func (c *consumptionCommand) printDevices(address string) error {
	var result consumption.Result[consumption.DeviceRow]
	if err := c.ask(http.MethodGet, address, nil, &result); err != nil {
		return err
	}
	if len(result.Rows) == 0 && len(c.selected.devices) == 1 {
		return c.say("The device was not in service during this range.")
	}
	if len(result.Rows) == 0 {
		return c.say("No devices match the filter.")
	}
	if c.readings {
		return c.printReadings(&result)
	}
	rows := [][]string{{"DEVICE", "PERIOD", "VALUE", "UNALLOCATED", "READINGS", "FLAGS"}}
	for _, r := range result.Rows {
		readings := strconv.Itoa(r.Readings)
		if r.Expected != nil {
			readings += " of " + strconv.Itoa(*r.Expected)
		}
		rows = append(rows, []string{
			r.Name, r.Period, c.quantity(r.Value), c.unallocated(r.Unallocated), readings, orNone(strings.Join(r.Flags, " ")),
		})
	}
	return c.printWithTotals(rows, result.Totals, result.Range)
}

// printReadings prints the rows with their first and last readings.
func (c *consumptionCommand) printReadings(result *consumption.Result[consumption.DeviceRow]) error {
	if result.Range != nil { // a meter comes before its replacement, which has the same name
		slices.SortStableFunc(result.Rows, func(a, b consumption.DeviceRow) int {
			return cmp.Or(search.CompareTexts(a.Name, b.Name), strings.Compare(a.FirstReadingTime, b.FirstReadingTime))
		})
	}
	rows := [][]string{{"DEVICE", "ENDPOINT", "FIRST", "FIRST AT", "LAST", "LAST AT", "VALUE", "UNALLOCATED", "FLAGS"}}
	for _, r := range result.Rows {
		rows = append(rows, []string{
			r.Name, r.Endpoint, c.quantity(r.FirstReading), orNone(r.FirstReadingTime), c.quantity(r.LastReading),
			orNone(r.LastReadingTime), c.quantity(r.Value), c.unallocated(r.Unallocated), orNone(strings.Join(r.Flags, " ")),
		})
	}
	if result.Range != nil {
		return c.printWithTotals(rows, []consumption.Total{*result.Range}, nil)
	}
	rows[0] = append(rows[0], "PERIOD")
	for i, r := range result.Rows {
		rows[i+1] = append(rows[i+1], r.Period)
	}
	return c.printWithTotals(rows, result.Totals, nil)
}

// totalHeader names the cells that totalCells returns.
var totalHeader = []string{"PERIOD", "TOTAL", "UNALLOCATED", "DEVICES", "COMPLETE", "INCOMPLETE", "MISSING"}

func (c *consumptionCommand) totalCells(t consumption.Total) []string {
	return []string{
		t.Period, c.quantity(t.Value), c.unallocated(t.Unallocated),
		strconv.Itoa(t.Devices), strconv.Itoa(t.Complete), strconv.Itoa(t.Incomplete), strconv.Itoa(t.Missing),
	}
}

func (c *consumptionCommand) printGroups(address string) error {
	var result consumption.Result[consumption.GroupRow]
	if err := c.ask(http.MethodGet, address, nil, &result); err != nil {
		return err
	}
	rows := [][]string{append([]string{"GROUP"}, totalHeader...)}
	for _, r := range result.Rows {
		rows = append(rows, append([]string{r.Name}, c.totalCells(r.Total)...))
	}
	return c.printWithTotals(rows, result.Totals, result.Range)
}

// printWithTotals prints a table, and the totals as a second table unless a single device is selected. The total of
// the whole range may be nil.
func (c *consumptionCommand) printWithTotals(rows [][]string, totals []consumption.Total, whole *consumption.Total) error {
	if err := c.printRows(rows); err != nil || len(c.selected.devices) == 1 {
		return err
	}
	rows = [][]string{totalHeader}
	for _, t := range totals {
		rows = append(rows, c.totalCells(t))
	}
	if whole != nil && len(totals) > 1 {
		rows = append(rows, c.totalCells(*whole))
	}
	return c.printSection(rows)
}

// quantity formats an amount with its unit. The amount is nil if it is missing.
func (c *consumptionCommand) quantity(a *metering.Amount) string {
	switch {
	case a == nil:
		return orNone("")
	case c.unit == consumption.NoUnit:
		return a.String()
	}
	return a.String() + " " + c.unit
}

func (c *consumptionCommand) unallocated(a metering.Amount) string {
	if a.IsZero() {
		return orNone("")
	}
	return c.quantity(&a)
}

// exportFormat returns the format of the export that the flags ask for, or "" if they ask for none.
func (c *consumptionCommand) exportFormat() (string, error) {
	if c.output == "-" {
		c.output = ""
		c.csv = true
	}
	extension := strings.ToLower(strings.TrimPrefix(filepath.Ext(c.output), "."))
	switch {
	case !c.csv && c.output == "":
		return "", nil
	case c.json || c.listSeries:
		return "", wrong("--output and --csv cannot be combined with --json or --list-series")
	case c.csv && extension == consumption.Excel:
		return "", wrong("--output names an Excel file, but --csv asks for CSV")
	case c.csv:
		return consumption.CSV, nil
	case extension != consumption.CSV && extension != consumption.Excel:
		return "", wrong("--output %q is not valid: the name of the file must end in .csv or .xlsx", c.output)
	}
	return extension, nil
}

// export downloads the file to --output, or prints it as CSV.
func (c *consumptionCommand) export(query url.Values, format string) error {
	query.Set("format", format)
	return c.exportTo(c.output, func(ctx context.Context, to io.Writer, isFile bool) error { return c.download(ctx, query, to, isFile) })
}

// download copies the export to a writer. Unless toFile is true, it writes only whole lines of CSV, without the byte
// order mark and the carriage returns that spreadsheets need.
func (c *consumptionCommand) download(ctx context.Context, query url.Values, to io.Writer, toFile bool) error {
	body, err := c.api.withoutTimeout().stream(ctx, http.MethodGet, consumption.ExportPath+"?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	defer body.Close()
	if query.Get("format") == consumption.Excel {
		err = copyWorkbook(to, body)
	} else {
		err = copyCSV(to, body, toFile)
	}
	if err != nil {
		return fmt.Errorf("the export is incomplete: %w", err)
	}
	return nil
}

// errExportAborted is the error for an export whose content shows that it is incomplete. The node also aborts the
// connection, but a proxy may hide that.
var errExportAborted = errors.New("the node has aborted it, and its log gives the reason")

// copyCSV copies an export line by line; see download.
func copyCSV(to io.Writer, from io.Reader, toFile bool) error {
	lines := bufio.NewReader(from)
	for isFirst := true; ; isFirst = false {
		line, err := lines.ReadString('\n')
		switch {
		case err == io.EOF && line == "" && !isFirst:
			return nil
		case err == io.EOF || line == consumption.IncompleteMark:
			return errExportAborted
		case err != nil:
			return err
		case !toFile:
			line = strings.TrimSuffix(strings.TrimPrefix(line, table.ByteOrderMark), "\r\n") + "\n"
		}
		if _, err := io.WriteString(to, line); err != nil {
			return err
		}
	}
}

// copyWorkbook copies an Excel file, and checks that it ends with the record that closes a ZIP archive.
func copyWorkbook(to io.Writer, from io.Reader) error {
	const recordLength, signature = 22, "PK\x05\x06"
	tail := &lastBytes{count: recordLength}
	if _, err := io.Copy(io.MultiWriter(to, tail), from); err != nil {
		return err
	}
	if !bytes.HasPrefix(tail.kept, []byte(signature)) {
		return errExportAborted
	}
	return nil
}

// lastBytes is a writer that keeps only the last count bytes.
type lastBytes struct {
	count int
	kept  []byte
}

func (l *lastBytes) Write(b []byte) (int, error) {
	l.kept = append(l.kept, b[max(0, len(b)-l.count):]...)
	l.kept = l.kept[max(0, len(l.kept)-l.count):]
	return len(b), nil
}
