package source

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/series"
	"dormouse/internal/domain/provision"
	"dormouse/node/core/readingfile"
)

// absent is the index of a column that the file does not have.
const absent = -1

// maxColumns bounds the columns of a table.
const maxColumns = 1024

const refusalOfSummaries = "The file holds summaries, which cannot be imported. Export the readings themselves, without a period."

// layout says what the columns of a table hold.
type layout struct {
	*settings
	header []string
	uses   []string // of each column, for the description; empty if the column is not imported
	width  int      // the number of cells up to the last column that is imported

	isExport  bool
	isGuarded bool // the texts have passed through provision.Guard

	device, deviceID   int // deviceID is the column of an export that is used for rows without an endpoint name
	deviceBy           NameKind
	time, date         int         // date is absent unless the time of day has its own column
	deviceTime         int         // absent unless the table is an export
	unusedClock        int         // a column that is not imported, although its name suggests a time of day
	headerZone         *headerZone // nil unless the header or a title states a zone
	zoneColumn         int         // a column that states the zone of each row
	ends               []int       // the columns that are not imported, and whose names say that they hold the ends of intervals
	unitMayBeAmount    bool        // the column of units has a name that bills also use for the amount consumed
	series, unit, kind int
	values             []valueColumn
	isWide             bool                     // each series has a column, so an empty cell is no problem
	renamed            map[string]series.Series // by the plain name in the column of the series
}

type valueColumn struct {
	index      int
	series     series.Series // unless the table has a column of series
	headerUnit string
	meaning    meaning // if the rows have no labels
}

// The plain names by which a column is recognized without an option. The first one that the header has wins.
var (
	deviceNames = []string{"endpoint", "endpointid", "endpointname", "device", "deviceid", "meter", "meterid"}
	timeNames   = []string{"time", "timestamp", "datetime", "zeitstempel", "zeitpunkt", "uhrzeit", "zeit", "czas", "godzina"}
	dateNames   = []string{"date", "datum", "data"}
	valueNames  = []string{"value", "wert", "messwert", "wartość", "wartosc"}
	seriesNames = []string{readingfile.ColumnSeries, "series"}
	unitNames   = []string{"unit", "einheit", "jednostka", "uom", "unitofmeasure", "unitofmeasurement", "maßeinheit", "masseinheit",
		"mengeneinheit", "unité", "unità", "unidad", "eenheid", "units"}
	zoneNames = []string{"timezone", "tz", "utcoffset", "zeitzone", "strefaczasowa", "fuseauhoraire"}
)

// headerReader finds the layout for one row that may be the header.
type headerReader struct {
	*layout
	plain, bare []string // the plain names of the columns, with and without a unit in brackets
	found       int      // the number of columns that were recognized
	numbered    int      // the number of those that an option names by their numbers
	fault       string   // the first reason why the row is not the header, as sentences
}

// readHeader returns the layout of a table with the given header. If the row cannot be the header, the result has a fault.
func readHeader(s *settings, header []string) *headerReader {
	h := &headerReader{layout: &layout{settings: s, header: header, uses: make([]string, len(header))}}
	if len(header) > maxColumns {
		h.fail("The table has more than the limit of %d columns.", maxColumns)
		return h
	}
	for _, name := range header {
		h.plain = append(h.plain, provision.PlainName(name))
		h.bare = append(h.bare, bareName(name))
	}
	h.isExport = slices.Contains(h.plain, readingfile.ColumnSource) && slices.Contains(h.plain, readingfile.ColumnSeries)
	if readingfile.IsSummary(func(name string) bool { return slices.Contains(h.plain, name) }) {
		h.fail(refusalOfSummaries)
	}
	h.claimNamedColumns()
	h.findDevice()
	h.findTime()
	h.findValues()
	h.zoneColumn = h.free(zoneNames)
	h.findEnds()
	for i, use := range h.uses {
		if use != "" {
			h.width = i + 1
		}
	}
	return h
}

// bareName returns the plain name of a column without its unit.
func bareName(name string) string {
	bare, _ := cutUnit(name, "[]()")
	return provision.PlainName(bare)
}

func (h *headerReader) fail(format string, args ...any) {
	h.fault = cmp.Or(h.fault, fmt.Sprintf(format, args...))
}

// claimNamedColumns finds the columns that the options name, before any is recognized by its header.
func (h *headerReader) claimNamedColumns() {
	h.device = h.claim(h.DeviceColumn, "device")
	h.time = h.claim(h.TimeColumn, "time")
	h.date = h.claim(h.DateColumn, "date")
	h.series = h.claim(h.SeriesColumn, "series")
	h.unit = h.claim(h.UnitColumn, "unit")
	h.kind = h.claim(h.TypeColumn, "type")
	value := h.claim(h.ValueColumn, "values")
	if value != absent {
		h.values = []valueColumn{{index: value}}
	}
}

