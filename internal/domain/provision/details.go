package provision

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
)

// The columns that hold a device's fixed position.
const (
	latitudeColumn  = "latitude"
	longitudeColumn = "longitude"
)

// Details are the attributes and the position of a device. A CSV file has them in the columns attr.NAME, latitude
// and longitude. They are not part of the device configuration, but are stored in the device's managed object.
type Details struct {
	Attributes map[string]string `json:"attributes,omitempty"` // by name; no value is empty
	// Latitude and Longitude are in degrees, rounded to seven decimals. If both are 0, there is no position.
	Latitude  float64 `json:"latitude,omitempty"`
	Longitude float64 `json:"longitude,omitempty"`
}

// HasPosition reports whether the details include a position.
func (d Details) HasPosition() bool { return d.Latitude != 0 || d.Longitude != 0 }

// IsEmpty reports whether the details have neither an attribute nor a position.
func (d Details) IsEmpty() bool { return len(d.Attributes) == 0 && !d.HasPosition() }

// DetailsChange describes what one line of an import file changes in the stored details of a device.
type DetailsChange struct {
	Columns   []string           // the columns in which the line differs
	Fragments platform.Fragments // the fragments to set in the managed object
	Faults    Faults             // the reasons why the change must not be made
}

// Difference compares the stored details d with those of a line. Attributes that the line does not have keep their
// stored values, and so does the position.
func (d Details) Difference(line Details) (c DetailsChange) {
	merged := map[string]string{}
	maps.Copy(merged, d.Attributes)
	for _, name := range slices.Sorted(maps.Keys(line.Attributes)) {
		stored := attributes.Normalize(d.Attributes[name])
		wanted := line.Attributes[name]
		if stored == wanted {
			continue
		}
		merged[name] = wanted
		c.Columns = append(c.Columns, attributes.Prefix+name)
		if hasLostLeadingZeros(stored, wanted) {
			c.Faults = append(c.Faults, Fault{Column: attributes.Prefix + name,
				Reason: "lacks the leading zeros of the stored value, which a spreadsheet has probably removed: " +
					"format the column as text, or change the value on the device's page"})
		}
	}
	if len(merged) > attributes.MaxCount {
		c.Faults = append(c.Faults, tooManyAttributes(len(merged)))
	}
	if len(c.Columns) > 0 {
		c.Fragments = c.Fragments.With(attributes.Fragment, attributes.Encode(merged))
	}
	if line.HasPosition() && (line.Latitude != d.Latitude || line.Longitude != d.Longitude) {
		c.Columns = append(c.Columns, latitudeColumn, longitudeColumn)
		position := attributes.EncodePosition(line.Latitude, line.Longitude)
		c.Fragments = c.Fragments.With(attributes.PositionFragment, position)
	}
	return c
}

// hasLostLeadingZeros reports whether stored consists of digits, and wanted is the same number without its leading
// zeros. A spreadsheet may also have added decimals that are all zero, as in 10815,00, or thousands separators.
func hasLostLeadingZeros(stored, wanted string) bool {
	number := strings.TrimLeft(stored, "0")
	if number == stored || strings.Trim(stored, "0123456789") != "" {
		return false
	}
	return withoutSeparators.Replace(wanted) == number ||
		withoutSeparators.Replace(zeroDecimals.ReplaceAllString(wanted, "")) == number
}

var (
	withoutSeparators = strings.NewReplacer(".", "", ",", "", "'", "", " ", "", "\u00a0", "", "\u202f", "")
	zeroDecimals      = regexp.MustCompile(`[.,]0*$`)
)

func tooManyAttributes(count int) Fault {
	return Fault{Reason: fmt.Sprintf("gives the device %d attributes, but the limit is %d", count, attributes.MaxCount)}
}

// The columns that templates offer for a device's details, and their example cells.
const (
	detailsHeader  = "attr.address;attr.customer;latitude;longitude"
	detailsExample = "Harbour Road 12;004711;53.5438;9.9661"
)

// TemplateWithDetails is like [Template], for a server that imports [Details]. The kind "full" also has their
// columns. The additional kind "attributes" is for devices with a pre-shared key, a group and details.
func TemplateWithDetails(kind string) (text []byte, known bool) {
	text, known = Template(kind)
	header, example, _ := strings.Cut(strings.TrimSuffix(string(text), "\r\n"), "\r\n")
	switch kind {
	case "full":
	case "attributes":
		header = "endpoint id;securityMode;lwm2m psk_id;lwm2m psk_key;PATH"
		example = "water-1;PSK;water-1;000102030405060708090a0b0c0d0e0f;North/Harbour"
	default:
		return text, known
	}
	return []byte(header + ";" + detailsHeader + "\r\n" + example + ";" + detailsExample + "\r\n"), true
}
