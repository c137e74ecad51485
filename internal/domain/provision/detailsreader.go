package provision

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/internal/domain/attributes"
)

// detailColumn is a column of an import file that holds an attribute or a coordinate.
type detailColumn struct {
	index int    // the position in the file, from 0
	name  string // attr.NAME, latitude or longitude, in the spelling of plainName
}

// isDetailColumn reports whether a column header, in the spelling of plainName, names an attribute or a coordinate.
func isDetailColumn(name string) bool {
	return strings.HasPrefix(name, attributes.Prefix) || name == latitudeColumn || name == longitudeColumn
}

// detailAt returns the name of the detail column with the given index, or "" if that column holds no detail.
func (h *header) detailAt(index int) string {
	if i := slices.IndexFunc(h.details, func(c detailColumn) bool { return c.index == index }); i >= 0 {
		return h.details[i].name
	}
	return ""
}

// checkDetails rejects a header that has an invalid attribute name, or only one of the two coordinates.
func (h *header) checkDetails() error {
	hasColumn := map[string]bool{}
	for _, c := range h.details {
		hasColumn[c.name] = true
		if name, isAttribute := attributes.CutPrefix(c.name); isAttribute && !attributes.IsName(name) {
			return fmt.Errorf("%w has the invalid column %.50q: the name after %q must consist of %s",
				ErrHeader, c.name, attributes.Prefix, attributes.NameRule)
		}
	}
	if hasColumn[latitudeColumn] != hasColumn[longitudeColumn] {
		return fmt.Errorf("%w must have both of the columns %s and %s, or neither",
			ErrHeader, latitudeColumn, longitudeColumn)
	}
	return nil
}

// readDetails returns the attributes and the position in the current line, and what is wrong with them.
func (r *Reader) readDetails() (d Details, faults Faults) {
	if len(r.header.details) == 0 {
		return d, nil
	}
	values := map[string]string{} // the nonempty cells, by column name
	for _, c := range r.header.details {
		value := attributes.Normalize(r.cell(c.index))
		reason := ""
		name, isAttribute := attributes.CutPrefix(c.name)
		switch earlier := values[c.name]; {
		case value == "" || value == earlier:
			continue
		case earlier != "":
			reason = fmt.Sprintf("appears again in column %d with a different value", c.index+1)
		case isAttribute && len(value) > attributes.MaxValue:
			reason = fmt.Sprintf("has %d bytes, but the limit is %d", len(value), attributes.MaxValue)
		case isAttribute && scientificNotation.MatchString(r.cells[c.index]):
			reason = "looks like a number that a spreadsheet has rounded: format the column as text, " +
				"and enter the values again"
		case isAttribute && d.Attributes == nil:
			d.Attributes = map[string]string{name: value}
		case isAttribute:
			d.Attributes[name] = value
		}
		values[c.name] = value
		if reason != "" {
			faults = append(faults, Fault{Column: c.name, Reason: reason})
		}
	}
	if len(d.Attributes) > attributes.MaxCount {
		faults = append(faults, tooManyAttributes(len(d.Attributes)))
	}
	faults = append(faults, d.setPosition(values[latitudeColumn], values[longitudeColumn])...)
	return d, faults
}

// setPosition parses the coordinates that a user has entered. If both are empty, there is no position.
func (d *Details) setPosition(latitude, longitude string) (faults Faults) {
	if latitude == "" && longitude == "" {
		return nil
	}
	coordinate := func(column, text string, limit int) float64 {
		degrees, err := attributes.ParseDegrees(text, limit)
		if text == "" {
			faults = append(faults, Fault{Column: column, Reason: "is missing: a position needs both coordinates"})
		} else if err != nil {
			faults = append(faults, Fault{Column: column, Reason: err.Error()})
		}
		return degrees
	}
	d.Latitude = coordinate(latitudeColumn, latitude, attributes.MaxLatitude)
	d.Longitude = coordinate(longitudeColumn, longitude, attributes.MaxLongitude)
	return faults
}
