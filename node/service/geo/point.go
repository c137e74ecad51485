// Package geo places devices on a map. It parses their positions, groups the positions within a
// bounding box into clusters, and defines the JSON types of the API route that serves them.
//
// The leader of each shard adds its devices to a Grid, and the grids of all nodes are then merged. The
// result does not depend on how the devices are distributed over the nodes. The package performs no
// I/O.
package geo

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"dormouse/internal/domain/filter"
)

// unitsPerDegree is the number of Point units in one degree. One unit is about a centimetre.
const unitsPerDegree = 1e7

// Point is a geographic position in ten-millionths of a degree. The zero Point means that the position
// is unknown, because receivers without a fix report 0, 0.
type Point struct{ Lat, Lng int32 }

// Known reports whether p is a real position rather than the zero Point.
func (p Point) Known() bool { return p != Point{} }

// Degrees returns the point's latitude and longitude in degrees.
func (p Point) Degrees() (lat, lng float64) { return toDegrees(p.Lat), toDegrees(p.Lng) }

func toDegrees(units int32) float64 { return float64(units) / unitsPerDegree }

// ParsePosition parses the JSON of a c8y_Position fragment. The fields lat and lng must be numbers,
// with or without quotes. If either is missing, malformed or out of range, ParsePosition returns the
// zero Point.
func ParsePosition(raw []byte) Point {
	var p Point
	var hasLat, hasLng bool
	filter.Members(raw, func(name, value []byte) bool {
		switch string(name) {
		case "lat":
			p.Lat, hasLat = parseDegrees(unquote(value), 90)
		case "lng":
			p.Lng, hasLng = parseDegrees(unquote(value), 180)
		}
		return true
	})
	if !hasLat || !hasLng {
		return Point{}
	}
	return p
}

func unquote(value []byte) string { return strings.Trim(string(value), `"`) }

// parseDegrees parses a decimal number of degrees and converts it to Point units. ok is false unless
// the number is between -limit and limit.
func parseDegrees(text string, limit float64) (units int32, ok bool) {
	text = strings.TrimSpace(text)
	if strings.ContainsAny(text, "xX_") { // ParseFloat would accept hexadecimal numbers
		return 0, false
	}
	degrees, err := strconv.ParseFloat(text, 64)
	if inRange := math.Abs(degrees) <= limit; err != nil || !inRange { // NaN fails the range check
		return 0, false
	}
	return int32(math.Round(degrees * unitsPerDegree)), true
}

// Box is a rectangular area, including its edges, in the units of a Point. If West is greater than
// East, the box crosses the antimeridian (RFC 7946, section 5.2).
type Box struct{ West, South, East, North int32 }

const halfTurn = 180 * unitsPerDegree

// World is the Box that contains every Point.
var World = Box{-halfTurn, -halfTurn / 2, halfTurn, halfTurn / 2}

// ParseBox parses a bounding box in the form "west,south,east,north", in degrees.
func ParseBox(text string) (Box, error) {
	parts := strings.Split(text, ",")
	if len(parts) != 4 {
		return Box{}, errors.New("a bounding box must have the form west,south,east,north in degrees, such as 9.9,54.2,10.3,54.4")
	}
	var edges [4]int32
	for i, limit := range []float64{180, 90, 180, 90} {
		var ok bool
		edges[i], ok = parseDegrees(parts[i], limit)
		if !ok {
			return Box{}, errors.New("west and east must be numbers from -180 to 180, and south and north must be numbers from -90 to 90")
		}
	}
	b := Box{edges[0], edges[1], edges[2], edges[3]}
	if b.South > b.North {
		return Box{}, errors.New("south must not be greater than north; the order is west,south,east,north")
	}
	return b, nil
}

// Degrees returns the box's west, south, east and north edges in degrees.
func (b Box) Degrees() Bounds {
	return Bounds{toDegrees(b.West), toDegrees(b.South), toDegrees(b.East), toDegrees(b.North)}
}

// Contains reports whether p is in the box or on its edge.
func (b Box) Contains(p Point) bool {
	if p.Lat < b.South || p.Lat > b.North {
		return false
	}
	onAntimeridian := p.Lng == halfTurn || p.Lng == -halfTurn // 180° and -180° are the same meridian
	return b.containsLongitude(p.Lng) || onAntimeridian && b.containsLongitude(-p.Lng)
}

func (b Box) containsLongitude(lng int32) bool {
	if b.West > b.East {
		return lng >= b.West || lng <= b.East
	}
	return lng >= b.West && lng <= b.East
}

// union returns the smallest box that contains both b and c. Neither box may cross the antimeridian.
func (b Box) union(c Box) Box {
	return Box{min(b.West, c.West), min(b.South, c.South), max(b.East, c.East), max(b.North, c.North)}
}

// Bounds holds the west, south, east and north edges of a box in degrees, as the API shows them.
type Bounds [4]float64

// String formats the bounds as "west,south,east,north", the form that ParseBox accepts.
func (b Bounds) String() string {
	var parts [4]string
	for i, edge := range b {
		parts[i] = strconv.FormatFloat(edge, 'f', -1, 64)
	}
	return strings.Join(parts[:], ",")
}
