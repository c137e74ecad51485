package source

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/table"
)

// Role says what a column holds.
type Role string

// The roles of columns.
const (
	Ignored       Role = ""
	HoldsDevice   Role = "device"
	HoldsTime     Role = "time"      // the date and the time of day
	HoldsDate     Role = "date"      // another column may have the time of day
	HoldsOnlyDate Role = "only-date" // no column has the time of day, whatever the others look like
	HoldsClock    Role = "clock"     // the time of day
	HoldsSeries   Role = "series"    // the name of each row's series
	HoldsUnit     Role = "unit"
	HoldsType     Role = "type"
	HoldsValues   Role = "values"
)

// Outline describes the table that was found in the first rows of a file, with a proposed role for each column. A front end
// shows it to the user, and changes the roles as the user chooses. [Outline.Options] then converts the roles into the options
// of an import.
type Outline struct {
	// Table has the options with which an import finds this table: the encoding, the delimiter or the sheet, and the header row.
	Table   Options
	Columns []OutlineColumn
	// Titles has the header and the rows above it. Rows has the rows below the header.
	Titles, Rows []OutlineRow
	// IsExport says that the file is one of dormouse's own exports. An import knows its columns, so their roles are not used.
	IsExport bool

	header *headerReader
}

// OutlineColumn is a column of an Outline. The caller may change its Role, Series and Unit.
type OutlineColumn struct {
	Name       string // the name in the header, or the column's number if it has no name
	HeaderUnit string // the text in brackets at the end of the name, which is usually a unit
	Role       Role
	// Series and Unit apply only if the role is HoldsValues. Series is empty if another column names the series of each row.
	Series, Unit string

	isNumeric bool
}

// OutlineRow is a row that is not empty.
type OutlineRow struct {
	Number int
	Cells  []string
}

// outlineTable is one way to read a sample as a table.
type outlineTable struct {
	delimiter, sheet string
	rows             []sampleRow
	header           candidate
	width            int // the number of cells that a usual row fills
}

// Outline finds the table in a sample. It tries each delimiter or sheet that the options allow, and prefers a table whose
// header an import would accept, and otherwise the widest one. It uses only the options that Outline.Table lists.
func (s *Sample) Outline(ctx context.Context, o Options) (*Outline, error) {
	o = Options{Encoding: o.Encoding, Delimiter: o.Delimiter, Sheet: o.Sheet, Header: o.Header, HeaderRow: o.HeaderRow}
	with, err := o.compile()
	if err != nil {
		return nil, err
	}
	tables, err := s.tables(ctx, with)
	if err != nil {
		return nil, err
	}
	var best *outlineTable
	for _, t := range tables {
		t.findHeader(with, s.Format == formatParquet)
		if t.header.headerReader != nil && (best == nil || t.isBetterThan(best)) {
			best = t
		}
	}
	if best == nil {
		return nil, refuse("The file has no table in its first %d rows.", sampleRows)
	}
	if len(best.header.header) > maxColumns {
		return nil, best.header.refusal()
	}
	o.Delimiter, o.Sheet = best.delimiter, best.sheet
	switch {
	case best.header.row > 0:
		o.HeaderRow = strconv.Itoa(best.header.row)
	case s.Format != formatParquet:
		o.Header = "no"
	}
	return best.outline(o), nil
}

func (s *Sample) tables(ctx context.Context, with *settings) (all []*outlineTable, _ error) {
	for _, sheet := range s.Sheets {
		if with.Sheet == "" || with.Sheet == sheet.Name {
			all = append(all, &outlineTable{sheet: sheet.Name, rows: sheet.Rows})
		}
	}
	if len(s.Sheets) > 0 {
		return all, nil
	}
	for _, delimiter := range with.delimiters() {
		text := csvRows(ctx, bytes.NewReader(s.Text), int64(len(s.Text)), with.Encoding, csvDialect{delimiter: delimiter})
		rows, err := firstRows(text, maxSampleBytes)
		if err != nil {
			return nil, err
		}
		all = append(all, &outlineTable{delimiter: characterNames[string(delimiter)], rows: rows})
	}
	return all, nil
}

func (t *outlineTable) isBetterThan(other *outlineTable) bool {
	if t.header.isValid() != other.header.isValid() {
		return t.header.isValid()
	}
	return !t.header.isValid() && t.width > other.width
}

