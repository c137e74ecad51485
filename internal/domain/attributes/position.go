package attributes

import (
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// PositionFragment is the name of the fragment that holds a device's position.
const PositionFragment = "c8y_Position"

// The largest absolute values of the coordinates, in degrees.
const (
	MaxLatitude  = 90
	MaxLongitude = 180
)

// unitsPerDegree is the resolution of a stored coordinate. One unit is about a centimetre.
const unitsPerDegree = 1e7

var (
	degreeSpellings = strings.NewReplacer(",", ".", "−", "-", "°", "")
	decimalNumber   = regexp.MustCompile(`^[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?$`)
)

// ParseDegrees parses a coordinate in decimal degrees, with a decimal point or a decimal comma, and rounds it to
// seven decimals. The argument limit is [MaxLatitude] or [MaxLongitude]. The error is the second half of a sentence
// whose subject is the coordinate's name.
func ParseDegrees(text string, limit int) (float64, error) {
	text = strings.TrimSpace(degreeSpellings.Replace(text))
	degrees, err := strconv.ParseFloat(text, 64)
	if err != nil || !decimalNumber.MatchString(text) || math.Abs(degrees) > float64(limit) {
		return 0, fmt.Errorf("must be a number of degrees from -%d to %[1]d without thousands separators, "+
			"such as 53.5511 or 53,5511", limit)
	}
	return float64(int64(math.Round(degrees*unitsPerDegree))) / unitsPerDegree, nil
}

// FormatDegrees formats a coordinate with a decimal point and without an exponent.
func FormatDegrees(degrees float64) string { return strconv.FormatFloat(degrees, 'f', -1, 64) }

// EncodePosition returns the JSON of the fragment [PositionFragment].
func EncodePosition(latitude, longitude float64) json.RawMessage {
	return json.RawMessage(`{"lat":` + FormatDegrees(latitude) + `,"lng":` + FormatDegrees(longitude) + `}`)
}
