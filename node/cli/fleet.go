package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/textfile"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/human"
	"dormouse/internal/util/localpath"
	"dormouse/internal/util/msgcode"
	"dormouse/node/core/table"
)

// bulkPath is where files of registrations go.
const bulkPath = platform.RegistrationsPath + "/bulk"

// maxWorkbookText limits the size that the rows of a workbook have as CSV, in bytes.
const maxWorkbookText = 5 * provision.MaxFile

// files are the verbs of `dormouse devices` that take or give many at a time.
type files struct {
	form     string // of what is imported
	encoding string // of what is imported; "" for Unicode
	problems string // the path of the list of failed lines, or ""
	update   bool   // registered devices are changed
	keys     bool   // are exported, too
}

// sendFile uploads a file, a CSV in as many parts as it needs, and prints the lines that
// are not done.
func (p *people) sendFile(method string, f files) error {
	text, err := p.read(p.arguments[0])
	if err != nil {
		return err
	}
	isTable := f.form == "" || f.form == "csv" || f.form == "xlsx"
	if isTable && table.IsWorkbook(text) { // the file is converted here, so that it can be split
		o := table.WorkbookOptions{MaxSize: maxWorkbookText, ToDelete: method == http.MethodDelete}
		text, err = table.ConvertWorkbook(context.Background(), text, o)
	} else {
		text, err = decodeDeviceFile(text, f.encoding)
	}
	if err != nil {
		return err
	}
	list := []part{{text, 0}}
	if isTable {
		list, err = parts(text, provision.MaxFile)
	}
	if err != nil {
		return err
	}
	// Polling for the progress can exceed the tenant's quota of requests per second.
	p.api.http.Transport = throttledTransport{cmp.Or(p.api.http.Transport, http.DefaultTransport)}
	problems, err := createProblemsFile(f.problems, p.arguments[0])
	if err != nil {
		return err
	}
	failed := newFailedLines(problems)
	err = p.sendParts(method, f, list, failed)
	err = cmp.Or(err, failed.list.Close(), problems.Close())
	isShortened := failed.print(p.Out)
	if isShortened && f.problems == "" {
		_ = p.say(hintOfProblemsFlag)
	}
	if err == nil && failed.count > 0 {
		return fmt.Errorf("%s of the file could not be processed", human.Count(failed.count, "line"))
	}
	return err
}