// claim gives a use to the column that an option names.
func (h *headerReader) claim(name, use string) int {
	if name == "" || name == noColumn {
		return absent
	}
	i := h.lookUp(name)
	switch {
	case i == absent:
		h.fail("The table has no column %s.", quote(name))
		return absent
	case h.uses[i] != "":
		h.fail("The column %s cannot hold both the %s and the %s.", quote(name), h.uses[i], use)
	}
	h.uses[i] = use
	h.found++
	if i == columnNumber(name) {
		h.numbered++
	}
	return i
}

// lookUp returns the column with a name, which may lack the unit, or with a number.
func (h *headerReader) lookUp(name string) int {
	plain := provision.PlainName(name)
	switch {
	case slices.Contains(h.header, name):
		return h.sole(h.header, name)
	case slices.Contains(h.plain, plain):
		return h.sole(h.plain, plain)
	case slices.Contains(h.bare, plain):
		return h.sole(h.bare, plain)
	}
	number, err := strconv.Atoi(name)
	if err != nil || number < 1 || number > len(h.header) {
		return absent
	}
	return number - 1
}

// sole returns the index of a name that is in the list, and fails if it is there twice.
func (h *headerReader) sole(names []string, name string) int {
	i := slices.Index(names, name)
	if slices.Contains(names[i+1:], name) {
		h.fail("Several columns have the name %s. Rename them, or name the right one by its number, from 1.", quote(h.header[i]))
	}
	return i
}

// free returns a column without a use that has one of the names.
func (h *headerReader) free(names []string) int {
	for _, name := range names {
		for i, bare := range h.bare {
			if bare == name && h.uses[i] == "" {
				return i
			}
		}
	}
	return absent
}

// recognize finds a column by its header, unless an option has decided about it.
func (h *headerReader) recognize(column *int, option string, names []string, use string) {
	i := h.free(names)
	if option != "" || i == absent {
		return
	}
	*column = h.sole(h.bare, h.bare[i])
	h.uses[i] = use
	h.found++
}

func (h *headerReader) findDevice() {
	h.deviceID = absent
	h.deviceBy = cmp.Or(h.by, ByEndpoint)
	switch {
	case h.Device != "" && h.DeviceColumn == "" && (h.isExport || h.free(deviceNames) != absent):
		h.fail("The table names its devices, so the option device would mix their readings. If you want that, set the option deviceColumn to -.")
	case h.Device != "":
		return
	case h.isExport && h.by == ByID:
		h.recognize(&h.device, h.DeviceColumn, []string{readingfile.ColumnSource}, "device")
	case h.isExport && h.by == "":
		h.recognize(&h.device, h.DeviceColumn, []string{readingfile.ColumnEndpoint, readingfile.ColumnSource}, "device")
		h.recognize(&h.deviceID, h.DeviceColumn, []string{readingfile.ColumnSource}, "device, by its ID, in rows without an endpoint name")
		if h.device != absent && h.plain[h.device] == readingfile.ColumnSource {
			h.deviceBy = ByID
		}
	default:
		h.recognize(&h.device, h.DeviceColumn, deviceNames, "device")
	}
	if h.device == absent {
		h.fail("No column is known to name the device. Specify it with the option deviceColumn, or specify the option device.")
		return
	}
	kinds := map[NameKind]string{ByEndpoint: "endpoint name", ByID: "ID", ByExternalID: "external ID of the type " + h.ExternalIDType}
	h.uses[h.device] = "device, by its " + kinds[h.deviceBy]
}

func (h *headerReader) findTime() {
	h.recognize(&h.time, h.TimeColumn, timeNames, "time")
	h.deviceTime = absent
	if h.isExport {
		h.recognize(&h.deviceTime, "", []string{provision.PlainName(readingfile.ColumnDeviceTime)}, "time according to the device's clock")
	} else {
		h.recognize(&h.date, h.DateColumn, dateNames, "date")
	}
	h.unusedClock = absent
	if h.date == absent {
		h.unusedClock = h.free(timeNames)
	}
	if h.time == absent {
		h.time = h.date
		h.date = absent
	}
	if h.time == absent {
		h.fail("No column is known to hold the time. Specify it with the option timeColumn.")
	}
}

func (h *headerReader) findValues() {
	namesColumn := func(m mapping) bool { return h.lookUp(cmp.Or(m.from, readingfile.SeriesName(m.to))) != absent }
	isLong := len(h.values) > 0 || h.series != absent
	if !isLong && slices.ContainsFunc(h.mappings, namesColumn) {
		h.claimSeriesColumns()
	} else {
		h.findValueColumn()
	}
	h.recognize(&h.unit, h.UnitColumn, unitNames, "unit")
	h.unitMayBeAmount = h.unit != absent && h.UnitColumn == "" && h.bare[h.unit] == "units"
	if len(h.values) == 0 && len(h.mappings) == 0 && h.series == absent {
		h.recognizeSeriesColumns()
	}
	switch {
	case len(h.values) == 0:
		h.fail("No column is known to hold values. Specify one with the option valueColumn, or give each column of values " +
			"a series with the option series, as in COLUMN=water.volume.")
	case len(h.values) > 1 && h.unit != absent:
		h.fail("The column %s cannot give the unit of several columns. Set the option unitColumn to -, and specify the units "+
			"with the option series.", quote(h.header[h.unit]))
	}
	for i := range h.values {
		h.describeValues(&h.values[i])
	}
}

