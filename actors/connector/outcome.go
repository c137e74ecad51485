package connector

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"strconv"

	"dormouse/internal/domain/provision"
	"dormouse/internal/util/msgcode"
)

// Result is what became of one line of a file, or of one device.
type Result uint8

const (
	Created   Result = iota // the device is registered by this job
	Duplicate               // it, or an identity of it, was registered before
	Deleted                 // the device is deleted by this job
	Missing                 // there is no such device
	Migrated                // its records were written again
	Current                 // they were as they should be
	Fault                   // nothing was done, for the reason that the outcome names
	Updated                 // the device is changed by this job
	results
)

var resultNames = [results]string{"created", "duplicate", "deleted", "missing", "migrated", "current", "error", "updated"}

func (r Result) String() string {
	if r < results {
		return resultNames[r]
	}
	return ""
}

// Outcome is that of one line of a file, or of one device that a command concerned.
type Outcome struct {
	Line    int    // of the file, from 1
	Name    string // the endpoint, "" where the line has none that can be read
	Result  Result
	Column  string // of the file, "" for a fault of the line as a whole
	Reason  string // a sentence's second half, whose subject is the column; never a value
	Differs bool   // a Duplicate whose line says something else than the device has

	Code msgcode.Code // the meaning of the remark in Reason, if any
}

// ResultsHeader is the first line of a file of results; AppendRow appends the others.
const ResultsHeader = "line;endpoint id;result;column;reason\r\n"

// CodedResultsHeader is the first line of a file of results whose rows come from GuardCodedRows.
const CodedResultsHeader = "line;endpoint id;result;column;reason;code\r\n"

// AppendRow appends the outcome as a line of a file of results.
func (o *Outcome) AppendRow(dst []byte) []byte {
	dst = strconv.AppendInt(dst, int64(o.Line), 10)
	for _, cell := range [...]string{o.Name, o.Result.String(), o.Column, o.Reason} {
		dst = provision.AppendCell(append(dst, ';'), cell)
	}
	if o.Code != "" {
		dst = append(append(dst, ';'), o.Code...)
	}
	return append(dst, '\r', '\n')
}

// GuardRows returns rows that AppendRow wrote, with provision.Guard applied to each cell. It omits their codes.
func GuardRows(rows []byte) (guarded []byte, err error) { return guardRows(rows, resultColumns) }

// GuardCodedRows is like GuardRows, but ends each row with a cell for its code.
func GuardCodedRows(rows []byte) ([]byte, error) { return guardRows(rows, resultColumns+1) }

// resultColumns is the number of columns in ResultsHeader.
const resultColumns = 5

func guardRows(rows []byte, columns int) (guarded []byte, err error) {
	r := csv.NewReader(bytes.NewReader(rows))
	r.Comma, r.FieldsPerRecord = ';', -1
	all, err := r.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("cannot read stored results: %w", err)
	}
	for _, row := range all {
		if len(row) < resultColumns {
			return nil, fmt.Errorf("cannot read stored results: %w", csv.ErrFieldCount)
		}
		for _, cell := range append(row, "")[:columns] {
			guarded = append(provision.AppendCell(guarded, provision.Guard(cell)), ';')
		}
		guarded = append(guarded[:len(guarded)-1], '\r', '\n')
	}
	return guarded, nil
}
