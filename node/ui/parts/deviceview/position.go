package deviceview

import (
	"encoding/json"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/node/service/geo"
)

// Position is the fragment c8y_Position.
type Position struct {
	Point geo.Point
	Alt   json.Number
}

// UnmarshalJSON implements json.Unmarshaler. It accepts the same coordinates as the map page does.
func (p *Position) UnmarshalJSON(b []byte) error {
	*p = Position{Point: geo.ParsePosition(b)}
	var fragment platform.Members
	_ = json.Unmarshal(b, &fragment)
	_ = json.Unmarshal(fragment["alt"], &p.Alt) // an altitude that is not a number stays empty
	return nil
}

// Known reports whether the position has valid coordinates. The receiver may be nil.
func (p *Position) Known() bool { return p != nil && p.Point.Known() }

// Text formats the coordinates of the position.
func (p *Position) Text() string { return FormatPosition(p.Point.Degrees()) }

// FormatPosition formats coordinates with five decimals, which is about one metre.
func FormatPosition(lat, lng float64) string { return FormatDegrees(lat) + ", " + FormatDegrees(lng) }

// FormatDegrees formats one coordinate with five decimals.
func FormatDegrees(v float64) string { return strconv.FormatFloat(v, 'f', 5, 64) }
