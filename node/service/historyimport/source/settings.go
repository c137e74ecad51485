package source

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/series"
	"dormouse/codec/textfile"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/api"
)

// settings are options that have been checked and parsed.
type settings struct {
	Options
	by         NameKind        // empty if the options leave it open
	zone       *time.Location  // nil if the options name none
	interval   series.Interval // of which each time is the start; zero if the times are stored as they are
	headerRow  int             // 0 if the options leave it open
	unixDigits int             // the decimals that a second has in the unit of a Unix time, or absent
	mappings   []mapping       // the entries of Options.Series
}

// mapping gives a series to the values of a column, or to those with a certain name in the column of the series.
type mapping struct {
	from string // empty if the option has only a series
	to   series.Series
}

func (o Options) compile() (*settings, error) {
	s := &settings{Options: o, by: NameKind(o.DeviceBy)}
	for _, f := range Fields {
		if f.IsList {
			continue
		}
		value := *f.text(&o)
		if value != "" && f.Choices != nil && !slices.Contains(f.Choices, value) {
			return nil, badOption("%s is not valid for the option %s. Specify one of these: %s.", quote(value), f.Name, strings.Join(f.Choices, ", "))
		}
		if len(value) > maxName {
			return nil, badOption("The value of the option %s is longer than %d bytes.", f.Name, maxName)
		}
	}
	if o.ExternalIDType != "" {
		s.by = cmp.Or(s.by, ByExternalID)
	}
	switch {
	case s.by == ByExternalID && o.ExternalIDType == "":
		return nil, badOption("Specify the type of the external IDs with the option externalIdType.")
	case s.by != ByExternalID && o.ExternalIDType != "":
		return nil, badOption("Specify the option externalIdType only for devices that are named by external IDs.")
	case o.Device != "" && o.DeviceColumn != "" && o.DeviceColumn != noColumn:
		return nil, badOption("Specify either the option device or the option deviceColumn.")
	case len(o.Series) > series.MaxSeries:
		return nil, badOption("Specify the option series at most %d times.", series.MaxSeries)
	}
	_, err := textfile.DecodeAs(nil, o.Encoding)
	if err != nil {
		return nil, badOption("The value of the option encoding is not valid, because %v.", err)
	}
	if o.TimeZone != "" {
		s.zone, err = api.LoadZone(o.TimeZone)
	}
	if err != nil {
		return nil, badOption("%s is not valid for the option timeZone. Specify a name or an offset, such as Europe/Berlin, UTC or +01:00.",
			quote(o.TimeZone))
	}
	s.unixDigits = absent
	if strings.HasPrefix(o.TimeFormat, "unix") {
		s.unixDigits = map[string]int{"unix-ms": 3, "unix-us": 6, "unix-ns": 9}[o.TimeFormat]
	}
	return s, cmp.Or(s.parseInterval(), s.parseHeaderRow(), s.parseMappings())
}

func (s *settings) parseHeaderRow() (err error) {
	if s.HeaderRow == "" {
		return nil
	}
	s.headerRow, err = strconv.Atoi(s.HeaderRow)
	switch {
	case err != nil || s.headerRow < 1:
		return badOption("%s is not valid for the option headerRow. Specify the number of a row, from 1.", quote(s.HeaderRow))
	case s.Header == "no":
		return badOption("Specify the option headerRow only for a table that has a header.")
	}
	return nil
}

func (s *settings) parseMappings() error {
	isMapped := map[string]bool{}
	for _, entry := range s.Series {
		equals := strings.LastIndexByte(entry, '=')
		name, unit := cutUnit(strings.TrimSpace(entry[equals+1:]), "[]")
		to, cause := parseSeries(name)
		if cause != "" {
			return badOption("The value of the option series is not valid, because %s.", cause)
		}
		to.Unit = unit
		from := strings.TrimSpace(entry[:max(equals, 0)])
		key := provision.PlainName(cmp.Or(from, name))
		if isMapped[key] {
			return badOption("%s occurs twice in the option series.", quote(cmp.Or(from, name)))
		}
		isMapped[key] = true
		s.mappings = append(s.mappings, mapping{from, to})
	}
	return nil
}

// soleSeries returns the series of all values, if the options name one.
func (s *settings) soleSeries() (sole series.Series, found bool) {
	if len(s.mappings) != 1 || s.mappings[0].from != "" {
		return sole, false
	}
	return s.mappings[0].to, true
}

// delimiters returns the delimiters to try. The comma comes last, because it is also a decimal mark.
func (s *settings) delimiters() (all []byte) {
	for _, d := range slices.Backward([]byte(tabletext.Delimiters)) {
		if s.Delimiter == "" || s.Delimiter == characterNames[string(d)] {
			all = append(all, d)
		}
	}
	return all
}
