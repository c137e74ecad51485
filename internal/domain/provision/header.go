package provision

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/tabletext"
)

// ErrHeader is wrapped where the first line of a file does not name columns: no
// line can be read then.
var ErrHeader = errors.New("the header")

// ErrSecondHeader is wrapped, together with ErrHeader, if a file has several tables with different columns.
var ErrSecondHeader = errors.New("differs from the first one, so the lines below it have other columns: import each table from a file of its own")

// MaxColumns bounds the columns of a file.
const MaxColumns = 256

// header says which field each column has.
type header struct {
	delimiter byte
	cells     []string
	fields    []int // index into the table; -1: none; unnamed: none so far
	unknown   []string
	known     int // columns that are fields
	remark    int // the number of RemarkColumn, from 1; 0: there is none
	details   []detailColumn
}

// unnamed is the field of a column without a name. It is unknown once there is text in it.
const unnamed = -2

// columnNames are the fields by what plainName makes of their names in CSV and in JSON.
var columnNames = func() map[string]int {
	names := make(map[string]int)
	for i := range devices.columns {
		f := &devices.columns[i].Field
		for _, name := range []string{f.Column, f.Name, f.Also} {
			if name != "" {
				names[plainName(name)] = i
			}
		}
	}
	return names
}()

// plainName is the name of a column without what people write in different ways: the case of
// letters, blanks, _ and -.
func plainName(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}

// usualHeader ends the refusal of a header with the names that most files need.
const usualHeader = "For devices with a pre-shared key, use this header: endpoint id,securityMode,lwm2m psk_id,lwm2m psk_key"

// maxPreamble bounds the lines above the header: a title, empty rows, comments, "sep=;".
const maxPreamble = 20

// findHeader reads the first line that is a header. n is where it ends. If there is none,
// the error is about the line that names the most columns.
func findHeader(b string, o Options) (h header, n int, err error) {
	most := -1
	for range maxPreamble + 1 {
		candidate, length, fault := parseHeader(b[n:], o)
		if fault == nil {
			return candidate, n + length, nil
		}
		if candidate.known > most {
			most, err = candidate.known, fault
		}
		n += tabletext.LineLength(b[n:])
	}
	return h, 0, err
}

// parseHeader reads the first line; the delimiter is the one that makes the most
// names of columns out of it. n is where the line ends.
func parseHeader(b string, o Options) (h header, n int, err error) {
	best, reason := 0, ""
	for _, delimiter := range []byte(tabletext.Delimiters) {
		csv := tabletext.Splitter{Delimiter: delimiter}
		end, fault := csv.Split(b)
		if fault != "" {
			reason = fault
			continue
		}
		if candidate, known := headerOf(csv.Cells, delimiter); known > best {
			h, n, best = candidate, end, known
			h.known = known
		}
	}
	switch {
	case strings.TrimSpace(b) == "":
		return h, 0, fmt.Errorf("%w is missing: the file is empty", ErrHeader)
	case best > 0 && slices.ContainsFunc(h.unknown, func(name string) bool { return strings.Contains(name, "\r") }):
		return h, 0, fmt.Errorf("%w has no valid line ending: lines must end with LF or CR LF, not with CR alone", ErrHeader)
	case best > 0:
		if o.Names {
			h.onlyNames()
		}
		return h, n, h.check(o.Names || o.Partial)
	case reason != "":
		return h, 0, fmt.Errorf("%w %s", ErrHeader, reason)
	}
	return h, 0, fmt.Errorf("%w contains no known column: the first line must list the column names, separated by commas, "+
		"semicolons or tabs. %s", ErrHeader, usualHeader)
}

// headerOf looks the cells up; known counts those that are columns.
func headerOf(cells []string, delimiter byte) (h header, known int) {
	h.delimiter = delimiter
	h.cells = cells
	for i, name := range cells {
		field, found := columnNames[plainName(name)]
		switch {
		case found:
			known++
		case name == "":
			field = unnamed
		case isDetailColumn(plainName(name)):
			field, h.details = -1, append(h.details, detailColumn{i, strings.Clone(plainName(name))})
		case plainName(name) == RemarkColumn:
			field, h.remark = -1, i+1
		default:
			field = -1
			h.unknown = append(h.unknown, strings.Clone(name))
		}
		h.fields = append(h.fields, field)
	}
	return h, known
}

// conflictsWith reports whether the cells of a line are a header with other columns than h. Such a line has the name of the
// endpoint's column, and either most of its cells name known columns, or one names an unknown column of h.
func (h *header) conflictsWith(cells []string) bool {
	namesEndpoint := func(cell string) bool {
		if cell == "" || strings.ContainsAny(cell, "0123456789") { // rules out most values quickly
			return false
		}
		field, found := columnNames[plainName(cell)]
		return found && field == devices.names["endpointId"]
	}
	if !slices.ContainsFunc(cells, namesEndpoint) {
		return false
	}
	other, known := headerOf(cells, h.delimiter)
	known += len(other.details)
	isSame := slices.EqualFunc(cells, h.cells, func(a, b string) bool { return plainName(a) == plainName(b) })
	isLikeFirst := slices.ContainsFunc(other.unknown, func(name string) bool { return slices.Contains(h.cells, name) })
	return !isSame && (known > max(len(other.unknown), 1) || isLikeFirst)
}

// onlyNames passes over what is not the endpoint's name; nothing else is asked of the file.
func (h *header) onlyNames() {
	h.unknown, h.details = nil, nil
	for i, f := range h.fields {
		if f != devices.names["endpointId"] {
			h.fields[i] = -1
		}
	}
}

// check refuses a header with which every line would have the same fault.
func (h *header) check(names bool) error {
	if len(h.fields) > MaxColumns {
		return fmt.Errorf("%w has %d columns, but the limit is %d", ErrHeader, len(h.fields), MaxColumns)
	}
	var missing []string
	for i := range devices.columns {
		f := &devices.columns[i].Field
		if f.Need == NeedAlways && !h.has(i) && (!names || f.Name == "endpointId") {
			missing = append(missing, f.Column)
		}
	}
	if len(missing) > 0 && names {
		return fmt.Errorf("%w has no column %s", ErrHeader, missing[0])
	} else if len(missing) > 0 {
		return fmt.Errorf("%w has no column %s. %s", ErrHeader, strings.Join(missing, " and no column "), usualHeader)
	}
	return h.checkDetails()
}

// CheckUpdate returns an error that wraps ErrHeader if the file is read as an update, and could neither add a device nor
// change one.
func (r *Reader) CheckUpdate() error {
	h := &r.header
	isSetting := func(field int) bool { return field >= 0 && field != devices.names["endpointId"] }
	if !r.partial || r.names || len(h.details) > 0 || slices.ContainsFunc(h.fields, isSetting) {
		return nil
	}
	if len(h.unknown) == 0 {
		return fmt.Errorf("%w has no column besides the endpoint name, so the update would change nothing. "+
			"Add a column for each value that you want to change", ErrHeader)
	}
	return fmt.Errorf("%w has no known column besides the endpoint name, so the update would change nothing. The column %.60q is unknown: "+
		"correct its name, or write %s before the name to store its values as an attribute", ErrHeader, h.unknown[0], attributes.Prefix)
}

func (h *header) has(field int) bool {
	return slices.Contains(h.fields, field)
}
