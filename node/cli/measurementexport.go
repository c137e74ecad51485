package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"dormouse/node/api"
)

// incompleteMark is appended to the output of an export that has failed. It contains an unclosed quote,
// so that CSV and JSON parsers also fail on the output.
const incompleteMark = "\"INCOMPLETE: the export failed here.\n"

// export writes all matching measurements to standard output or to the --output file, as they arrive.
func (m *measurementsCommand) export() error {
	format, err := m.exportFormat()
	if err != nil {
		return err
	}
	query, err := m.selectionQuery()
	if err != nil {
		return err
	}
	x := measurementExport{measurementsCommand: m, node: m.api.withoutTimeout(), fileFormat: format}
	return m.exportTo(m.output, func(ctx context.Context, to io.Writer, isFile bool) error {
		stdout, isTerminal := m.fileOutput()
		x.to = to
		x.forExcel = isFile
		if format == "parquet" && !isFile {
			x.to = stdout // without the escaping of control characters
		}
		if isFile || !isTerminal && m.IsErrTerminal() {
			x.progress = m.showProgress("Exporting")
			defer x.progress.end()
		}
		return x.copyAll(ctx, query)
	})
}

// exportFormat checks the flags that describe the file, and returns its format: csv, jsonl or parquet.
func (m *measurementsCommand) exportFormat() (string, error) {
	format := strings.ToLower(m.format)
	named := strings.TrimPrefix(strings.ToLower(filepath.Ext(m.output)), ".")
	_, isPeriod := api.SummaryPeriods[m.every]
	_, isTerminal := m.fileOutput()
	switch {
	case format != "" && format != "csv" && format != "parquet":
		return "", wrong("--format must be csv or parquet")
	case m.every != "" && !isPeriod:
		return "", wrong("--every must be hour, day or month")
	case m.json && (format != "" || m.every != "" || named == "parquet"):
		return "", wrong("--json cannot be combined with --format, --every or a .parquet file")
	case named == "xlsx" || named == "json" && !m.json:
		return "", wrong("--output names a .%s file, but the export format is CSV or Parquet, or JSON lines if you specify --json", named)
	case format != "" && format != named && (named == "csv" || named == "parquet"):
		return "", wrong("--output names a .%s file, but --format is %s", named, format)
	case format == "parquet" && isTerminal && (m.output == "" || m.output == "-"):
		return "", wrong("a Parquet file cannot be shown in a terminal: use --output, or redirect the output to a file")
	case m.json:
		return "jsonl", nil
	case named == "parquet":
		return named, nil
	}
	return cmp.Or(format, "csv"), nil
}

// exportTo lets write export to a file, or to standard output if path is empty or a dash. A signal ends the export.
// An incomplete export does not replace the file, and ends with incompleteMark on standard output.
func (inv *invocation) exportTo(path string, write func(ctx context.Context, to io.Writer, isFile bool) error) error {
	ctx, stop, err := inv.untilSignal()
	if err != nil {
		return err
	}
	defer stop()
	if path != "" && path != "-" {
		err = replaceFile(path, func(file io.Writer) error { return write(ctx, file, true) })
	} else {
		err = write(ctx, inv.Out, false)
		if err != nil {
			fmt.Fprint(inv.Out, incompleteMark)
		}
	}
	if err != nil && ctx.Err() != nil {
		_ = inv.say("The export was interrupted.")
		return ending(Interrupted)
	}
	return err
}

// selectionQuery returns the query parameters that select the measurements, except for --series. It fails if no device is
// selected.
func (m *measurementsCommand) selectionQuery() (url.Values, error) {
	err := m.checkArguments()
	if err != nil {
		return nil, err
	}
	if !m.selected.isSet() || m.selected.isOnlyDevices() {
		return m.query()
	}
	query, err := m.entryQuery()
	if err != nil {
		return nil, err
	}
	filter, err := m.selected.reviewForExport(m.invocation)
	query.Set("q", filter)
	return query, err
}

// untilSignal returns a context that is cancelled by Ctrl-C or SIGTERM. It prompts for the password
// before it catches the signals, so that Ctrl-C can still abort the prompt.
func (inv *invocation) untilSignal() (ctx context.Context, stop func(), err error) {
	if inv.api.token == "" {
		if _, err := inv.api.password(); err != nil {
			return nil, nil, err
		}
	}
	ctx, stop = untilSignal()
	return ctx, stop, nil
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