// findHeader sets t.header to the header that an import would find. If an import would find none, it chooses the row with the
// most names among the full rows that contain no number, date or time. If there is no such row, the table has no header.
func (t *outlineTable) findHeader(with *settings, isFirstRow bool) {
	if len(t.rows) == 0 {
		return
	}
	var widths []int
	for _, row := range t.rows[len(t.rows)/2:] {
		widths = append(widths, countFilled(row.Cells))
	}
	slices.Sort(widths)
	t.width = widths[len(widths)/2]
	if isFirstRow {
		t.header = newCandidate(with, t.rows[0].Number, t.rows[0].Cells)
		return
	}
	t.header, _ = findHeader(rowsOf(t.rows), with) // these rows have no errors
	if t.header.isValid() || with.headerRow != 0 {
		return
	}
	t.header = candidate{}
	for _, row := range t.rows {
		if with.Header == "no" || countFilled(row.Cells) < t.width-1 || slices.ContainsFunc(row.Cells, isData) {
			continue
		}
		c := newCandidate(with, row.Number, row.Cells)
		if t.header.headerReader == nil || countNames(c.header) > countNames(t.header.header) {
			t.header = c
		}
	}
	if t.header.headerReader == nil {
		headless := *with
		headless.Header = "no"
		widest := slices.MaxFunc(t.rows, func(a, b sampleRow) int { return len(a.Cells) - len(b.Cells) })
		t.header = newCandidate(&headless, widest.Number, widest.Cells)
	}
}

func countFilled(cells []table.Value) (count int) {
	for _, cell := range cells {
		if cell.Text != "" {
			count++
		}
	}
	return count
}

func countNames(header []string) int {
	return len(slices.DeleteFunc(slices.Clone(header), func(name string) bool { return name == "" }))
}

func isData(cell table.Value) bool {
	_, unit := tabletext.CutUnit(cell.Text)
	return cell.Text != "" && (unit == "" && isNumber(&cell) || roleOfTime(cell.Text) != Ignored)
}

// roleOfTime returns the role of a column with the given cell if that is a date or a time, and otherwise Ignored.
func roleOfTime(text string) Role {
	s, ok := parseStamp(text)
	switch {
	case !ok || text == "":
	case s.possible == 0 && s.hasClock:
		return HoldsClock
	case s.existing(s.possible) == 0:
	case s.hasClock:
		return HoldsTime
	default:
		return HoldsDate
	}
	return Ignored
}

func (t *outlineTable) outline(o Options) *Outline {
	h := t.header
	out := &Outline{Table: o, IsExport: h.isExport && h.isValid(), header: h.headerReader}
	for i, name := range h.header {
		_, unit := cutUnit(name, "[]()")
		out.Columns = append(out.Columns, OutlineColumn{Name: h.columnName(i), HeaderUnit: unit})
	}
	times := make([]Role, len(h.header))
	for _, row := range t.rows {
		shown := OutlineRow{row.Number, make([]string, max(len(row.Cells), len(h.header)))}
		for i, cell := range row.Cells {
			shown.Cells[i] = cell.Text
		}
		if row.Number <= h.row {
			out.Titles = append(out.Titles, shown)
			continue
		}
		out.Rows = append(out.Rows, shown)
		for i, cell := range row.Cells[:min(len(row.Cells), len(times))] {
			if times[i] != HoldsTime { // a time at midnight may be written as a date
				times[i] = cmp.Or(roleOfTime(cell.Text), times[i])
			}
			out.Columns[i].isNumeric = out.Columns[i].isNumeric || cell.Text != "" && cell.Kind != table.TimeValue && isNumber(&cell)
		}
	}
	out.propose(times)
	return out
}

// propose gives roles to the columns that the import knows by their names, and to the only ones that hold dates or times.
func (o *Outline) propose(times []Role) {
	h := o.header
	for role, i := range map[Role]int{HoldsDevice: h.device, HoldsSeries: h.series, HoldsUnit: h.unit, HoldsType: h.kind} {
		if i != absent {
			o.Columns[i].Role = role
		}
	}
	for _, i := range []int{h.time, h.date} {
		if i != absent {
			o.Columns[i].Role = cmp.Or(times[i], HoldsTime)
		}
	}
	for _, v := range h.values {
		o.Columns[v.index].Role = HoldsValues
		if v.series.Name != "" {
			o.Columns[v.index].Series = readingfile.SeriesName(v.series)
		}
	}
	for _, role := range []Role{HoldsTime, HoldsDate, HoldsClock} {
		i := slices.Index(times, role)
		isOnly := i != absent && !slices.Contains(times[i+1:], role)
		if isOnly && o.Columns[i].Role == Ignored && !o.Has(HoldsTime) && !o.Has(role) {
			o.Columns[i].Role = role
		}
	}
}