// findValueColumn handles a table with one value in each row.
func (h *headerReader) findValueColumn() {
	value := absent
	h.recognize(&value, h.ValueColumn, valueNames, "values")
	if value != absent {
		h.values = []valueColumn{{index: value}}
	}
	if len(h.values) == 0 {
		return
	}
	h.recognize(&h.series, h.SeriesColumn, seriesNames, "series")
	if h.series != absent {
		h.recognize(&h.kind, h.TypeColumn, []string{readingfile.ColumnType}, "type")
		h.renameSeries()
		return
	}
	column := &h.values[0]
	sole, hasSole := h.soleSeries()
	name, _ := cutUnit(h.header[column.index], "[]()")
	switch {
	case hasSole:
		column.series = sole
	case len(h.mappings) == 1 && h.lookUp(h.mappings[0].from) == column.index:
		column.series = h.mappings[0].to
	case len(h.mappings) == 0 && isSeriesName(name):
		column.series, _ = parseSeries(name)
	default:
		h.fail("The series of the values is not known. Specify one with the option series, such as water.volume, or specify " +
			"the option seriesColumn.")
	}
}

func (h *headerReader) renameSeries() {
	h.renamed = map[string]series.Series{}
	for _, m := range h.mappings {
		if m.from == "" {
			h.fail("The column %s names the series. To rename one, use the option series as in NAME=%s. To ignore the column, "+
				"set the option seriesColumn to -.", quote(h.header[h.series]), readingfile.SeriesName(m.to))
		}
		h.renamed[provision.PlainName(m.from)] = m.to
	}
}

// claimSeriesColumns handles a table whose columns get their series from the options.
func (h *headerReader) claimSeriesColumns() {
	h.isWide = true
	for _, m := range h.mappings {
		i := h.claim(cmp.Or(m.from, readingfile.SeriesName(m.to)), "values")
		if i != absent {
			h.values = append(h.values, valueColumn{index: i, series: m.to})
		}
	}
	slices.SortFunc(h.values, func(a, b valueColumn) int { return a.index - b.index })
}

var seriesName = regexp.MustCompile(`^\pL[\pL\pN_-]*(\.[\pL\pN_-]+)+$`)

func isSeriesName(name string) bool {
	_, cause := parseSeries(name)
	return cause == "" && seriesName.MatchString(name)
}

// recognizeSeriesColumns handles a table in which all remaining columns have the names of series. If only some have, they
// may be abbreviations such as Lfd.Nr, and the others may hold values too.
func (h *headerReader) recognizeSeriesColumns() {
	var values []valueColumn
	for i, header := range h.header {
		if h.uses[i] != "" || header == "" || h.plain[i] == "devicename" {
			continue
		}
		name, _ := cutUnit(header, "[]()")
		if !isSeriesName(name) {
			return
		}
		s, _ := parseSeries(name)
		values = append(values, valueColumn{index: h.sole(h.header, header), series: s})
	}
	h.values = values
	h.isWide = true
}

// describeValues completes a column of values, and its use.
func (h *headerReader) describeValues(column *valueColumn) {
	name, unit := cutUnit(h.header[column.index], "[]()")
	column.headerUnit = cmp.Or(unit, rivalUnit(lastWord.FindString(name), h.Unit))
	if h.series != absent {
		return
	}
	column.meaning = h.meaningOf(column, labels{})
	use := "values of " + readingfile.SeriesName(column.series)
	switch {
	case h.unit != absent:
	case column.meaning.series.Unit == "":
		use += ", without a unit"
	default:
		use += " in " + column.meaning.series.Unit
	}
	h.uses[column.index] = use
}

// hasLabels reports whether the meaning of a value depends on other cells of its row.
func (l *layout) hasLabels() bool { return l.series != absent || l.unit != absent || l.kind != absent }

// columns describes the columns that have a name or a use.
func (l *layout) columns() (all []Column) {
	for i, name := range l.header {
		if name != "" || l.uses[i] != "" {
			all = append(all, Column{Name: l.columnName(i), Use: cmp.Or(l.uses[i], NotImported)})
		}
	}
	return all
}

// columnName returns the beginning of a column's name, or its number.
func (l *layout) columnName(i int) string {
	const most = 200
	name := l.header[i]
	if len(name) > most {
		name = strings.ToValidUTF8(name[:most], "")
	}
	return cmp.Or(name, strconv.Itoa(i+1))
}
