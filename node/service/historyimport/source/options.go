package source

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dormouse/node/api"
)

// Options say how to read a file. dormouse's own exports need none. [Fields] describes each of them.
type Options struct {
	DeviceColumn   string `json:"deviceColumn,omitempty"`
	DeviceBy       string `json:"deviceBy,omitempty"`
	ExternalIDType string `json:"externalIdType,omitempty"`
	Device         string `json:"device,omitempty"`

	TimeColumn      string `json:"timeColumn,omitempty"`
	DateColumn      string `json:"dateColumn,omitempty"`
	TimeZone        string `json:"timeZone,omitempty"`
	TimeFormat      string `json:"timeFormat,omitempty"`
	RepeatedHour    string `json:"repeatedHour,omitempty"`
	Midnight        string `json:"midnight,omitempty"`
	StartOfInterval string `json:"startOfInterval,omitempty"`

	ValueColumn  string   `json:"valueColumn,omitempty"`
	Series       []string `json:"series,omitempty"`
	SeriesColumn string   `json:"seriesColumn,omitempty"`
	Unit         string   `json:"unit,omitempty"`
	UnitColumn   string   `json:"unitColumn,omitempty"`
	Type         string   `json:"type,omitempty"`
	TypeColumn   string   `json:"typeColumn,omitempty"`
	DecimalMark  string   `json:"decimalMark,omitempty"`

	Delimiter string `json:"delimiter,omitempty"`
	Encoding  string `json:"encoding,omitempty"`
	Sheet     string `json:"sheet,omitempty"`
	Header    string `json:"header,omitempty"`
	HeaderRow string `json:"headerRow,omitempty"`
}

// Field describes one option for the API, the command line and the pages.
type Field struct {
	Name    string   // in JSON and in a query
	Flag    string   // without dashes
	Label   string   // on a page
	Help    string   // without a capital letter and a full stop; a word in backquotes stands for the value
	Choices []string // the valid values, if there are only a few
	IsList  bool     // the option can be given several times

	text func(*Options) *string // nil for a list
}

// noColumn is the value of an option for a column that says that the file has no such column, whatever its header suggests.
const noColumn = "-"

// Fields lists all options.
var Fields = []Field{
	{Name: "deviceColumn", Flag: "device-column", Label: "Column of the device",
		Help: "the `COLUMN` that names the device", text: func(o *Options) *string { return &o.DeviceColumn }},
	{Name: "deviceBy", Flag: "device-by", Label: "Devices are named by",
		Help:    "the `KIND` of name that the file has for a device; the default is the endpoint name",
		Choices: []string{string(ByEndpoint), string(ByID), string(ByExternalID)}, text: func(o *Options) *string { return &o.DeviceBy }},
	{Name: "externalIdType", Flag: "external-id-type", Label: "Type of the external IDs",
		Help: "the devices are named by external IDs of this `TYPE`", text: func(o *Options) *string { return &o.ExternalIDType }},
	{Name: "device", Flag: "device", Label: "Device of all rows",
		Help: "the `DEVICE` to which all rows belong, for a file that names no devices", text: func(o *Options) *string { return &o.Device }},
	{Name: "timeColumn", Flag: "time-column", Label: "Column of the time",
		Help: "the `COLUMN` with the date and time, or with the time of day if the date has its own column",
		text: func(o *Options) *string { return &o.TimeColumn }},
	{Name: "dateColumn", Flag: "date-column", Label: "Column of the date",
		Help: "the `COLUMN` with the date, if the time of day has its own column", text: func(o *Options) *string { return &o.DateColumn }},
	{Name: "timeZone", Flag: "zone", Label: "Time zone",
		Help: "the time `ZONE` of times without an offset, such as Europe/Berlin, UTC or +01:00",
		text: func(o *Options) *string { return &o.TimeZone }},
	{Name: "timeFormat", Flag: "time-format", Label: "Format of the times",
		Help: "the `FORMAT` of ambiguous times: the order of day, month and year, the unit of times that count from 1970, " +
			"or excel for the serial dates of a spreadsheet",
		Choices: []string{"dmy", "mdy", "ymd", "unix", "unix-ms", "unix-us", "unix-ns", formatExcel}, text: func(o *Options) *string { return &o.TimeFormat }},
	{Name: "repeatedHour", Flag: "repeated-hour", Label: "Hour that occurs twice",
		Help: "`WHICH` of two equal local times is meant when the clocks go back; for a file that has both hours, oldest first, " +
			"choose in-order if one hour follows the other, and in-pairs if equal times follow each other",
		Choices: []string{hourFirst, hourSecond, hourInOrder, hourInPairs}, text: func(o *Options) *string { return &o.RepeatedHour }},
	{Name: "midnight", Flag: "midnight", Label: "Meaning of 00:00",
		Help:    "`WHETHER` the time 00:00, or a date without a time, is the start or the end of the row's date",
		Choices: []string{midnightStart, midnightEnd}, text: func(o *Options) *string { return &o.Midnight }},
	{Name: "startOfInterval", Flag: "start-of-interval", Label: "Times are the starts of intervals of",
		Help: "each time is the start of an interval of this `LENGTH`, such as 15m, 1h, 1d or 1M, and the amount is stored at its end; " +
			"with -, the times are stored as they are",
		text: func(o *Options) *string { return &o.StartOfInterval }},
	{Name: "valueColumn", Flag: "value-column", Label: "Column of the value",
		Help: "the `COLUMN` with the value, for a table with one value in each row", text: func(o *Options) *string { return &o.ValueColumn }},
	{Name: "series", Flag: "series", Label: "Series", IsList: true,
		Help: "the `SERIES` of the values, such as water.volume; for several series, give NAME=water.volume [m3] for each, " +
			"where NAME is a column or a name in the column of the series, and the unit is optional"},
	{Name: "seriesColumn", Flag: "series-column", Label: "Column of the series",
		Help: "the `COLUMN` that names the series of each row", text: func(o *Options) *string { return &o.SeriesColumn }},
	{Name: "unit", Flag: "unit", Label: "Unit",
		Help: "the `UNIT` of the values; values are never converted",
		text: func(o *Options) *string { return &o.Unit }},
	{Name: "unitColumn", Flag: "unit-column", Label: "Column of the unit",
		Help: "the `COLUMN` with the unit of each row", text: func(o *Options) *string { return &o.UnitColumn }},
	{Name: "type", Flag: "type", Label: "Type of the measurements",
		Help: "the measurement `TYPE`, a label by which queries and retention rules select readings, for rows that have none; " +
			"by default, an existing series keeps its type, and a new one gets the part of its name before the dot",
		text: func(o *Options) *string { return &o.Type }},
	{Name: "typeColumn", Flag: "type-column", Label: "Column of the type",
		Help: "the `COLUMN` with the type of each measurement", text: func(o *Options) *string { return &o.TypeColumn }},
	{Name: "decimalMark", Flag: "decimal-mark", Label: "Decimal mark",
		Help:    "the decimal `MARK`, which decides what 1,234 and 1.234 mean",
		Choices: []string{"point", "comma"}, text: func(o *Options) *string { return &o.DecimalMark }},
	{Name: "delimiter", Flag: "delimiter", Label: "Delimiter",
		Help:    "the `DELIMITER` of a CSV file; by default, the header shows it",
		Choices: []string{"comma", "semicolon", "tab", "bar"}, text: func(o *Options) *string { return &o.Delimiter }},
	{Name: "encoding", Flag: "encoding", Label: "Encoding",
		Help: "the `ENCODING` of a CSV file that is not UTF-8 and has no byte order mark, such as windows-1252 or windows-1250",
		text: func(o *Options) *string { return &o.Encoding }},
	{Name: "sheet", Flag: "sheet", Label: "Sheet",
		Help: "the `SHEET` of a workbook in which several sheets have readings", text: func(o *Options) *string { return &o.Sheet }},
	{Name: "header", Flag: "header", Label: "Header",
		Help:    "`WHETHER` the table has a header; without one, name the columns by their numbers, from 1",
		Choices: []string{"yes", "no"}, text: func(o *Options) *string { return &o.Header }},
	{Name: "headerRow", Flag: "header-row", Label: "Row of the header",
		Help: "the `NUMBER` of the row that is the header, from 1, if the import chooses another row",
		text: func(o *Options) *string { return &o.HeaderRow }},
}