// Has reports whether a column has one of the roles.
func (o *Outline) Has(roles ...Role) bool { return o.indexOf(roles...) != absent }

func (o *Outline) indexOf(roles ...Role) int {
	return slices.IndexFunc(o.Columns, func(c OutlineColumn) bool { return slices.Contains(roles, c.Role) })
}

// SeriesNames returns the different names that the rows have in the column of the series.
func (o *Outline) SeriesNames() (names []string) {
	i := o.indexOf(HoldsSeries)
	for _, row := range o.Rows {
		if i != absent {
			names = AddSeriesName(names, row.Cells[i])
		}
	}
	return names
}

// maxSeriesNames limits the names from a column of series that are listed.
const maxSeriesNames = 100

// AddSeriesName adds a name from a column of series to a list, unless the list is full or has the name in some spelling.
func AddSeriesName(names []string, name string) []string {
	isSame := func(other string) bool { return provision.PlainName(other) == provision.PlainName(name) }
	if name == "" || len(name) > maxName || len(names) == maxSeriesNames || slices.ContainsFunc(names, isSame) {
		return names
	}
	return append(names, strings.Clone(name))
}

// IsSeries reports whether a name in a column of series can be imported as it is.
func IsSeries(name string) bool {
	_, cause := parseSeries(name)
	return cause == ""
}

// Mapping returns the entry of Options.Series that gives a series to a column or a name. The unit may be empty.
func Mapping(from, series, unit string) string {
	if unit != "" {
		series += " [" + unit + "]"
	}
	return from + "=" + series
}

// Options completes the given options with those that find the table and give each column its role.
func (o *Outline) Options(with Options) Options {
	with.Encoding, with.Delimiter, with.Sheet = o.Table.Encoding, o.Table.Delimiter, o.Table.Sheet
	with.Header, with.HeaderRow = o.Table.Header, o.Table.HeaderRow
	if o.IsExport {
		return with
	}
	named := func(roles ...Role) string { return o.reference(o.indexOf(roles...)) }
	with.DeviceColumn, with.SeriesColumn = named(HoldsDevice), named(HoldsSeries)
	with.UnitColumn, with.TypeColumn = named(HoldsUnit), named(HoldsType)
	with.TimeColumn, with.DateColumn = named(HoldsTime, HoldsClock), named(HoldsDate, HoldsOnlyDate)
	// The value noColumn also keeps the import from looking for a time of day in the ignored columns. It is therefore kept only
	// if the user has said that the file has no times of day, or has ignored a column that the import would otherwise use.
	if with.TimeColumn == noColumn && !o.Has(HoldsOnlyDate) && !o.ignoresName(timeNames) {
		with.TimeColumn = ""
	}
	if with.DateColumn == noColumn && !o.ignoresName(dateNames) {
		with.DateColumn = ""
	}
	if o.Has(HoldsDevice) {
		with.Device = ""
	}
	with.Series = slices.Clone(with.Series)
	for i, c := range o.Columns {
		switch {
		case c.Role != HoldsValues:
		case o.Has(HoldsSeries):
			with.ValueColumn, with.Unit = o.reference(i), c.Unit
		default:
			with.Series = append(with.Series, Mapping(o.reference(i), c.Series, c.Unit))
		}
	}
	return with
}

// ignoresName reports whether a column without a role has one of the names by which the import would recognize it.
func (o *Outline) ignoresName(names []string) bool {
	for i, c := range o.Columns {
		if c.Role == Ignored && slices.Contains(names, o.header.bare[i]) {
			return true
		}
	}
	return false
}

// reference returns the value of an option that names a column. It prefers the name to the number, so that a file with
// other columns is refused.
func (o *Outline) reference(column int) string {
	if column == absent {
		return noColumn
	}
	name, plain := o.header.header[column], o.header.plain[column]
	isUnique := slices.Index(o.header.plain, plain) == column && !slices.Contains(o.header.plain[column+1:], plain)
	if !isUnique || plain == "" || len(name) > maxName {
		return strconv.Itoa(column + 1)
	}
	return name
}
