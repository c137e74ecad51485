package source

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/table"
)

// MaxExamples is the number of readings that a description shows.
const MaxExamples = 5

// Reader reads the readings of one file.
type Reader struct {
	rows        rowSource
	layout      *layout
	description Description
	isOwnCSV    bool // the file is an export that still has its commas
	// importedNames has the bare names of the imported columns in the file's header.
	importedNames map[string]bool

	surveyed    *evidence // nil until a cell needs it
	conclusions conclusions
	meanings    meanings
	order       *orderSurvey     // nil until a row needs it
	chosenHours map[uint64]int64 // the time of each series' latest reading in a repeated hour
	succession  *sequence        // nil until a row needs it
	soFar       *sequence        // nil unless the sequence is watched; see watchSequence
	hasWatched  bool             // a row has been accepted on the strength of soFar
	refusal     error            // of the whole file
	offsets     dayOffsets
	rowZones    map[string]*headerZone // by the text in the column of zones
	lastDate    writtenDate            // the last valid date, which the next row usually has too
	lastDay     int64                  // the result of readDay for lastDate

	visit      func(*Reading) error
	report     func(Problem) error
	reading    Reading
	hasProblem bool // the current row has been reported
	lacksClock bool // readTime has refused the current row because it has no time of day

	lastTimedRow int       // the last row that had a valid time, or 0
	otherHeader  int       // a row below that one which could be the header, or 0
	sections     *sections // nil if the table names its devices or has no header

	deviceCell string // the cell from which the device of reading was made
}

// adopt completes r with a valid header, and returns r.
func (r *Reader) adopt(header candidate) (*Reader, error) {
	header.headerZone = header.findHeaderZone()
	if header.headerZone != nil { // a column of zones then says where the devices are
		header.zoneColumn = absent
	}
	err := header.readTitles(r.rows)
	err = cmp.Or(err, header.checkIntervalStarts(), header.checkUnits())
	if err != nil {
		return nil, err
	}
	r.layout = header.layout
	r.meanings = meanings{}
	r.rowZones = map[string]*headerZone{}
	r.description.IsExport = header.isExport
	r.description.HeaderRow = header.row
	r.description.Columns = header.columns()
	r.importedNames = map[string]bool{}
	for i, name := range header.bare {
		r.importedNames[name] = r.importedNames[name] || header.row > 0 && name != "" && header.uses[i] != ""
	}
	return r, nil
}

// Describe says how the file is understood. The notes and the examples are complete only after Read.
func (r *Reader) Describe() Description {
	d := r.description
	d.Notes = slices.Concat(d.Notes, r.conclusions.notes(r.layout.settings))
	return d
}

// Read passes each reading to visit and each problem to report, in the order of the file, until one of them returns an
// error. The Reading is reused, but its strings may be kept. Call Read only once.
func (r *Reader) Read(visit func(*Reading) error, report func(Problem) error) error {
	r.visit = visit
	r.report = report
	r.sections = nil
	if r.layout.device != absent || r.description.HeaderRow == 0 {
		return r.eachDataRow(r.takeRow)
	}
	r.sections = newSections(r.description.HeaderRow)
	err := r.eachRow(r.takeRow, r.sections.noteHeading)
	if err != nil {
		return err
	}
	return r.sections.checkOverlaps()
}

// takeRow reads a row, and refuses the file if the row shows that the header does not apply to all readings.
func (r *Reader) takeRow(number int, cells []table.Value, fault string) error {
	l := r.layout
	r.hasProblem = false
	r.lacksClock = false
	if r.lastTimedRow == 0 && fault == "" && l.hasOnlyUnits(cells) {
		return l.checkUnitRow(number, cells)
	}
	err := r.readRow(number, cells, fault)
	isReading := r.lastTimedRow == number
	if r.sections != nil {
		r.sections.noteRow(number, cells, isReading)
	}
	switch {
	case err != nil || r.refusal != nil:
		return cmp.Or(err, r.refusal)
	case r.hasProblem && r.namesColumns(cells):
		return refuse("Row %d is a header that differs from the one in row %d, so the rows below it may have other columns or units. "+
			"Import each table from a file of its own.", number, r.description.HeaderRow)
	case isReading && r.otherHeader != 0:
		return refuse("Rows %d and %d could both be the header. Specify the right one with the option headerRow.", r.description.HeaderRow, r.otherHeader)
	case !isReading && r.lastTimedRow != 0 && l.mayBeHeader(number, cells):
		r.otherHeader = number
	}
	return nil
}

