package provision

import (
	"slices"
	"strings"

	"dormouse/internal/domain/attributes"
)

// MaxAttributeColumns is the number of attribute columns that an exported file can have. It leaves room for all
// other columns within [MaxColumns], so that the file can be imported again.
const MaxAttributeColumns = 160

// DetailColumns are the columns for [Details] in an exported file. They follow [RemarkColumn], so that the
// columns up to it have the same position in every export. The zero value adds no column.
type DetailColumns struct {
	names    []string // of the attributes, sorted
	position bool
}

// Include adds the columns that a device with the given details needs. If there are more than
// [MaxAttributeColumns] attribute names, those that come first in the alphabet get a column.
func (c *DetailColumns) Include(d Details) {
	c.position = c.position || d.HasPosition()
	for name := range d.Attributes {
		c.IncludeAttribute(name)
	}
}

// IncludeAttribute is like Include for a device with one attribute.
func (c *DetailColumns) IncludeAttribute(name string) {
	if i, found := slices.BinarySearch(c.names, name); !found && i < MaxAttributeColumns {
		c.names = slices.Insert(c.names, i, name)
		c.names = c.names[:min(len(c.names), MaxAttributeColumns)]
	}
}

// Attributes returns the names of the attributes that have a column. The caller must not modify the result.
func (c *DetailColumns) Attributes() []string { return c.names }

// AppendHeader is like the function [AppendHeader], but includes the columns c.
func (c *DetailColumns) AppendHeader(dst []byte) []byte {
	var details strings.Builder
	for _, name := range c.names {
		details.WriteString(";" + attributes.Prefix + name)
	}
	if c.position {
		details.WriteString(";" + latitudeColumn + ";" + longitudeColumn)
	}
	return appendHeader(dst, details.String())
}

// AppendCSV is like [Device.AppendCSV], but includes the device's details in the columns c. If the device has an
// attribute for which there is no column, the line's remark says so.
func (c *DetailColumns) AppendCSV(dst []byte, device Device, d Details) []byte {
	return c.AppendMarkedCSV(dst, device, d)
}

// These remarks mark the line of a device that is out of service. A Reader sets Line.Suspended for them.
const (
	SuspendedRemark = "is suspended"
	ReplacedRemark  = "has been replaced"
)

// readRemarks sets what the remarks of an export say about the line's device.
func (l *Line) readRemarks(remarks string) {
	parts := strings.Split(strings.TrimSpace(remarks), " and ")
	l.Suspended = slices.Contains(parts, SuspendedRemark) || slices.Contains(parts, ReplacedRemark)
	l.Device.HasUsedKey = slices.Contains(parts, usedKeyRemark) && !l.Device.PSKKey.IsZero() // a generated key would be new
}

// AppendMarkedCSV is like AppendCSV, with further remarks.
func (c *DetailColumns) AppendMarkedCSV(dst []byte, device Device, d Details, remarks ...string) []byte {
	var cells []byte
	guarded := false
	written := 0
	for _, name := range c.names {
		value, found := d.Attributes[name]
		if found {
			written++
		}
		safe := guardAttribute(value)
		cells = AppendCell(append(cells, ';'), safe)
		guarded = guarded || safe != value
	}
	if c.position && d.HasPosition() {
		cells = append(cells, ";"+attributes.FormatDegrees(d.Latitude)+";"+attributes.FormatDegrees(d.Longitude)...)
	} else if c.position {
		cells = append(cells, ";;"...)
	}
	if written < len(d.Attributes) {
		remarks = append(remarks, "has attributes for which this file has no column")
	}
	return device.appendLine(dst, cells, guarded, remarks)
}

// guardAttribute is like [Guard]. It also escapes the plus sign in a value such as 1E+5, which a Reader would
// otherwise reject as a number that a spreadsheet has rounded.
func guardAttribute(value string) string {
	if scientificNotation.MatchString(value) {
		return strings.Replace(value, "+", `\u002b`, 1)
	}
	return Guard(value)
}