func (p *people) sendParts(method string, f files, list []part, failed *failedLines) error {
	for i, part := range list {
		if len(list) > 1 {
			_ = p.say("Uploading part %d of %d.", i+1, len(list))
		}
		err := p.sendPart(method, f, part, failed)
		if err != nil && i+1 < len(list) {
			return fmt.Errorf("%w\nThe parts after part %d were not uploaded, so run the command again", err, i+1)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// fileFlags declares the flags of all commands that read a file of devices.
func (f *files) fileFlags(flags *flagSet) {
	declareProblemsFlag(flags, &f.problems)
	flags.StringVar(&f.encoding, "encoding", "", "the `ENCODING` of a text file that is not UTF-8 and has no byte order mark, "+
		"such as windows-1252 or windows-1250")
}

// decodeDeviceFile is provision.Decode with errors in the words of the command line.
func decodeDeviceFile(file []byte, encoding string) ([]byte, error) {
	text, err := provision.Decode(file, encoding)
	if err == nil {
		return text, nil
	}
	message := err.Error()
	_, isInvalid := errors.AsType[*textfile.Error](err)
	if isInvalid {
		message += ", with --encoding"
	}
	return nil, errors.New(message)
}

func (p *people) read(name string) ([]byte, error) {
	if name == "-" {
		return io.ReadAll(p.In)
	}
	if err := localpath.Check(name); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("cannot read the input file: %w", err)
	}
	return text, nil
}

// sendPart waits for the end of its operation and adds the lines that are not done to failed.
func (p *people) sendPart(method string, f files, sent part, failed *failedLines) error {
	query := url.Values{"format": {f.form}}
	if f.update {
		query.Set("update", "true")
	}
	answer, err := p.api.withoutTimeout().do(method, bulkPath+"?"+query.Encode(), sent.text)
	if err != nil {
		return err
	}
	op, err := platform.ParseOperation(answer)
	if err != nil {
		return err
	}
	accepted := op.ID
	began := time.Now()
	for last := ""; err == nil && op.Status != platform.Successful && op.Status != platform.Failed; {
		time.Sleep(filePollPause(time.Since(began)))
		if answer, err = p.api.do(http.MethodGet, platform.OperationsPath+"/"+op.ID.String(), nil); err == nil {
			op, err = platform.ParseOperation(answer)
		}
		hasEnded := op.Status == platform.Successful || op.Status == platform.Failed
		if err == nil && op.Result != last && (hasEnded || p.IsErrTerminal()) { // a log gets no running totals
			last = op.Result
			_ = p.say("%s", last)
		}
	}
	if err != nil {
		return fmt.Errorf("%w\nThe node had already accepted the upload, and continues to process it, also after a "+
			"restart. To see the result, run: %s", err, p.hint("operations show", accepted))
	}
	if op.Result == "" && op.Failure != "" {
		return errors.New(op.Failure)
	}
	p.tellUnknown(sent.text, op.Result)
	return p.collectFaults(op.ID, sent.before, failed)
}

// tellUnknown names the columns that are no fields, where the node did not.
func (p *people) tellUnknown(text []byte, told string) {
	r, err := provision.NewReader(bytes.NewReader(text), provision.Options{})
	if err != nil || len(r.Unknown()) == 0 || strings.Contains(told, r.Unknown()[0]) {
		return
	}
	_ = p.say("These columns are unknown, and were ignored: %s.", printable(strings.Join(r.Unknown(), ", ")))
}

// filePollPause returns the pause before the next request for the progress of a file. The pause grows with the time that
// has been waited, so that it prolongs a short import as little as a long one.
func filePollPause(waited time.Duration) time.Duration {
	return min(max(waited/24, 15*time.Millisecond), 500*time.Millisecond)
}

// collectFaults adds the lines that are not done to failed; before is how many lines of
// the file came in other parts.
func (p *people) collectFaults(id ids.Operation, before int, failed *failedLines) error {
	var results bytes.Buffer
	if err := p.api.copy(bulkPath+"/"+id.String()+"/results?withCodes=true", &results); err != nil {
		return err
	}
	r := csv.NewReader(&results)
	r.Comma = ';'
	r.FieldsPerRecord = 6
	rows, err := r.ReadAll()
	if err == nil && len(rows) == 0 {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return fmt.Errorf("the device file was uploaded, but the server's report of the results cannot be read: %w", err)
	}
	endpoint := provision.Fields()[0].Column
	hint := false
	var inSeveralGroups []string
	for _, row := range rows[1:] {
		code := msgcode.OfImportedLine(msgcode.Code(row[5]), row[4])
		differs := code == msgcode.Differs
		hint = hint || differs
		if code == msgcode.InOtherGroups {
			inSeveralGroups = append(inSeveralGroups, shown(provision.Unguard(row[1])))
		}
		if result := row[2]; result == "created" || result == "updated" || result == "deleted" || result == "duplicate" && row[3] == endpoint && !differs {
			continue // it was done, or has been before
		}
		line, _ := strconv.Atoi(row[0])
		err = failed.add(line+before, provision.Unguard(row[1]), row[2], row[3], row[4])
		if err != nil {
			return fmt.Errorf("cannot write the list of problems: %w", err)
		}
	}
	if hint {
		_ = p.say("To change existing devices whose settings differ from the file, use --update.")
	}
	p.tellOtherGroups(inSeveralGroups)
	return nil
}

// tellOtherGroups names the devices whose PATH has changed, but that have not left all their other groups.
func (p *people) tellOtherGroups(devices []string) {
	const maxNamed = 20
	if len(devices) == 0 {
		return
	}
	list := strings.Join(devices[:min(len(devices), maxNamed)], ", ")
	if len(devices) > maxNamed {
		list += fmt.Sprintf(" and %d more", len(devices)-maxNamed)
	}
	_ = p.say("These devices have joined the group in PATH, and also remain in other groups: %s.", list)
}

func (p *people) export(selected *selection, keys bool) error {
	filter, err := selected.reviewForExport(p)
	query := url.Values{"keys": {strconv.FormatBool(keys)}}
	if filter != "" {
		query.Set("q", filter)
	}
	if err == nil && keys {
		err = selected.confirm(p, query)
	}
	if err != nil {
		return err
	}
	if keys {
		p.warnOfMissingKeys(filter)
	}
	return p.printCSV(bulkPath + "?" + query.Encode())
}

// part is a piece of a CSV file with its header.
type part struct {
	text   []byte
	before int // lines of text that came in earlier parts, but for the header
}

// parts cuts a CSV file between its lines, so that each part has at most so many bytes.
func parts(text []byte, most int) (list []part, _ error) {
	if len(text) <= most {
		return []part{{text, 0}}, nil
	}
	r, err := provision.NewReader(bytes.NewReader(text), provision.Options{Names: true, MaxFile: int64(len(text))})
	if errors.Is(err, provision.ErrSecondHeader) { // the node would see it in only one part
		return nil, err
	}
	if err != nil {
		return []part{{bytes.ToValidUTF8(text[:most], nil), 0}}, nil // the node says what is wrong with the header
	}
	header := text[:r.Offset()]
	var body []byte
	lines, before := 0, 0
	for r.Offset() < len(text) {
		start := r.Offset()
		r.SkipRecord()
		line := text[start:r.Offset()]
		if len(header)+len(body)+len(line) > most && len(body) > 0 {
			list = append(list, part{append(header[:len(header):len(header)], body...), before})
			body, before = nil, lines
		}
		body = append(body, line...)
		lines += bytes.Count(line, []byte{'\n'})
	}
	return append(list, part{append(header[:len(header):len(header)], body...), before}), nil
}
