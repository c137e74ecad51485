package cli

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// exportFlags declares the flags that only `dormouse alarms export` has.
func (a *alarmsCommand) exportFlags(f *flagSet) {
	f.StringVar(&a.output, "output", "", "write to this `FILE` instead of standard output")
	f.StringVar(&a.format, "format", "", "write this `FORMAT`: csv or xlsx; the default is xlsx for a file whose name "+
		"ends in .xlsx, and otherwise csv")
}

// export writes the matching alarms, as the node formats them, to standard output or to the --output file.
func (a *alarmsCommand) export() error {
	named := strings.TrimPrefix(strings.ToLower(filepath.Ext(a.output)), ".")
	if named != "csv" && named != "xlsx" {
		named = ""
	}
	format := cmp.Or(strings.ToLower(a.format), named, "csv")
	stdout, isTerminal := a.fileOutput()
	isPrinted := a.output == "" || a.output == "-"
	switch {
	case format != "csv" && format != "xlsx":
		return wrong("--format must be csv or xlsx")
	case named != "" && named != format:
		return wrong("--output names a .%s file, but --format is %s", named, format)
	case format == "xlsx" && isPrinted && isTerminal:
		return wrong("an Excel file cannot be shown in a terminal: use --output, or redirect the output to a file")
	}
	query, err := a.alarmQuery(series.Statuses, openStatuses)
	if err != nil {
		return err
	}
	query.Set("format", format)
	query.Set("timeZone", a.zoneName)
	ctx, stop, err := a.untilSignal()
	if err != nil {
		return err
	}
	defer stop()
	response, err := a.api.withoutTimeout().client().Send(ctx, http.MethodGet, platform.AlarmsPath+"?"+query.Encode(), nil, nil)
	if err != nil {
		return a.api.explain(err)
	}
	defer response.Body.Close()
	write := func(to io.Writer) error {
		if _, err := io.Copy(to, response.Body); err != nil {
			return fmt.Errorf("cannot write the exported alarms: %w", err)
		}
		return nil
	}
	switch {
	case !isPrinted:
		return replaceFile(a.output, write)
	case isTerminal:
		return copyCSV(a.Out, response.Body, false)
	}
	err = write(stdout)
	if err != nil {
		fmt.Fprint(stdout, "\n"+incompleteMark)
	}
	return err
}
