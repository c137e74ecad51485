package source

import (
	"fmt"

	"dormouse/codec/series"
)

// NameKind says what kind of name a file has for a device.
type NameKind string

// The kinds of names. A display name is none of them, because it is not unique.
const (
	ByEndpoint   NameKind = "endpoint"
	ByID         NameKind = "id"
	ByExternalID NameKind = "external-id" // of the type Options.ExternalIDType
)

// Device is a device as a file names it.
type Device struct {
	By   NameKind
	Name string // never empty
}

// Reading is one value of a file.
type Reading struct {
	Row    int // from 1: the line of a CSV file, or the row of a sheet or of a Parquet file
	Device Device
	Time   int64  // Unix milliseconds, from 0 to series.MaxTime
	Type   string // empty if neither the file nor the options give one
	// Series has an empty unit if neither the file nor the options give one. Files join the fragment and the name with a
	// dot, although both may contain dots. They are split at the first dot here, so the caller should prefer a stored
	// series with the same joined name.
	Series series.Series
	Value  series.Number
	// DeviceTime is the time from the device's clock that an export has beside Time, or 0.
	DeviceTime int64
}

// Problem says why a row, or one value of a row, is not imported.
type Problem struct {
	Row    int    `json:"row"`
	Column string `json:"column,omitempty"`
	// Cause is a sentence without a capital letter and a full stop. It may quote the beginning of a cell, and name an
	// option (see RenameOptions).
	Cause string `json:"cause"`
	// Code identifies a cause that a front end may explain in its own words. It is empty for all other causes.
	Code string `json:"code,omitempty"`
	// Device is the name in the file, if the code is UnknownDevice.
	Device string `json:"device,omitempty"`
}

// The codes of problems.
const (
	NoTimeOfDay   = "NO_TIME_OF_DAY" // the row has only a date, and a column that is not imported may have its time of day
	UnknownDevice = "UNKNOWN_DEVICE" // the row's name for its device matches none of the tenant's devices
)

// String returns the problem as one line.
func (p Problem) String() string {
	if p.Column == "" {
		return fmt.Sprintf("row %d: %s", p.Row, p.Cause)
	}
	return fmt.Sprintf("row %d, column %q: %s", p.Row, p.Column, p.Cause)
}

// Description says how a file was understood.
type Description struct {
	Format    string   `json:"format"`   // CSV, xlsx or Parquet
	IsExport  bool     `json:"isExport"` // the file has the columns of dormouse's own export
	Delimiter string   `json:"delimiter,omitempty"`
	Sheet     string   `json:"sheet,omitempty"`
	HeaderRow int      `json:"headerRow,omitempty"` // rows above it are not read
	Columns   []Column `json:"columns"`
	// Notes are sentences about what the columns do not show, such as the time zone and the decimal mark.
	Notes []string `json:"notes,omitempty"`
	// Examples are the first readings of the file.
	Examples []Example `json:"examples,omitempty"`
	// UnknownSeries are the first names in the column of the series that still need a series.
	UnknownSeries []string `json:"unknownSeries,omitempty"`
}

// Column says how one column of a file is used.
type Column struct {
	Name string `json:"name"`
	Use  string `json:"use"` // such as "time", "values of water.volume in m3" or NotImported
}

// NotImported is the use of a column that the import ignores.
const NotImported = "not imported"

// Example is one of the first readings of a file, formatted as text, so that a user can check that the file was understood.
type Example struct {
	Row    int    `json:"row"`
	Device string `json:"device"`
	Time   string `json:"time"` // in RFC 3339, with the offset of the chosen time zone
	Type   string `json:"type"`
	Series string `json:"series"`
	Value  string `json:"value"`
	Unit   string `json:"unit,omitempty"`
}