// namesColumns reports whether a row has the names of at least two imported columns, in any order and with any units.
func (r *Reader) namesColumns(cells []table.Value) bool {
	found := 0
	for i := range cells {
		if r.importedNames[bareName(cells[i].Text)] {
			found++
		}
	}
	return found >= 2
}

// eachDataRow visits the rows below the header that are neither empty nor a repetition of the header. A row without a fault
// has a cell for each column that is imported.
func (r *Reader) eachDataRow(visit rowVisitor) error {
	return r.eachRow(visit, func(int, []table.Value) error { return nil })
}

// eachRow is eachDataRow, and passes the titles above the first header and all headers to visitHeading.
func (r *Reader) eachRow(visit rowVisitor, visitHeading func(number int, cells []table.Value) error) error {
	l := r.layout
	var padded []table.Value
	return r.rows(func(number int, cells []table.Value, fault string) error {
		if fault == "" && (isEmpty(cells) || r.isAnnotation(cells)) {
			return nil
		}
		if number <= r.description.HeaderRow || fault == "" && r.isHeader(cells) {
			return visitHeading(number, cells)
		}
		if fault == "" && r.description.Delimiter != "" {
			fault = r.checkCellCount(cells)
		}
		if len(cells) < l.width { // a sheet has no cells after the last value
			padded = append(append(padded[:0], cells...), make([]table.Value, l.width-len(cells))...)
			cells = padded
		}
		return visit(number, cells, fault)
	})
}

// isHeader recognizes the header of the next page, or of the next file if several were joined.
func (r *Reader) isHeader(cells []table.Value) bool {
	return r.description.HeaderRow > 0 &&
		slices.EqualFunc(cells, r.layout.header, func(c table.Value, name string) bool { return c.Text == name })
}

// isAnnotation recognizes the rows that InfluxDB writes above each header, with their kind in a column of its own.
func (r *Reader) isAnnotation(cells []table.Value) bool {
	switch cells[0].Text {
	case "#group", "#datatype", "#default":
		return r.layout.uses[0] == ""
	}
	return false
}

// checkCellCount returns the fault of a CSV row whose cells may be in the wrong columns.
func (r *Reader) checkCellCount(cells []table.Value) string {
	l := r.layout
	count := len(cells)
	if count >= l.width && count <= len(l.header) || count > len(l.header) && isEmpty(cells[len(l.header):]) && !r.mayBeSplit(cells) {
		return ""
	}
	return fmt.Sprintf("the number of cells is %d, but the table has %d columns", count, len(l.header))
}

// mayBeSplit reports whether an unquoted decimal comma may have made two cells of a value.
func (r *Reader) mayBeSplit(cells []table.Value) bool {
	return r.description.Delimiter == "comma" && slices.ContainsFunc(r.layout.values, func(v valueColumn) bool {
		return tabletext.CountDigits(cells[v.index+1].Text) > 0 && tabletext.CountDigits(cells[v.index+1].Text) == len(cells[v.index+1].Text)
	})
}

func (r *Reader) problem(column int, cause string) error {
	r.hasProblem = true
	p := Problem{Row: r.reading.Row, Cause: cause}
	if r.lacksClock {
		p.Code = NoTimeOfDay
	}
	if column != absent {
		p.Column = r.layout.columnName(column)
	}
	return r.report(p)
}

func (r *Reader) readRow(number int, cells []table.Value, fault string) error {
	l := r.layout
	r.reading.Row = number
	if fault != "" {
		return r.problem(absent, fault)
	}
	device, by := l.deviceColumnOf(cells)
	cause := r.readDevice(cells, device, by)
	if cause != "" {
		return r.problem(device, cause)
	}
	at, cause := r.readTime(cells)
	if cause == "" {
		cause = r.checkIntervalLength()
	}
	if cause != "" {
		return r.problem(l.time, cause)
	}
	r.lastTimedRow = number
	r.reading.DeviceTime, cause = r.readDeviceTime(cells)
	if cause != "" {
		return r.problem(l.deviceTime, cause)
	}
	for i := range l.values {
		err := r.readValue(&l.values[i], cells, at)
		if err != nil {
			return err
		}
	}
	return nil
}