// characterNames are the choices that users can also give as the character itself.
var characterNames = map[string]string{",": "comma", ".": "point", ";": "semicolon", "\t": "tab", "|": "bar"}

// ParseOptions reads and checks the options among the parameters of a query. It ignores other parameters.
func ParseOptions(q url.Values) (Options, error) {
	var o Options
	for _, f := range Fields {
		if f.IsList {
			continue
		}
		if len(q[f.Name]) > 1 {
			return o, badOption("Specify the option %s only once.", f.Name)
		}
		value := q.Get(f.Name)
		if slices.Contains(f.Choices, characterNames[value]) {
			value = characterNames[value]
		}
		*f.text(&o) = value
	}
	o.Series = slices.DeleteFunc(slices.Clone(q["series"]), func(s string) bool { return strings.TrimSpace(s) == "" })
	_, err := o.compile()
	return o, err
}

// Query returns the options as the parameters of a query.
func (o Options) Query() url.Values {
	q := url.Values{}
	for _, f := range Fields {
		if !f.IsList && *f.text(&o) != "" {
			q.Set(f.Name, *f.text(&o))
		}
	}
	if len(o.Series) > 0 {
		q["series"] = o.Series
	}
	return q
}

var optionMention = regexp.MustCompile(`the option [a-zA-Z]+`)

// RenameOptions replaces each phrase such as "the option timeZone" in a message of this package with what a front end
// calls that option. The argument more has the options that are not among Fields.
func RenameOptions(message string, name func(Field) string, more ...Field) string {
	return optionMention.ReplaceAllStringFunc(message, func(phrase string) string {
		for _, fields := range [][]Field{Fields, more} {
			i := slices.IndexFunc(fields, func(f Field) bool { return f.Name == phrase[len("the option "):] })
			if i >= 0 {
				return name(fields[i])
			}
		}
		return phrase
	})
}

func badOption(format string, args ...any) error {
	return api.Refuse(api.ErrBadRequest, format, args...)
}

// quote quotes the beginning of a user's text for a message.
func quote(text string) string {
	const most = 60
	count := 0
	for i := range text {
		if count == most {
			return strconv.Quote(text[:i] + "…")
		}
		count++
	}
	return strconv.Quote(text)
}