// deviceColumnOf returns the column that names the device of a row, or absent, and the kind of the name.
func (l *layout) deviceColumnOf(cells []table.Value) (column int, by NameKind) {
	if l.deviceID != absent && cells[l.device].Name == "" && cells[l.device].Fault == 0 {
		return l.deviceID, ByID
	}
	return l.device, l.deviceBy
}

// readDevice sets the device of r.reading, or returns the cause why the row has none.
func (r *Reader) readDevice(cells []table.Value, column int, by NameKind) (cause string) {
	l := r.layout
	if column == absent {
		r.reading.Device = Device{by, l.Device}
		return ""
	}
	cell := &cells[column]
	switch {
	case cell.Fault != 0:
		return "the cell " + cell.Fault.Reason()
	case cell.Name == "":
		return "the device is missing"
	case len(cell.Name) > maxName:
		return fmt.Sprintf("the name of the device is longer than %d bytes", maxName)
	case r.deviceCell == cell.Name && r.reading.Device.By == by:
		return ""
	case tabletext.CountDigits(cell.Name) > 0 && strings.Contains(cell.Name, "E+") && provision.DamageOfName(cell.Name) != "":
		return quote(cell.Name) + " " + provision.DamageOfName(cell.Name)
	}
	r.deviceCell = cell.Name
	r.reading.Device = Device{by, l.ownText(cell.Name)}
	return ""
}

func (r *Reader) readValue(column *valueColumn, cells []table.Value, at instant) error {
	l := r.layout
	cell := &cells[column.index]
	if cell.Text == "" && cell.Kind != table.NoValue {
		if !l.isWide {
			return r.problem(column.index, "the value is missing")
		}
		r.conclusions.emptyCells++
		return nil
	}
	m := &column.meaning
	if l.hasLabels() {
		for _, i := range [...]int{l.series, l.unit, l.kind} {
			if i != absent && cells[i].Fault != 0 {
				return r.problem(i, "the cell "+cells[i].Fault.Reason())
			}
		}
		m = r.meanings.get(l, column, labels{column.index, nameAt(cells, l.series), l.unitAt(cells), nameAt(cells, l.kind)})
	}
	if m.cause != "" {
		r.noteUnknownSeries(nameAt(cells, l.series))
		return r.problem(absent, m.cause)
	}
	r.reading.Series = m.series
	r.reading.Type = m.kind
	r.reading.Time = at.first
	var timeCause, cause string
	if at.first != at.second {
		r.reading.Time, timeCause = r.chooseHour(at)
	}
	if timeCause == "" && l.interval.Count > 0 {
		r.reading.Time, timeCause = r.endOfInterval(r.reading.Time)
		timeCause = cmp.Or(timeCause, r.checkStatedEnd(cells, r.reading.Time))
	}
	if timeCause != "" {
		return r.problem(l.time, timeCause)
	}
	r.reading.Value, cause = r.readNumber(cell, m.series.Unit)
	if cause != "" {
		return r.problem(column.index, cause)
	}
	return r.deliver()
}

func nameAt(cells []table.Value, column int) string {
	if column == absent {
		return ""
	}
	return cells[column].Name
}

// deliver passes r.reading to the visitor.
func (r *Reader) deliver() error {
	one := &r.reading
	if r.sections != nil {
		r.sections.noteReading(one)
	}
	if len(r.description.Examples) < MaxExamples {
		r.description.Examples = append(r.description.Examples, r.example())
	}
	return r.visit(one)
}

// example formats r.reading as an Example. A reading without a type is shown with the type that a new series gets.
func (r *Reader) example() Example {
	one := &r.reading
	at := time.UnixMilli(one.Time).In(cmp.Or(r.layout.zone, time.UTC))
	return Example{
		Row: one.Row, Device: one.Device.Name, Time: at.Format(time.RFC3339Nano), Type: cmp.Or(one.Type, one.Series.Fragment),
		Series: readingfile.SeriesName(one.Series), Value: one.Value.String(), Unit: one.Series.Unit,
	}
}

// noteUnknownSeries lists a name in the column of the series that is no series, and to which no option gives one.
func (r *Reader) noteUnknownSeries(name string) {
	listed := r.description.UnknownSeries
	if r.layout.isExport || len(listed) == maxSeriesNames || slices.Contains(listed, name) {
		return
	}
	_, cause := r.layout.seriesNamed(name)
	if cause != "" {
		r.description.UnknownSeries = AddSeriesName(listed, name)
	}
}
